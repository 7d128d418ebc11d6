# Restricts the operator's egress to the API server, DNS and the report port of relays and replays, so a
# compromised operator cannot reach a database or broker. Ingress is limited to metrics.
#   kubectl apply --server-side -k config/addons/network-policy
# The relays' own policies come with `networkPolicy.mode: Create` in each OutboxRelay.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- policy.yaml
