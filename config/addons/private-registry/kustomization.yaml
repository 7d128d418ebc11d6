# Manager, relays and replays pull with the Secret relayfleet-registry of their own namespace.
# List this folder under `components`, beside config/install or config/namespaced.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {kind: Deployment, name: relayfleet-manager}
  patch: |-
    - op: add
      path: /spec/template/spec/imagePullSecrets
      value: [{name: relayfleet-registry}]
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --relay-image-pull-secrets=relayfleet-registry
