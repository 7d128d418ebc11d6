package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManifestsAsUsersHaveThem(t *testing.T) {
	const inPod = `{version: 2, fleet: {namespace: shop, name: orders}, database: {uriFile: /uri}, kafka: {bootstrapServers: ["k:1"]}}`
	const orders = `{apiVersion: outbox.relayfleet.io/v1beta1, kind: OutboxRelay, metadata: {name: orders, generation: 2}, status: {},
  spec: {table: app.events, topic: edited, kafka: {partitioner: CRC32}, mapping: {columns: {key: sku}}}}`
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(orders) }
	other := with("orders", "payments", "edited", "other")
	parse := func(file string) (Settings, error) {
		return ParseWith([]byte(inPod), Overrides{Manifest: []byte(file)})
	}
	for _, file := range []string{
		"# ours\n---\nkind: Secret\n--- # next\n" + other + "\n---\n" + orders + "\n---\n",
		"kind: List\nitems:\n- " + orders + "\n- " + other,
		"kind: Service\nmetadata: {labels: {app: a, app: a}}\n---\nkind: Odd\nspec: [1]\n---\n" + orders,
		"kind: ScaledObject\nmetadata: {labels: {app: a, app: a}}\nspec: {scaleTargetRef: {kind: OutboxRelay}}\n---\n" + orders,
		"---# ours\nkind: Secret\n---# next\n" + orders,
		with("orders", "renamed-by-kustomize"),
		with("table: app.events", "tableRef: {schema: app, name: events}"),
		with("key: sku", "<<: {key: id}, key: sku"),
	} {
		s, err := parse(file)
		require.NoError(t, err, file)
		require.Equal(t, []any{Table{"app", "events"}, "edited", "sku", CRC32}, []any{s.Table, s.Topic, s.TableMapping().Key, s.Kafka.Partitioner})
	}
	for _, c := range [][2]string{
		{with("sku", "[sku, id]"), "mapping.columns.key: must be a text in quotes, not a list: if schema suggest has left a choice"},
		{with("mapping", "maping"), `unknown field "maping"`},
		{with("partitioner", "partitoner"), "kafka.partitoner: unknown field"},
		{with("CRC32", "crc"), "kafka.partitioner"},
		{with("v1beta1", "v1"), "apiVersion"},
		{with("topic:", "mapping: {}, topic:"), `line 2: key "mapping" already set`},
		{"kind: Secret\n\n---\n" + with("topic:", "mapping: {}, topic:"), `line 3, counting from there: invalid YAML: line 3: key "mapping" already set`},
		{"kind: Secret\n---\nkind: OutboxRelay\nspec:\n\ttopic: t", "line 2, counting from there: line 4: has a tab"},
		{"kind: List\nitems:\n- " + with("topic:", "mapping: {}, topic:"), `key "mapping" already set`},
		{with("topic:", "schemaRegistry: {url: 'https://localhost'}, topic:"), "must be in the settings too"},
		{other + "\n---\nkind: OutboxRelay\nspec: {}\nkind: ConfigMap\n", "--- missing"},
		{"kind: Secret\n---# next\nkind: OutboxRelay\nspec:\n\ttopic: t", "line 2, counting from there: line 4: has a tab"},
		{`{"kind": "Secret"}` + "\n" + orders, "put --- between objects"},
		{"spec: {}", "pass the whole resource"},
		{other + "\n---\n" + other, `0 of them are the fleet "shop/orders"`},
	} {
		_, err := parse(c[0])
		require.ErrorContains(t, err, c[1])
	}
}
