# The manager for every namespace, without what installations share.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- ../rbac
- ../rbac/everywhere
- ../manager
