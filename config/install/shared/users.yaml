# For people, by aggregation to the roles that every cluster has. Whoever may
# create an OutboxRelay can have a Secret of the namespace mounted into a pod
# that connects where they say: it is as much as being allowed to create pods.
# Whoever may create an OutboxReplay can have events published again.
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
---
# For Prometheus: whoever is bound to it may read the operator's metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: relayfleet-metrics-reader
rules:
- nonResourceURLs: [/metrics]
  verbs: [get]
