# Publishes the table of Debezium's outbox event router as it is, without a status column. Events go
# to outbox.event.<aggregatetype>, and each key stays in insertion order.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: outboxevent-shards
  namespace: shop
spec:
  table: public.outboxevent
  mapping:
    preset: Debezium
    columns:
      status: ""
  retention:
    policy: Delete
  # Keys and values are those of StringConverter. Other converters need encoding: see docs/guides/from-debezium.md.
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-uri
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
