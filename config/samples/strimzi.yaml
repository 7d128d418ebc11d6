# Connects to a Strimzi Kafka cluster, with the Secrets that Strimzi creates for the cluster CA and
# a SCRAM-SHA-512 KafkaUser. For a Kafka in another namespace, see
# docs/guides/cloudnativepg-strimzi.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-strimzi
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    uriFrom:
      secretKeyRef:
        name: orders-db-uri
        key: uri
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
