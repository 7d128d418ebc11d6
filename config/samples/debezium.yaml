# Publishes the table of Debezium's outbox event router, with columns added for claims in rows.
# Events go to outbox.event.<aggregatetype>, and each key stays in insertion order.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: outboxevent
  namespace: shop
spec:
  table: public.outboxevent
  mapping:
    preset: Debezium
  ordering:
    mode: Key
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
