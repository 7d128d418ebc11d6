package chart

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// everyValue changes all values that can share one rendering, which takes a tenth of a second.
const everyValue = `
commonLabels: {team: "007", app.kubernetes.io/name: other}
image: {repository: "localhost:5000/relayfleet", tag: "1.10", pullPolicy: Always}
imagePullSecrets: [{name: manager}]
relays: {imagePullSecrets: [{name: a}, {name: b}]}
logLevel: debug
extraArgs: [--max-upgrades=2]
extraEnv: [{name: GOMAXPROCS, value: "2"}]
extraVolumes: [{name: tmp, emptyDir: {}}]
extraVolumeMounts: [{name: tmp, mountPath: /tmp}]
rbac: {aggregateClusterRoles: false}
serviceAccount: {name: "123", annotations: {owner: "true"}}
replicaCount: 0
strategy: {type: Recreate}
podLabels: {tier: "1e3", team: "", app.kubernetes.io/component: other}
podAnnotations: {note: "{{ text }}: #1"}
priorityClassName: high
resources: {limits: {memory: 1Gi}, requests: null}
livenessProbe: {periodSeconds: 7}
podSecurityContext: {runAsUser: 1000000}
securityContext: {runAsGroup: 2000000}
nodeSelector: {pool: "1"}
tolerations: [{operator: Exists}]
affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack, labelSelector: {}}]}}
topologySpreadConstraints: []
networkPolicy: {enabled: true, metricsNamespaces: ["42"]}
serviceMonitor:
  enabled: true
  labels: {release: monitors}
  tlsConfig: {serverName: manager}
  prometheusServiceAccount: {name: prometheus, namespace: metrics}
prometheusRule: {enabled: true, labels: {release: rules}}
grafanaDashboard: {enabled: true, namespace: default, labels: {grafana_dashboard: "2"}}
extraObjects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: extra, namespace: default}, data: {text: "{{ .Release.Name }}"}}]
`

const (
	pod       = "spec template spec "
	container = pod + "containers "
	args      = "[manager, --leader-elect, '--metrics-bind-address=:8443', '--relay-image-pull-secrets=a,b', --verbose, --max-upgrades=2]"

	policy    = "NetworkPolicy/relayfleet-system/relayfleet-manager"
	monitor   = "ServiceMonitor/relayfleet-system/relayfleet-manager"
	alerts    = "PrometheusRule/relayfleet-system/relayfleet"
	dashboard = "ConfigMap/default/relayfleet-dashboard"
	discovery = "ClusterRoleBinding/relayfleet-relay-discovery"

	switchedOff = `{crds: {enabled: false}, rbac: {sharedRoles: false}, serviceAccount: {create: false}, podDisruptionBudget: {enabled: false},
  networkPolicy: {enabled: true, metricsNamespaces: []}, serviceMonitor: {enabled: true, prometheusServiceAccount: {name: ""}}}`
	renamed    = "{nameOverride: outbox, namespaceOverride: ops, watchNamespaces: [shop, ops]}"
	pinned     = "{fullnameOverride: outbox, image: {repository: mirror, digest: '" + digest + "'}}"
	noRBAC     = "{rbac: {create: false}, serviceMonitor: {enabled: true}}"
	selectedBy = "app.kubernetes.io/name: relayfleet, app.kubernetes.io/component: manager"
)

// With these values, the field of the object is the YAML in want. The kind of a missing object is
// null.
type valueCase struct{ value, values, object, field, want string }

var valueCases = []valueCase{
	{"nameOverride", renamed, "Deployment/ops/relayfleet-outbox-manager", "spec selector matchLabels", "{" + selectedBy + "}"},
	{"fullnameOverride", pinned, "ClusterRoleBinding/outbox-manager", "roleRef name", "outbox-manager"},
	{"namespaceOverride", renamed, "RoleBinding/shop/relayfleet-outbox-fleets", "subjects namespace", "ops"},
	{"commonLabels", everyValue, "CustomResourceDefinition/outboxrelays.outbox.relayfleet.io", "metadata labels team", `"007"`},
	{"commonLabels", everyValue, "Service/relayfleet-system/relayfleet-manager-metrics", "metadata labels app.kubernetes.io/name", "relayfleet"},
	{"image.repository", everyValue, deployment, container + "image", "localhost:5000/relayfleet:1.10"},
	{"image.tag", everyValue, deployment, container + "image", "localhost:5000/relayfleet:1.10"},
	{"image.digest", pinned, "Deployment/relayfleet-system/outbox-manager", container + "image", "mirror@" + digest},
	{"image.pullPolicy", everyValue, deployment, container + "imagePullPolicy", "Always"},
	{"imagePullSecrets", everyValue, deployment, pod + "imagePullSecrets", "[{name: manager}]"},
	{"relays.imagePullSecrets", everyValue, deployment, container + "args", args},
	{
		"watchNamespaces", renamed, "Deployment/ops/relayfleet-outbox-manager", container + "args",
		"[manager, --leader-elect, '--metrics-bind-address=:8443', '--namespaces=shop,ops']",
	},
	{"watchNamespaces", renamed, "RoleBinding/ops/relayfleet-outbox-fleets", "roleRef name", "relayfleet-outbox-fleets"},
	{"watchNamespaces", renamed, "Role/ops/relayfleet-outbox-fleets", "rules resources", "[configmaps, serviceaccounts]"},
	{"logLevel", everyValue, deployment, container + "args", args},
	{"extraArgs", everyValue, deployment, container + "args", args},
	{"extraEnv", everyValue, deployment, container + "env", `[{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}},
  {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}, {name: GOMAXPROCS, value: "2"}]`},
	{"extraVolumes", everyValue, deployment, pod + "volumes name", "tmp"},
	{"extraVolumeMounts", everyValue, deployment, container + "volumeMounts mountPath", "/tmp"},
	{"crds.enabled", switchedOff, "CustomResourceDefinition/outboxrelays.outbox.relayfleet.io", "kind", "null"},
	{"rbac.create", noRBAC, "ClusterRole/relayfleet-manager", "kind", "null"},
	{"rbac.create", noRBAC, "ClusterRole/relayfleet-edit", "kind", "null"},
	{"rbac.create", noRBAC, "ClusterRoleBinding/relayfleet-scraper", "kind", "null"},
	{"rbac.create", noRBAC, discovery, "kind", "null"},
	{"rbac.sharedRoles", switchedOff, "ClusterRole/relayfleet-edit", "kind", "null"},
	{"rbac.aggregateClusterRoles", everyValue, "ClusterRole/relayfleet-edit", "metadata labels rbac.authorization.k8s.io/aggregate-to-edit", "null"},
	{"serviceAccount.create", switchedOff, "ServiceAccount/relayfleet-system/relayfleet-manager", "kind", "null"},
	{"serviceAccount.name", everyValue, deployment, pod + "serviceAccountName", `"123"`},
	{"serviceAccount.name", everyValue, "ClusterRoleBinding/relayfleet-manager", "subjects name", `"123"`},
	{"serviceAccount.annotations", everyValue, "ServiceAccount/relayfleet-system/123", "metadata annotations owner", `"true"`},
	{"replicaCount", everyValue, deployment, "spec replicas", "0"},
	{"strategy", everyValue, deployment, "spec strategy", "{type: Recreate}"},
	{"podDisruptionBudget.enabled", switchedOff, "PodDisruptionBudget/relayfleet-system/relayfleet-manager", "kind", "null"},
	{"podLabels", everyValue, deployment, "spec template metadata labels", `{tier: "1e3", team: "", app.kubernetes.io/part-of: relayfleet, ` + selectedBy + "}"},
	{"podAnnotations", everyValue, deployment, "spec template metadata annotations note", `"{{ text }}: #1"`},
	{"priorityClassName", everyValue, deployment, pod + "priorityClassName", "high"},
	{"resources", everyValue, deployment, container + "resources", "{limits: {memory: 1Gi}}"},
	{"livenessProbe", everyValue, deployment, container + "livenessProbe periodSeconds", "7"},
	{"podSecurityContext", everyValue, deployment, pod + "securityContext runAsUser", "1000000"},
	{"securityContext", everyValue, deployment, container + "securityContext runAsGroup", "2000000"},
	{"nodeSelector", everyValue, deployment, pod + "nodeSelector", `{kubernetes.io/os: linux, pool: "1"}`},
	{"tolerations", everyValue, deployment, pod + "tolerations", "[{operator: Exists}]"},
	{"affinity", everyValue, deployment, pod + "affinity podAntiAffinity requiredDuringSchedulingIgnoredDuringExecution topologyKey", "rack"},
	{"topologySpreadConstraints", everyValue, deployment, pod + "topologySpreadConstraints", "null"},
	{"networkPolicy.enabled", everyValue, policy, "kind", "NetworkPolicy"},
	{"networkPolicy.metricsNamespaces", everyValue, policy, "spec ingress from", `[{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: "42"}}}]`},
	{"networkPolicy.metricsNamespaces", switchedOff, policy, "spec ingress", "null"},
	{"serviceMonitor.enabled", everyValue, monitor, "kind", "ServiceMonitor"},
	{"serviceMonitor.labels", everyValue, monitor, "metadata labels release", "monitors"},
	{"serviceMonitor.tlsConfig", everyValue, monitor, "spec endpoints tlsConfig", "{serverName: manager}"},
	{"serviceMonitor.prometheusServiceAccount.name", everyValue, discovery, "subjects name", "prometheus"},
	{"serviceMonitor.prometheusServiceAccount.name", switchedOff, discovery, "kind", "null"},
	{"serviceMonitor.prometheusServiceAccount.namespace", everyValue, discovery, "subjects namespace", "metrics"},
	{"prometheusRule.enabled", everyValue, alerts, "kind", "PrometheusRule"},
	{"prometheusRule.labels", everyValue, alerts, "metadata labels release", "rules"},
	{"grafanaDashboard.enabled", everyValue, dashboard, "kind", "ConfigMap"},
	{"grafanaDashboard.namespace", everyValue, dashboard, "metadata namespace", "default"},
	{"grafanaDashboard.labels", everyValue, dashboard, "metadata labels grafana_dashboard", `"2"`},
	{"extraObjects", everyValue, "ConfigMap/default/extra", "data text", `"{{ .Release.Name }}"`},
}

func TestValues(t *testing.T) {
	t.Parallel()
	defaults := render(t, everySwitch)
	renderings := map[string]objects{}
	for _, c := range valueCases {
		if renderings[c.values] == nil {
			renderings[c.values] = render(t, c.values)
		}
		assert.Equal(t, decode[any](t, c.want), at(renderings[c.values][c.object], c.field), c.value)
		if c.want == "null" {
			assert.NotNil(t, at(defaults[c.object], c.field), "%s: the field is missing without the value too", c.value)
		}
	}
}

// Helm itself drops a null only if the key has a default. A second values file uses one to undo the
// first.
const nullsWithoutDefault = `
commonLabels: {team: null}
podAnnotations: {note: null}
nodeSelector: {pool: null}
resources: {limits: {cpu: null}}
serviceAccount: {annotations: {owner: null}}
`

func TestNullRemovesAKeyWithoutDefault(t *testing.T) {
	t.Parallel()
	assert.Equal(t, render(t, "", withoutShared), render(t, nullsWithoutDefault, withoutShared))
}

func TestEveryValueHasSchemaCaseAndRow(t *testing.T) {
	t.Parallel()
	values := valueNames(t, "", decode[map[string]any](t, read(t, "config/chart/values.yaml")), decode[any](t, read(t, "config/chart/values.schema.json")))
	tested := map[string]bool{}
	for _, c := range valueCases {
		tested[c.value] = true
	}
	var documented []string
	for _, cell := range regexp.MustCompile("(?m)^\\| `([^|]*)` \\|").FindAllStringSubmatch(read(t, "docs/reference/chart-values.md"), -1) {
		documented = append(documented, strings.Split(cell[1], "`, `")...)
	}
	assert.ElementsMatch(t, values, slices.Collect(maps.Keys(tested)), "values.yaml and valueCases")
	assert.ElementsMatch(t, values, documented, "values.yaml and docs/reference/chart-values.md")
}

// valueNames lists the values in a group. A map is a group if it has exactly the keys that the
// schema gives it.
func valueNames(t *testing.T, prefix string, group map[string]any, schema any) (names []string) {
	t.Helper()
	assert.Equal(t, false, at(schema, "additionalProperties"), "the schema accepts unknown keys in %q", prefix)
	for key, value := range group {
		property := at(schema, "properties "+key)
		assert.NotNil(t, property, "%s%s has no schema", prefix, key)
		fields, _ := value.(map[string]any)
		known, _ := at(property, "properties").(map[string]any)
		if len(known) > 0 && len(fields) >= len(known) {
			names = append(names, valueNames(t, prefix+key+".", fields, property)...)
		} else {
			names = append(names, prefix+key)
		}
	}
	return names
}

func TestBadValuesAreRefusedByName(t *testing.T) {
	t.Parallel()
	for values, name := range map[string]string{
		"replicas: 3":                         "replicas",
		"replicaCount: two":                   "replicaCount",
		"image: {name: relayfleet}":           "'name'",
		"image: {tag: 1.10}":                  "image/tag",
		"image: {repository: 'mirror:v1'}":    "image/repository",
		"image: {digest: abc}":                "image/digest",
		"image: null":                         "'image'",
		"crds: {enabled: 'false'}":            "crds/enabled",
		"logLevel: trace":                     "logLevel",
		"podLabels: {tier: 1}":                "podLabels/tier",
		"watchNamespaces: shop":               "watchNamespaces",
		"watchNamespaces: ['a,b']":            "watchNamespaces",
		"watchNamespaces: [shop, shop]":       "watchNamespaces",
		"relays: {imagePullSecrets: [plain]}": "relays/imagePullSecrets",
		"extraEnv: [{name: POD_NAMESPACE}]":   "extraEnv has POD_NAMESPACE",
		"extraObjects: [{kind: ConfigMap}]":   "extraObjects",
	} {
		_, stderr, err := try(t, values, helm(t), templateArgs()...)
		require.Error(t, err, values)
		assert.Contains(t, stderr, name, values)
	}
}
