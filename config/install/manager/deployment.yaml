apiVersion: apps/v1
kind: Deployment
metadata:
  name: relayfleet-manager
  namespace: relayfleet-system
  labels:
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/component: manager
    app.kubernetes.io/part-of: relayfleet
spec:
  # One leader, and one standby that takes over within seconds.
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: relayfleet
      app.kubernetes.io/component: manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: relayfleet
        app.kubernetes.io/component: manager
        app.kubernetes.io/part-of: relayfleet
      annotations:
        kubectl.kubernetes.io/default-container: manager
    spec:
      serviceAccountName: relayfleet-manager
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: relayfleet
            app.kubernetes.io/component: manager
      - topologyKey: topology.kubernetes.io/zone
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: relayfleet
            app.kubernetes.io/component: manager
      containers:
      # The manager finds its own image by this container name. Relays run the same image.
      - name: manager
        image: relayfleet:dev
        args:
        - manager
        - --leader-elect
        - --metrics-bind-address=:8443
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: probes
          containerPort: 8081
        - name: metrics
          containerPort: 8443
        # The manager serves no probes until it has reached the API server.
        startupProbe:
          httpGet:
            path: /healthz
            port: probes
          periodSeconds: 1
          timeoutSeconds: 2
          failureThreshold: 86400
        livenessProbe:
          httpGet:
            path: /healthz
            port: probes
          periodSeconds: 20
          timeoutSeconds: 2
        readinessProbe:
          httpGet:
            # One undecodable resource must not block a rollout or a roll-back of the manager.
            path: /readyz?exclude=decoding
            port: probes
          periodSeconds: 5
          timeoutSeconds: 2
        resources:
          requests:
            cpu: 100m
            memory: 64Mi
          limits:
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
