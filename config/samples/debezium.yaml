# The outbox event router's table with the columns of a claim beside it. Events
# go to outbox.event.<aggregatetype>, in the order of their insertion per key.
apiVersion: outbox.relayfleet.io/v1alpha1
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
