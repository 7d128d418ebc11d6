# Connects to a CloudNativePG database. orders-db-relay is the passwordSecret of the relays' role.
# The pods only mount the certificate from orders-db-ca, not its private key. See
# docs/guides/cloudnativepg-strimzi.md for the Cluster and the role.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-cnpg
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  wakeUp:
    mode: Poll   # no trigger, because the guide's Cluster has a synchronous standby
  database:
    host: orders-db-rw
    port: 5432
    name: app   # the database that CloudNativePG creates by default
    usernameFrom:
      secretKeyRef:
        name: orders-db-relay
        key: username
    passwordFrom:
      secretKeyRef:
        name: orders-db-relay
        key: password
    tls:
      mode: VerifyFull
      caFrom:
        secretKeyRef:
          name: orders-db-ca
          key: ca.crt
  kafka:
    bootstrapServers:
    - kafka-bootstrap:9092
  scaling:
    maxReplicas: 4
