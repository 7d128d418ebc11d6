# Creates its own table and topic. It expects a CloudNativePG Cluster called orders-db, a Strimzi
# Kafka called shop and a SCRAM-SHA-512 KafkaUser called orders, and uses the Secrets that they
# generate. See docs/guides/provision.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-provisioned
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  provision:
    table: {}
    topic:
      partitions: 12
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-app
        key: uri
    tls:
      caFrom:
        secretKeyRef:
          name: orders-db-ca
          key: ca.crt
  kafka:
    bootstrapServers:
    - shop-kafka-bootstrap:9093
    tls:
      caFrom:
        secretKeyRef:
          name: shop-cluster-ca-cert
          key: ca.crt
    authentication:
      type: SCRAM-SHA-512
      username: orders
      passwordFrom:
        secretKeyRef:
          name: orders
          key: password
  scaling:
    maxReplicas: 4
