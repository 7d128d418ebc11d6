# The table of Debezium's outbox event router, with claim columns added. Events go to
# outbox.event.<aggregatetype>, in insertion order per key.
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
        name: orders-db-relay
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
