# User roles, aggregated to the cluster's default roles. Treat creating an OutboxRelay like creating a pod: the
# user can mount any Secret of the namespace and choose where the relay connects. A user who can create an
# OutboxReplay can republish events.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: relayfleet-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [outbox.relayfleet.io]
  resources: [outboxrelays, outboxreplays]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]
- apiGroups: [outbox.relayfleet.io]
  resources: [outboxrelays/scale]
  verbs: [get, patch, update]
# Lets the plugin notice that no operator serves the namespace.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [relayfleet, relayfleet-controller]
  verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: relayfleet-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [outbox.relayfleet.io]
  resources: [outboxrelays, outboxrelays/scale, outboxreplays]
  verbs: [get, list, watch]
# Lets the plugin notice that no operator serves the namespace.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [relayfleet, relayfleet-controller]
  verbs: [get, list]
---
# For Prometheus: allows reading the operator's metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: relayfleet-metrics-reader
rules:
- nonResourceURLs: [/metrics]
  verbs: [get]
