# Marks the events that are waiting for a mistyped topic as FAILED, so that you can list, correct or
# discard them.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata:
  name: mistyped-topic
  namespace: shop
spec:
  relay:
    name: orders
  selection:
    until: "2026-12-01T10:00:00Z"
    topics:
    - ordres
  markFailed: true
  reason: the application wrote a mistyped topic
  requestedBy: the orders team
