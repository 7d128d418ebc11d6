# Binds the manager's role cluster-wide.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../role
- binding.yaml
