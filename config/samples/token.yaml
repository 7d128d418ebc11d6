# Uses the Token preset, in which a claimed row stays PENDING and is marked by a token and a lease.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: deliveries
  namespace: shop
spec:
  table: public.delivery_outbox
  topic: deliveries
  mapping:
    preset: Token
  ordering:
    mode: None  # Key needs a rising number in mapping.columns.sequence
  database:
    uriFrom:
      secretKeyRef:
        name: deliveries-db-app
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
