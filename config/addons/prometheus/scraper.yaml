# The account that reads the operator's metrics. OpenShift refuses a ServiceMonitor that uses Prometheus' own token file.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: relayfleet-scraper
  namespace: relayfleet-system
automountServiceAccountToken: false
---
# Kubernetes fills in the token.
apiVersion: v1
kind: Secret
metadata:
  name: relayfleet-scraper-token
  annotations:
    kubernetes.io/service-account.name: relayfleet-scraper
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: relayfleet-scraper
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: relayfleet-metrics-reader
subjects:
- kind: ServiceAccount
  name: relayfleet-scraper
  namespace: relayfleet-system
