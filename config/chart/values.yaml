# The defaults produce the same objects as config/install. See docs/reference/chart-values.md.

# Override the names of objects. Labels and selectors are not affected.
nameOverride: ""
fullnameOverride: ""
# The manager's namespace, if it is not the release's.
namespaceOverride: ""
# Labels for every object and for the manager's pods.
commonLabels: {}

# The image for the manager, the relays and replay Jobs.
image:
  repository: ghcr.io/relayfleet/relayfleet
  # Defaults to the chart's appVersion.
  tag: ""
  digest: ""
  pullPolicy: ""
# Pull secrets for the manager, as [{name: my-secret}].
imagePullSecrets: []
relays:
  # Pull secrets for all relays and replays. They must exist in every namespace with a fleet.
  imagePullSecrets: []

# The namespaces to watch. Leave this empty to watch the whole cluster.
watchNamespaces: []
# info or debug.
logLevel: info
# Extra flags for `relayfleet manager`, such as [--max-upgrades=2].
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

crds:
  # The CRDs stay after an uninstall, because deleting them would delete every fleet.
  enabled: true
rbac:
  create: true
  # The ClusterRoles that all installations share. They stay after an uninstall, like the CRDs.
  sharedRoles: true
  # Adds permissions for fleets and replays to the ClusterRoles view, edit and admin.
  aggregateClusterRoles: true
serviceAccount:
  create: true
  # Defaults to the name of the Deployment.
  name: ""
  annotations: {}

# One leader, and one standby that takes over within seconds.
replicaCount: 2
strategy: {}
podDisruptionBudget:
  enabled: true
podLabels: {}
podAnnotations: {}
priorityClassName: ""
resources:
  requests:
    cpu: 100m
    memory: 64Mi
  limits:
    memory: 256Mi
livenessProbe:
  httpGet:
    path: /healthz
    port: probes
  periodSeconds: 20
  timeoutSeconds: 2
# No user id is set here, because the image has one and OpenShift assigns its own.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
nodeSelector:
  kubernetes.io/os: linux
tolerations: []
affinity: {}
topologySpreadConstraints:
- topologyKey: kubernetes.io/hostname
  maxSkew: 1
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      app.kubernetes.io/name: relayfleet
      app.kubernetes.io/component: manager
- topologyKey: topology.kubernetes.io/zone
  maxSkew: 1
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      app.kubernetes.io/name: relayfleet
      app.kubernetes.io/component: manager

# Limits the manager's traffic to the API server, DNS, polling the relays, and metrics scrapes.
networkPolicy:
  enabled: false
  # The namespaces whose pods may scrape the manager.
  metricsNamespaces: [monitoring, openshift-user-workload-monitoring]

# A ServiceMonitor for the manager. Requires the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}
  # By default the certificate is not verified. It is self-signed unless you set --metrics-cert-dir.
  tlsConfig: {}
  # This account is allowed to discover the manager and the relays. An empty name grants nothing.
  prometheusServiceAccount:
    name: prometheus-k8s
    namespace: monitoring
# A PrometheusRule with the alerts. Requires the Prometheus operator.
prometheusRule:
  enabled: false
  labels: {}
# A ConfigMap with the dashboard, which Grafana can discover by label.
grafanaDashboard:
  enabled: false
  # Defaults to the manager's namespace.
  namespace: ""
  labels:
    grafana_dashboard: "1"

# Extra objects to install with the release. They are not rendered as templates.
extraObjects: []
