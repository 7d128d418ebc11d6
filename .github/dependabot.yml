# Updates come in groups, because each pull request runs all of CI.
version: 2
updates:
- package-ecosystem: github-actions
  directory: /
  schedule: {interval: monthly}
  commit-message: {prefix: ci}
  groups:
    actions: {patterns: ["*"]}

# Run `make generated` on these branches, or `make lint` finds the list of licences out of date.
- package-ecosystem: gomod
  directory: /
  schedule: {interval: monthly}
  commit-message: {prefix: deps}
  groups:
    kubernetes: {patterns: ["k8s.io/*", "sigs.k8s.io/*"]}
    libraries: {patterns: ["*"], exclude-patterns: ["k8s.io/*", "sigs.k8s.io/*"]}

- package-ecosystem: gomod
  directories: [/hack/licences, /hack/prometheus, /test/bench/watermill, /test/examples/testdata/watermill]
  schedule: {interval: monthly}
  commit-message: {prefix: deps}
  groups:
    tests: {patterns: ["*"]}

# Go marks a tool's module as indirect, and Dependabot skips those unless they are named.
- package-ecosystem: gomod
  directories: [/hack/tools, "/hack/tools/*"]
  schedule: {interval: monthly}
  commit-message: {prefix: deps}
  allow:
  - {dependency-name: github.com/cloudnative-pg/cloudnative-pg, dependency-type: all}
  - {dependency-name: github.com/fluxcd/kustomize-controller, dependency-type: all}
  - {dependency-name: k8s.io/kubernetes, dependency-type: all}
  - {dependency-name: sigs.k8s.io/controller-tools, dependency-type: all}
  - {dependency-name: sigs.k8s.io/kwok, dependency-type: all}
  ignore:
  # A new minor version needs new `replace` lines, which Dependabot does not write.
  - {dependency-name: k8s.io/kubernetes, update-types: ["version-update:semver-minor"]}
  groups:
    tools: {patterns: ["*"]}
