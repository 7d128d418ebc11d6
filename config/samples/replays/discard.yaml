# Discards one FAILED event, which unblocks the later events of its key. A copy is kept in the table
# relayfleet_replay.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata:
  name: order-4711
  namespace: shop
spec:
  relay:
    name: orders
  selection:
    failedBefore: "2026-12-01T10:00:00Z"
    ids:
    - "4711"
  discard: true
  execute: true
  reason: a test order that no consumer needs
  requestedBy: the orders team
