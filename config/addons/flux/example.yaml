# Example only: copy healthCheckExprs into your own Kustomization. Without them Flux uses kstatus, which can
# report a new OutboxRelay as ready before it has conditions.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: orders
  namespace: flux-system
spec:
  interval: 10m
  retryInterval: 1m # A fleet that has failed recovers by itself, and Flux sees it at its next try.
  path: ./orders
  prune: true
  wait: true
  timeout: 5m
  sourceRef:
    kind: GitRepository
    name: orders
  healthCheckExprs:
  - apiVersion: outbox.relayfleet.io/v1beta1
    kind: OutboxRelay
    inProgress: >-
      status.observedGeneration != metadata.generation ||
      has(status.conditions) && status.conditions.exists(c, c.type == 'Reconciling' && c.status == 'True')
    failed: >-
      has(status.conditions) && status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    current: >-
      has(status.conditions) && status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
