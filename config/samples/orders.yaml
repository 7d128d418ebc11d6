# A minimal OutboxRelay. The Secret orders-db-relay holds the login of a role with just the
# privileges that relays need. See docs/guides/provision.md#by-hand.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    host: orders-db-rw
    name: shop
    usernameFrom:
      secretKeyRef:
        name: orders-db-relay
        key: username
    passwordFrom:
      secretKeyRef:
        name: orders-db-relay
        key: password
    tls:
      caFrom:
        secretKeyRef:
          name: orders-db-ca
          key: ca.crt
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
