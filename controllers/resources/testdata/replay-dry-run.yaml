apiVersion: v1
data:
  settings.yaml: |
    database:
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
    mapping:
      preset: Queue
    replay:
      name: orders-after-the-outage
      reason: the broker takes messages of this size now
      requestedBy: the orders team
      selection:
        failedBefore: "2026-12-01T10:00:00Z"
      uid: 6f1c2f0e-0000-4000-8000-000000000002
    table:
      name: outbox
      schema: public
    topic: orders.events
    version: 2
immutable: true
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: replay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-after-the-outage-replay-2f4ab272a9
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxReplay
    name: orders-after-the-outage
    uid: 6f1c2f0e-0000-4000-8000-000000000002
---
apiVersion: batch/v1
kind: Job
metadata:
  annotations:
    outbox.relayfleet.io/generation: "2"
  labels:
    app.kubernetes.io/component: replay
    app.kubernetes.io/instance: orders
    app.kubernetes.io/managed-by: relayfleet-controller
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/part-of: relayfleet
  name: orders-after-the-outage-dry-run
  namespace: shop
  ownerReferences:
  - apiVersion: outbox.relayfleet.io/v1beta1
    blockOwnerDeletion: true
    controller: true
    kind: OutboxReplay
    name: orders-after-the-outage
    uid: 6f1c2f0e-0000-4000-8000-000000000002
spec:
  activeDeadlineSeconds: 86400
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
      labels:
        app.kubernetes.io/component: replay
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: relayfleet-controller
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/part-of: relayfleet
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
          value: "483183810"
        image: registry.example.com/relayfleet:v1
        name: replay
        ports:
        - containerPort: 8080
          name: report
          protocol: TCP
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
        terminationMessagePath: /dev/termination-log
        volumeMounts:
        - mountPath: /etc/relayfleet/settings
          name: settings
          readOnly: true
        - mountPath: /etc/relayfleet/database
          name: database
          readOnly: true
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders-relay
      terminationGracePeriodSeconds: 30
      volumes:
      - configMap:
          name: orders-after-the-outage-replay-2f4ab272a9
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
