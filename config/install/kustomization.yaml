# Everything that a cluster administrator applies: kubectl apply --server-side -k config/install
# The image is set here, for example with: kustomize edit set image relayfleet=registry.example.com/relayfleet:v1
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: relayfleet-system
resources:
- shared
- operator
images:
- name: relayfleet
  newName: relayfleet
  newTag: dev
