# Uses numeric statuses, where the consumer sets 4 and 5. Consumed rows are deleted after a day,
# while SENT rows are kept.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: notifications
  namespace: shop
spec:
  table: public.notification_outbox
  topic: notifications
  mapping:
    preset: StatusCodes
  priority:
    enabled: true
  retention:
    policy: Delete
    sentSeconds: 86400
    statuses:
    - "4"
  database:
    uriFrom:
      secretKeyRef:
        name: notifications-db-app
        key: uri
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
