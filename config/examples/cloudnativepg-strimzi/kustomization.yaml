# A database, a topic and the fleet between them. Two Secrets are missing on purpose, because they
# don't belong in Git: see docs/guides/cloudnativepg-strimzi.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespace.yaml
- database.yaml
- kafka.yaml
- fleet.yaml
