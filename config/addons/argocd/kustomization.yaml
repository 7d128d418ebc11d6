# Argo CD health checks for OutboxRelay and OutboxReplay. Server-side apply adds two keys to Argo CD's ConfigMap
# and keeps the others:
#   kubectl apply --server-side --field-manager relayfleet-addons -k config/addons/argocd
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: argocd
configMapGenerator:
- name: argocd-cm
  files:
  - resource.customizations.health.outbox.relayfleet.io_OutboxRelay=health.lua
  - resource.customizations.health.outbox.relayfleet.io_OutboxReplay=health.lua
  options:
    disableNameSuffixHash: true
    labels:
      app.kubernetes.io/part-of: argocd # Argo CD ignores a ConfigMap without it.
