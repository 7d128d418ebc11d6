apiVersion: v1
data:
  settings.yaml: |
    batchSize: 200
    cloudEvents:
      source: /shop/payments
      typeFrom:
        column: kind
    database:
      pooling: Session
      tls:
        caFile: /etc/relayfleet/database/ca.crt
        certificateFile: /etc/relayfleet/database/tls.crt
        mode: VerifyCA
        privateKeyFile: /etc/relayfleet/database/tls.key
      uriFile: /etc/relayfleet/database/uri
    destination:
      protect: false
      replaces:
        clusterID: MkU3OEVBNTcwNTJENDM2Qk
        table: Payments.Events
        topic: payments
        topicFrom:
          column: topic
    encoding:
      key: Avro
      value: Plain
    fleet:
      name: payments
      namespace: shop
      uid: 6f1c2f0e-0000-4000-8000-000000000001
    kafka:
      authentication:
        oauth:
          audience: brokers
          caFile: /etc/relayfleet/kafka/token-ca.crt
          clientID: payments
          clientSecretFile: /etc/relayfleet/kafka/client-secret
          scope: kafka
          tokenEndpoint: https://login.example.com/oauth2/token
        type: OAUTHBEARER
      bootstrapServers:
      - kafka-0.kafka:9093
      - kafka-1.kafka:9093
      compression: Zstd
      partitioner: CRC32
      tls:
        caFile: /etc/relayfleet/kafka/ca.crt
        certificateFile: /etc/relayfleet/kafka/tls.crt
        mode: VerifyFull
        privateKeyFile: /etc/relayfleet/kafka/tls.key
    leaseDurationSeconds: 60
    mapping:
      columns:
        attempts: tries
        claimToken: claim
        contentType: media_type
        createdAt: created_at
        eventID: event_uuid
        failedAt: given_up_at
        generation: claims
        headers: meta
        id: number
        key: account
        lastError: problem
        leaseUntil: claimed_until
        nextAttemptAt: due_at
        payload: body
        priority: urgency
        sentAt: published_at
        sequence: number
        status: state
        topic: destination
      filter:
        column: listener
        values:
        - kafka
      headers:
      - column: tenant
        name: tenant
      - name: source
        value: payments
      preset: Relayfleet
      statuses:
        failed: DEAD
        inProgress: CLAIMED
        ready: NEW
        sent: DONE
    maxBytesInFlight: 67108864
    maxClaimSeconds: 300
    maxEventsPerSecond: 5000
    ordering:
      mode: Key
      onFailed: Skip
    replay:
      execute: true
      name: payments-twice
      reason: the consumer has lost these messages
      republish: true
      requestedBy: the payments team
      rowsPerSecond: 50
      selection:
        errorPattern: '%larger than%'
        failedBefore: "2026-12-01T10:00:00Z"
        ids:
        - "4711"
        - "4712"
        keys:
        - account-7
        limit: 1000
      uid: 6f1c2f0e-0000-4000-8000-000000000002
    retention:
      policy: Delete
      sentSeconds: 86400
      statuses:
      - DONE
    retry:
      backoffSeconds: 2
      maxAgeSeconds: 0
      maxAttempts: 20
      maxBackoffSeconds: 60
    schemaRegistry:
      authentication:
        passwordFile: /etc/relayfleet/registry/password
        usernameFile: /etc/relayfleet/registry/username
      avroInput: Binary
      headers:
      - name: target-sr-cluster
        value: lsrc-abc123
      - name: X-Gateway-Key
        valueFile: /etc/relayfleet/registry/header-X-Gateway-Key
      recordNameFrom:
        column: kind
      subjectStrategy: TopicRecord
      tls:
        caFile: /etc/relayfleet/registry/ca.crt
        certificateFile: /etc/relayfleet/registry/tls.crt
        privateKeyFile: /etc/relayfleet/registry/tls.key
      url: https://registry.example.com/apis/ccompat/v7
      versions:
        payments.events-shop.Paid: 3
    table:
      name: Outbox
      schema: Payments
    topic: payments.events
    topicFrom:
      column: destination
    tracing:
      collector:
        authentication:
          passwordFile: /etc/relayfleet/collector/password
          usernameFile: /etc/relayfleet/collector/username
        headers:
        - name: X-Scope-OrgID
          value: payments
        - name: X-Api-Key
          valueFile: /etc/relayfleet/collector/header-X-Api-Key
        tls:
          caFile: /etc/relayfleet/collector/ca.crt
          certificateFile: /etc/relayfleet/collector/tls.crt
          privateKeyFile: /etc/relayfleet/collector/tls.key
        url: https://otel-collector:4318
      contextColumn: trace
    version: 2
    wakeUp:
      channel: payments_outbox
      mode: Notify
immutable: true
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: replay
    app.kubernetes.io/instance: payments
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: payments-twice-replay-1bc026f8dc
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxReplay
    name: payments-twice
    uid: 6f1c2f0e-0000-4000-8000-000000000002
---
apiVersion: batch/v1
kind: Job
metadata:
  annotations:
    outbox.relayfleet.io/generation: "2"
  labels:
    app.kubernetes.io/component: replay
    app.kubernetes.io/instance: payments
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: payments-twice-replay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxReplay
    name: payments-twice
    uid: 6f1c2f0e-0000-4000-8000-000000000002
spec:
  activeDeadlineSeconds: 3600
  backoffLimit: 4
  podFailurePolicy:
    rules:
    - action: Ignore
      onPodConditions:
      - status: "True"
        type: DisruptionTarget
    - action: Ignore
      onExitCodes:
        containerName: replay
        operator: In
        values:
        - 143
    - action: FailJob
      onExitCodes:
        containerName: replay
        operator: In
        values:
        - 1
  podReplacementPolicy: Failed
  suspend: false
  template:
    metadata:
      annotations:
        example.com/owner: payments@example.com
      labels:
        app.kubernetes.io/component: replay
        app.kubernetes.io/instance: payments
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        example.com/team: payments
        outbox.relayfleet.io/resource-uid: 6f1c2f0e-0000-4000-8000-000000000002
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - replay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --result=/dev/termination-log
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: RELAYFLEET_POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: GOMEMLIMIT
          value: "966367620"
        - name: GOMAXPROCS
          value: "2"
        image: registry.example.com/relayfleet:v1
        name: replay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 250m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePath: /dev/termination-log
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        example.com/pool: relays
        kubernetes.io/os: linux
      priorityClassName: business-critical
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: payments-relay
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: example.com/dedicated
        operator: Equal
        tolerationSeconds: 300
        value: relays
      volumes:
      - configMap:
          name: payments-twice-replay-1bc026f8dc
        name: settings
      - name: database
        projected:
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: payments-db
              optional: true
          - configMap:
              items:
              - key: root.pem
                path: ca.crt
              name: ca-bundle
              optional: true
          - secret:
              items:
              - key: client.crt
                path: tls.crt
              - key: client.key
                path: tls.key
              name: payments-db-client
              optional: true
