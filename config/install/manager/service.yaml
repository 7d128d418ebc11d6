# For Prometheus. Reading metrics requires the ClusterRole relayfleet-metrics-reader.
apiVersion: v1
kind: Service
metadata:
  name: relayfleet-manager-metrics
  namespace: relayfleet-system
  labels:
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/component: manager
    app.kubernetes.io/part-of: relayfleet
spec:
  selector:
    app.kubernetes.io/name: relayfleet
    app.kubernetes.io/component: manager
  ports:
  - name: metrics
    port: 8443
    targetPort: metrics
