# Alert rules and a ServiceMonitor for the operator. Requires the Prometheus operator.
#   kubectl apply --server-side -k config/addons/prometheus
# If your Prometheus selects rules and monitors by label, add that label here with `labels`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- alerts.yaml
- discovery.yaml
- scraper.yaml
- servicemonitor.yaml
