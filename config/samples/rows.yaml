# Uses claims in rows, on a table with a status column. Unlike the default table, it supports
# scheduled events, priorities and a pooler in transaction mode.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-rows
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  mapping:
    preset: Relayfleet
  ordering:
    mode: Key  # or None, so that a scheduled event does not hold up its key
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-uri
        key: uri
    pooling: Transaction
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
