# A manager that works in some namespaces and has rights nowhere else. This one works in
# `shop`; for more, copy folder shop, and name them here and in the argument.
# Managers in namespaces of their own can stand side by side, as long as none works where
# another does: copy this folder, and change both names in manager/.
# Apply config/install/shared first. It is not listed here, so that deleting this folder leaves other installations alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- manager
- shop
patches:
- target: {kind: Deployment, name: relayfleet-manager}
  patch: |-
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --namespaces=shop
images:
- name: relayfleet
  newName: relayfleet
  newTag: dev
# The rights are given to the manager's account, wherever that is.
replacements:
- source: {kind: ServiceAccount, name: relayfleet-manager, fieldPath: metadata.namespace}
  targets:
  - select: {kind: RoleBinding, name: relayfleet-fleets}
    fieldPaths: [subjects.0.namespace]
