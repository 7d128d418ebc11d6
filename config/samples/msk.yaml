# Logs in to Amazon RDS and MSK with IAM, so it needs no Secret. See docs/guides/aws-iam.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-msk
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  serviceAccount:
    aws:
      roleARN: arn:aws:iam::111122223333:role/orders-relay
  database:
    host: shop.cluster-abc123.eu-central-1.rds.amazonaws.com
    name: shop
    username: relay
    identity:
      aws: {region: eu-central-1}
    tls:
      caFrom:
        configMapKeyRef: {name: rds-ca, key: global-bundle.pem}
  kafka:
    bootstrapServers:
    - b-1.shop.abc123.kafka.eu-central-1.amazonaws.com:9098
    tls:
      mode: VerifyFull
    authentication:
      type: OAUTHBEARER
      identity:
        aws: {region: eu-central-1}
  scaling:
    maxReplicas: 4
