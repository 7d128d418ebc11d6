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
    database:
      pooling: Transaction
      tls:
        certificateFile: /etc/relayfleet/database/tls.crt
        privateKeyFile: /etc/relayfleet/database/tls.key
      uriFile: /etc/relayfleet/database/uri
    destination:
      protect: true
    fleet:
      name: orders
      namespace: shop
      uid: 6f1c2f0e-0000-4000-8000-000000000001
    kafka:
      bootstrapServers:
      - kafka:9092
      compression: None
      tls:
        certificateFile: /etc/relayfleet/kafka/tls.crt
        privateKeyFile: /etc/relayfleet/kafka/tls.key
    mapping:
      preset: Relayfleet
    ordering:
      mode: None
    table:
      name: outbox
      schema: public
    topic: orders.events
    version: 2
immutable: true
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: relay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-relay-7fa3801e08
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
      labels:
        app.kubernetes.io/component: relay
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
        outbox.relayfleet.io/resource-uid: 6f1c2f0e-0000-4000-8000-000000000001
        outbox.relayfleet.io/revision: ed15a4b327
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - relay
        - --config=/etc/relayfleet/settings/settings.yaml
        - --grace=30s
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
          value: "483183810"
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
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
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
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders-relay
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: ed15a4b327
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: relay
            app.kubernetes.io/instance: orders
            app.kubernetes.io/name: relayfleet
            outbox.relayfleet.io/revision: ed15a4b327
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: orders-relay-7fa3801e08
        name: settings
      - name: database
        projected:
          sources:
          - secret:
              items:
              - key: uri
                path: uri
              name: orders-db-app
              optional: true
          - secret:
              items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              name: orders-db
              optional: true
      - name: kafka
        projected:
          sources:
          - secret:
              items:
              - key: user.crt
                path: tls.crt
              - key: user.key
                path: tls.key
              name: orders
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
          kubernetes.io/metadata.name: monitoring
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
  - port: metrics
    relabelings:
    - sourceLabels:
      - __meta_kubernetes_pod_label_app_kubernetes_io_instance
      targetLabel: name
  selector:
    matchLabels:
      app.kubernetes.io/component: relay
      app.kubernetes.io/instance: orders
      app.kubernetes.io/name: relayfleet
