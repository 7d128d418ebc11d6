# Sets every field to a non-default value, except those shown in discard.yaml, lost-hour.yaml and
# wrong-topic.yaml.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata:
  name: payments-twice
  namespace: shop
spec:
  relay:
    name: payments
  selection:
    failedBefore: "2026-12-01T10:00:00Z"
    ids:
    - "4711"
    - "4712"
    keys:
    - account-7
    errorPattern: "%larger than%"
    limit: 1000
  execute: true
  republish: true
  reason: the consumer has lost these messages
  requestedBy: the payments team
  rowsPerSecond: 50
  activeDeadlineSeconds: 3600
  suspend: true
