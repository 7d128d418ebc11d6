apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: shop}
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  wakeUp: {mode: Poll}   # no trigger, because the database has a synchronous standby
  scaling: {minReplicas: 2, maxReplicas: 4}
  backlog: {limitBytes: 10000000000}   # 10 GB of the database's 50
  podMonitor: {mode: Create}
  networkPolicy: {mode: Create}
  provision:
    table:
      ownerURIFrom: {secretKeyRef: {name: orders-db-app, key: uri}}
  database:
    host: orders-db-rw
    name: app   # the database that CloudNativePG creates by default
    usernameFrom: {secretKeyRef: {name: orders-db-relay, key: username}}
    passwordFrom: {secretKeyRef: {name: orders-db-relay, key: password}}
    tls:
      caFrom: {secretKeyRef: {name: orders-db-ca, key: ca.crt}}
  kafka:
    bootstrapServers: ["main-kafka-bootstrap.kafka.svc:9093"]
    tls:
      caFrom: {secretKeyRef: {name: orders-kafka, key: ca.crt}}
    authentication:
      type: SCRAM-SHA-512
      username: orders-relay
      passwordFrom: {secretKeyRef: {name: orders-kafka, key: password}}
