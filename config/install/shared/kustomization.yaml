# What all installations of a cluster share. Deleting it deletes every OutboxRelay and OutboxReplay.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../crd
- metrics-authentication.yaml
- users.yaml
