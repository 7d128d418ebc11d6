# Three relays, scaled manually.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: plain
  namespace: chaos
spec:
  table: plain.outbox
  topic: plain
  leaseDurationSeconds: 10
  batchSize: 50
  mapping: {preset: Relayfleet}
  destination: {protect: false}
  ordering: {mode: None}
  retry: {maxAttempts: 3, maxAgeSeconds: 0, backoffSeconds: 1, maxBackoffSeconds: 1}   # No outage may use up an attempt.
  database:
    uriFrom: {secretKeyRef: {name: database, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: database-ca, key: ca.crt}}}
  kafka:
    bootstrapServers: [${BROKERS}]
  scaling: {mode: Manual}
  replicas: 3
  pod: {resources: {requests: {cpu: 50m, memory: 64Mi}}}
---
# Two relays with ordering by key. Equal bounds keep the autoscaler from changing their number.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: ordered
  namespace: chaos
spec:
  table: ordered.outbox
  topic: ordered
  leaseDurationSeconds: 10
  batchSize: 50
  mapping: {preset: Relayfleet}
  destination: {protect: false}
  ordering: {mode: Key}
  retry: {maxAttempts: 3, maxAgeSeconds: 0, backoffSeconds: 1, maxBackoffSeconds: 1}
  database:
    uriFrom: {secretKeyRef: {name: database, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: database-ca, key: ca.crt}}}
  kafka:
    bootstrapServers: [${BROKERS}]
  scaling: {minReplicas: 2, maxReplicas: 2}
  pod: {resources: {requests: {cpu: 50m, memory: 64Mi}}}
