# CRDs and ClusterRoles shared by all installations. Deleting them deletes every OutboxRelay and OutboxReplay.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../crd
- metrics-authentication.yaml
- users.yaml
