# kube-prometheus may discover targets in three namespaces only. These roles let it find the operator and the relays.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: relayfleet-manager-discovery
rules:
- apiGroups: [""]
  resources: [endpoints, pods, services]
  verbs: [get, list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: relayfleet-manager-discovery
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: relayfleet-manager-discovery
subjects:
- kind: ServiceAccount
  name: prometheus-k8s
  namespace: monitoring
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: relayfleet-relay-discovery
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch]
---
# Fleets can be in any namespace. A RoleBinding in each of theirs grants less.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: relayfleet-relay-discovery
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: relayfleet-relay-discovery
subjects:
- kind: ServiceAccount
  name: prometheus-k8s
  namespace: monitoring
