# The demo's resource. The batch is far too small (see slow.sql) and the windows are far too short, on purpose.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders
  namespace: ${NAMESPACE}
spec:
  table: relayfleet_demo.outbox
  topic: ${TOPIC}
  mapping:
    preset: ${PRESET}
  ordering: {mode: ${ORDERING}}
  delivery: ${DELIVERY}
  leaseDurationSeconds: ${LEASE}
  batchSize: 20              # 1000 when unset
  database:
    uriFrom: {secretKeyRef: {name: orders-db-app, key: uri}}
    tls: ${TLS}
  kafka:
    bootstrapServers: [${BROKERS}]
  scaling:
    minReplicas: 1
    maxReplicas: 2
    targetBacklogAgeSeconds: 2     # 30 when unset
    catchUpSeconds: 10             # 300 when unset
    scaleUpWindowSeconds: 0        # 30 when unset
    scaleDownWindowSeconds: 10     # 300 when unset
    cooldownSeconds: 10            # 60 when unset
    onIneffectiveScaleUp: Ignore   # Revert when unset, which first measures the relay
  pod:
    resources:
      requests: {cpu: 50m, memory: 64Mi}
