# Amazon MSK with IAM. A CronJob renews the token in the Secret msk-token: see
# docs/guides/brokers.md.
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  name: orders-msk
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  mapping:
    preset: Queue
  delivery: ExactlyOnce
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-relay
        key: uri
  kafka:
    bootstrapServers:
    - b-1.msk.example.com:9098
    compression: None
    tls:
      mode: VerifyFull
    authentication:
      type: OAUTHBEARER
      tokenFrom:
        secretKeyRef:
          name: msk-token
          key: token
