# For the Prometheus operator: who is to be told of what, and how the operator's own metrics are found.
#   kubectl apply --server-side -k config/addons/prometheus
# Many a Prometheus takes only what has a label of its own; add it here with `labels`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- alerts.yaml
- discovery.yaml
- scraper.yaml
- servicemonitor.yaml
