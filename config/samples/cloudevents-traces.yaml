# Publishes CloudEvents in binary mode, and exports a span for each sampled event. See
# docs/guides/cloudevents-and-traces.md.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders-cloudevents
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
  cloudEvents:
    source: /shop/orders
    typeFrom: {header: event-type}
  tracing:
    collector:
      url: http://otel-collector:4318
  scaling:
    maxReplicas: 4
