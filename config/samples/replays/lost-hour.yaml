# Republishes one hour of events for one topic. This only works if the fleet keeps its published
# rows.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata:
  name: lost-hour
  namespace: shop
spec:
  relay:
    name: orders
  selection:
    since: "2026-12-01T09:00:00Z"
    until: "2026-12-01T10:00:00Z"
    topics:
    - orders
  republish: true
  reason: Kafka has lost this hour
  requestedBy: the orders team
