# The application writes JSON, and consumers receive Avro. See docs/guides/schema-registry.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-avro
  namespace: shop
spec:
  table: public.outbox
  topic: orders.events
  delivery: ExactlyOnce
  database:
    uriFrom:
      secretKeyRef: {name: orders-db-uri, key: uri}
  kafka:
    bootstrapServers: ["kafka-bootstrap:9092"]
  schemaRegistry:
    url: https://registry.example.com
    authentication:
      username: orders
      passwordFrom:
        secretKeyRef: {name: registry, key: password}
    recordNameFrom: {value: shop.OrderPlaced}
  scaling:
    maxReplicas: 4
