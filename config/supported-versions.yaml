# The range of Kubernetes that the manifests and the operator support. The tests run on both ends.
kubernetes:
  oldest: "1.34"
  newest: "1.37"
