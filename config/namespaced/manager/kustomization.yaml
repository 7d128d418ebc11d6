apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-shop
resources:
- ../../install/manager
- ../../install/rbac
patches:
# The only cluster-scoped object that needs a different name for each manager.
- target: {kind: ClusterRoleBinding, name: relayfleet-metrics-authentication}
  options: {allowNameChange: true}
  patch: |-
    - op: replace
      path: /metadata/name
      value: relayfleet-metrics-authentication-shop
