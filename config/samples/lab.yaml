# The recovery lab's table, as it is. It counts no attempts and has no FAILED:
# status.limits says so.
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata:
  name: lab
  namespace: shop
spec:
  table: public.outbox_lab
  topic: lab.events
  mapping:
    preset: Lab
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-relay
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
