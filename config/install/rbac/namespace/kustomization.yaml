# Binds the manager's role in one namespace. Include it once per namespace with `namespace:` set, as in
# config/namespaced.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../role
- binding.yaml
patches:
- target: {kind: ClusterRole, name: relayfleet-manager}
  options: {allowKindChange: true}
  patch: |-
    - op: replace
      path: /kind
      value: Role
