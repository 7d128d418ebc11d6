apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
---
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
      name: orders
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
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay-1f25170f52
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
spec:
  replicas: 3
  revisionHistoryLimit: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        example.com/owner: payments@example.com
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        example.com/team: payments
        outbox.relayfleet.io/resource-uid: 6f1c2f0e-0000-4000-8000-000000000001
        outbox.relayfleet.io/revision: 614c4704f3
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=60s
        - --verbose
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
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /livez
            port: report
          periodSeconds: 10
          timeoutSeconds: 2
        name: relay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
        - containerPort: 9090
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: report
          periodSeconds: 2
          timeoutSeconds: 2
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
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
        - mountPath: /etc/relayfleet/kafka
          name: kafka
          readOnly: true
        - mountPath: /etc/relayfleet/registry
          name: registry
          readOnly: true
        - mountPath: /etc/relayfleet/collector
          name: collector
          readOnly: true
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        example.com/pool: relays
        kubernetes.io/os: linux
      priorityClassName: business-critical
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders-relay
      terminationGracePeriodSeconds: 75
      tolerations:
      - effect: NoExecute
        key: example.com/dedicated
        operator: Equal
        tolerationSeconds: 300
        value: relays
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 614c4704f3
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: 614c4704f3
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: orders-relay-1f25170f52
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
      - name: kafka
        projected:
          sources:
          - secret:
              items:
              - key: ca.crt
                path: ca.crt
              name: kafka-ca
              optional: true
          - secret:
              items:
              - key: user.crt
                path: tls.crt
              - key: user.key
                path: tls.key
              name: payments-kafka-client
              optional: true
          - secret:
              items:
              - key: client-secret
                path: client-secret
              name: payments-oauth
              optional: true
          - configMap:
              items:
              - key: login.pem
                path: token-ca.crt
              name: ca-bundle
              optional: true
      - name: registry
        projected:
          sources:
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
              name: payments-registry-client
              optional: true
          - secret:
              items:
              - key: username
                path: username
              name: payments-registry
              optional: true
          - secret:
              items:
              - key: password
                path: password
              name: payments-registry
              optional: true
          - secret:
              items:
              - key: gateway
                path: header-X-Gateway-Key
              name: payments-registry
              optional: true
      - name: collector
        projected:
          sources:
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
              name: payments-otlp-client
              optional: true
          - secret:
              items:
              - key: username
                path: username
              name: payments-otlp
              optional: true
          - secret:
              items:
              - key: password
                path: password
              name: payments-otlp
              optional: true
          - secret:
              items:
              - key: api-key
                path: header-X-Api-Key
              name: payments-otlp
              optional: true
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
spec:
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: relayfleet-system
      podSelector:
        matchLabels:
          app.kubernetes.io/component: manager
          app.kubernetes.io/name: relayfleet
    ports:
    - port: 8080
      protocol: TCP
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: prometheus
    ports:
    - port: 9090
      protocol: TCP
  podSelector:
    matchExpressions:
    - key: app.kubernetes.io/component
      operator: In
      values:
      - relay
      - replay
    matchLabels:
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
  policyTypes:
  - Ingress
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
    release: prometheus
  name: orders-relay
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxRelay
    name: orders
    uid: 6f1c2f0e-0000-4000-8000-000000000001
spec:
  podMetricsEndpoints:
  - interval: 15s
    port: metrics
    relabelings:
    - sourceLabels:
      - __meta_kubernetes_pod_label_app_kubernetes_io_instance
      targetLabel: name
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
