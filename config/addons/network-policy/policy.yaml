apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: relayfleet-manager
  namespace: relayfleet-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: relayfleet
      app.kubernetes.io/component: manager
  policyTypes: [Ingress, Egress]
  ingress:
  # Prometheus scrapes. Kubelet probes need no rule, except in Istio's ambient mode (docs/operations/security.md).
  - ports:
    - port: 8443
    from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: openshift-user-workload-monitoring
  egress:
  # The API server. If its address is fixed in your cluster, restrict this rule with `to` and an ipBlock.
  - ports:
    - port: 443
    - port: 6443
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
  # The reports of relays and replays, in any namespace.
  - ports:
    - port: 8080
    to:
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: relayfleet
        matchExpressions:
        - {key: app.kubernetes.io/component, operator: In, values: [relay, replay]}
