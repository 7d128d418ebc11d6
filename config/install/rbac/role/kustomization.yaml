# The manager's permissions in managed namespaces. ../everywhere or ../namespace binds them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- zz_generated.role.yaml
