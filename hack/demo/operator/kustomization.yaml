# The operator from config/install, with a shorter poll interval to keep the demo short.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../config/install
patches:
  - target: {kind: Deployment, name: relayfleet-manager}
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --poll-interval=5s
