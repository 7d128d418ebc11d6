# Sets as many fields as can be combined, all to non-default values. See everything-else.yaml for
# the alternatives.
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: payments
  namespace: shop
spec:
  provision:
    table:
      ownerURIFrom:
        secretKeyRef:
          name: payments-db-owner
          key: uri
      payload: Bytea
      existingRows: Publish
    topic:
      partitions: 24
      replicationFactor: 3
  tableRef:
    schema: Payments
    name: Outbox
  topic: payments.events
  topicFrom:
    column: destination
  destination:
    protect: false
    replaces:
      clusterID: MkU3OEVBNTcwNTJENDM2Qk
      topic: payments
      topicFrom:
        column: topic
      table: Payments.Events
  leaseDurationSeconds: 60
  batchSize: 200
  maxClaimSeconds: 300
  maxBytesInFlight: 67108864
  maxEventsPerSecond: 5000
  database:
    uriFrom:
      secretKeyRef:
        name: payments-db
        key: uri
    tls:
      mode: VerifyCA
      caFrom:
        configMapKeyRef:
          name: ca-bundle
          key: root.pem
      clientCertificateFrom:
        secretRef:
          name: payments-db-client
          certificateKey: client.crt
          privateKeyKey: client.key
    pooling: Session
  kafka:
    bootstrapServers:
    - kafka-0.kafka:9093
    - kafka-1.kafka:9093
    tls:
      mode: VerifyFull
      caFrom:
        secretKeyRef:
          name: kafka-ca
          key: ca.crt
      clientCertificateFrom:
        secretRef:
          name: payments-kafka-client
          certificateKey: user.crt
          privateKeyKey: user.key
    authentication:
      type: OAUTHBEARER
      oauth:
        tokenEndpoint: https://login.example.com/oauth2/token
        clientID: payments
        clientSecretFrom:
          secretKeyRef:
            name: payments-oauth
            key: client-secret
        scope: kafka
        audience: brokers
        caFrom:
          configMapKeyRef:
            name: ca-bundle
            key: login.pem
    compression: Zstd
    partitioner: CRC32
  mapping:
    preset: Relayfleet
    columns:
      id: number
      eventID: event_uuid
      sequence: number
      topic: destination
      key: account
      payload: body
      headers: meta
      contentType: media_type
      priority: urgency
      status: state
      generation: claims
      claimToken: claim
      attempts: tries
      leaseUntil: claimed_until
      nextAttemptAt: due_at
      createdAt: created_at
      sentAt: published_at
      failedAt: given_up_at
      lastError: problem
    statuses:
      ready: NEW
      inProgress: CLAIMED
      sent: DONE
      failed: DEAD
    headers:
    - name: tenant
      column: tenant
    - name: source
      value: payments
    filter:
      column: listener
      values: [kafka]
  delivery: AtLeastOnce
  ordering:
    mode: Key
    onFailed: Skip
  retention:
    policy: Delete
    sentSeconds: 86400
    statuses:
    - DONE
  wakeUp:
    mode: Notify
    channel: payments_outbox
  retry:
    maxAttempts: 20
    backoffSeconds: 2
    maxBackoffSeconds: 60
    maxAgeSeconds: 0
  scaling:
    mode: Auto
    minReplicas: 2
    maxReplicas: 20
    maxDatabaseConnections: 160
    targetBacklogAgeSeconds: 10
    catchUpSeconds: 120
    utilizationPercent: 70
    scaleUpWindowSeconds: 0
    scaleDownWindowSeconds: 600
    cooldownSeconds: 30
    onIneffectiveScaleUp: Hold
  suspend: true
  logLevel: Debug
  backlog:
    limitRows: 1000000
    limitBytes: 53687091200
  podMonitor:
    mode: Create
    intervalSeconds: 15
    labels:
      release: prometheus
  networkPolicy:
    mode: Create
    metricsNamespace: prometheus
  image: registry.example.com/relayfleet:v0.1.0
  pod:
    resources:
      requests:
        cpu: 250m
        memory: 256Mi
      limits:
        memory: 1Gi
    labels:
      example.com/team: payments
    annotations:
      example.com/owner: payments@example.com
    env:
    - name: GOMAXPROCS
      value: "2"
    imagePullSecrets:
    - name: registry
    scheduling:
      nodeSelector:
        example.com/pool: relays
      tolerations:
      - key: example.com/dedicated
        operator: Equal
        value: relays
        effect: NoExecute
        tolerationSeconds: 300
      priorityClassName: business-critical
  schemaRegistry:
    url: https://registry.example.com/apis/ccompat/v7
    tls:
      caFrom:
        configMapKeyRef: {name: ca-bundle, key: root.pem}
      clientCertificateFrom:
        secretRef: {name: payments-registry-client, certificateKey: client.crt, privateKeyKey: client.key}
    authentication:
      usernameFrom:
        secretKeyRef: {name: payments-registry, key: username}
      passwordFrom:
        secretKeyRef: {name: payments-registry, key: password}
    headers:
      - {name: target-sr-cluster, value: lsrc-abc123}
      - name: X-Gateway-Key
        valueFrom:
          secretKeyRef: {name: payments-registry, key: gateway}
    subjectStrategy: TopicRecord
    recordNameFrom: {column: kind}
    versions: {payments.events-shop.Paid: 3}
    avroInput: Binary
  encoding:
    key: Avro
    value: Plain
  cloudEvents:
    source: /shop/payments
    typeFrom: {column: kind}
  tracing:
    contextColumn: trace
    collector:
      url: https://otel-collector:4318
      tls:
        caFrom:
          configMapKeyRef: {name: ca-bundle, key: root.pem}
        clientCertificateFrom:
          secretRef: {name: payments-otlp-client, certificateKey: client.crt, privateKeyKey: client.key}
      authentication:
        usernameFrom:
          secretKeyRef: {name: payments-otlp, key: username}
        passwordFrom:
          secretKeyRef: {name: payments-otlp, key: password}
      headers:
        - {name: X-Scope-OrgID, value: payments}
        - name: X-Api-Key
          valueFrom:
            secretKeyRef: {name: payments-otlp, key: api-key}
