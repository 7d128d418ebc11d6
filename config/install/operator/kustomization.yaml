# The cluster-wide manager, without the shared CRDs and ClusterRoles.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- ../rbac
- ../rbac/everywhere
- ../manager
