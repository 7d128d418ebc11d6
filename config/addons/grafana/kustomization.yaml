# A dashboard for a Grafana that discovers ConfigMaps by label, as in kube-prometheus-stack:
#   kubectl apply --server-side -k config/addons/grafana
# For any other Grafana, import relayfleet.json.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: monitoring
configMapGenerator:
- name: relayfleet-dashboard
  files:
  - relayfleet.json
  options:
    disableNameSuffixHash: true
    labels:
      grafana_dashboard: "1"
