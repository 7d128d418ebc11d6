# The operator and the chart `shop` under Flux. Replace the URL of the GitRepository and the chart's path.
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: relayfleet
  namespace: flux-system
spec:
  interval: 1h
  url: oci://ghcr.io/relayfleet/charts/relayfleet # generated: chart
  ref:
    tag: 0.1.0 # generated: version
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: relayfleet
  namespace: flux-system
spec:
  interval: 1h
  chartRef: {kind: OCIRepository, name: relayfleet}
  releaseName: relayfleet
  targetNamespace: relayfleet-system
  storageNamespace: relayfleet-system
  install: {createNamespace: true}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: shop
  namespace: flux-system
spec:
  interval: 1m
  url: https://git.example.com/shop.git
  ref: {branch: main}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: shop
  namespace: flux-system
spec:
  interval: 10m
  # The kind OutboxRelay must exist before this release.
  dependsOn: [{name: relayfleet}]
  chart:
    spec:
      chart: charts/shop
      reconcileStrategy: Revision
      sourceRef: {kind: GitRepository, name: shop}
  releaseName: shop
  targetNamespace: shop
  storageNamespace: shop
  # Remediation would uninstall the application, or roll it back, because its fleet is not ready.
  install: {strategy: {name: RetryOnFailure, retryInterval: 2m}}
  upgrade: {strategy: {name: RetryOnFailure, retryInterval: 2m}}
