# Uses the Lab preset, whose table has no attempts column and no FAILED status. Both limitations
# show up in status.limits.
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
  ordering:
    mode: None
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
