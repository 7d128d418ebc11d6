apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: relayfleet-manager
  namespace: relayfleet-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: relayfleet
      app.kubernetes.io/component: manager
  endpoints:
  - port: metrics
    scheme: https
    authorization:
      credentials: {name: relayfleet-scraper-token, key: token}
    # The namespace of a metric is the fleet's, not the operator's.
    honorLabels: true
    # The same where Prometheus has overrideHonorLabels.
    metricRelabelings:
    - sourceLabels: [exported_namespace]
      regex: (.+)
      targetLabel: namespace
    tlsConfig:
      # The certificate is self-signed until `--metrics-cert-dir` names another.
      insecureSkipVerify: true
