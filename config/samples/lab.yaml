# The Lab preset: a table without an attempts column or a FAILED status. status.limits reports both.
apiVersion: outbox.relayfleet.io/v1beta1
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
