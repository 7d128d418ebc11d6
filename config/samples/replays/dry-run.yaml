# A dry run: the status counts the selected rows and lists a sample. Set execute: true to replay them.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata:
  name: orders-after-the-outage
  namespace: shop
spec:
  relay:
    name: orders
  selection:
    failedBefore: "2026-12-01T10:00:00Z"
  reason: the broker takes messages of this size now
  requestedBy: the orders team
