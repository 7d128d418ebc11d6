package admission

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

// controllers/suite/crd_offline_test.go compares the verdicts with those of an API server.

const (
	fleet = `apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata:
  name: orders
spec:
  table: public.outbox
  topic: orders
  database:
    uriFrom: {secretKeyRef: {name: db, key: uri}}
  kafka:
    bootstrapServers: ["kafka:9092"]
`
	configMap = "apiVersion: v1\nkind: ConfigMap\ndata:\n  a: |\n    ---\n    \ttabbed\n  b: c\u00a0\n  b: twice\n"
)

func changed(oldAndNew ...string) string { return strings.NewReplacer(oldAndNew...).Replace(fleet) }

func TestFleetsAreFoundInEveryFormOfFile(t *testing.T) {
	data, err := yaml.YAMLToJSON([]byte(fleet))
	require.NoError(t, err)
	json := string(data)
	for file, fleets := range map[string]int{
		fleet: 1,
		"# a comment\n---\n" + configMap + "--- # next\n" + fleet + "---\n---\n" + fleet + "---": 2,
		strings.ReplaceAll(fleet+"---\n"+fleet, "\n", "\r\n"):                                    2,
		"---# first\n" + fleet + "---# next\n" + configMap + "---#\n" + fleet:                    2,
		json + "\n" + json: 2,
		`{"apiVersion": "v1", "kind": "List", "items": [` + json + "," + json + "]}":                   2,
		fleet + "  pod: {resources: {requests: &r {cpu: 1, memory: 1Gi}, limits: {<<: *r, cpu: 2}}}\n": 1,
		changed("topic: orders", "topic:\torders\t# a\u00a0comment"):                                   1,
	} {
		valid, err := Check(t.Context(), []byte(file))
		require.NoError(t, err, file)
		require.Len(t, valid, fleets, file)
	}
}

func TestAllProblemsAreNamedAtOnce(t *testing.T) {
	bad := changed("name: orders", "name: bad\n  namespace: shop") +
		"  topic: again\n  batchSize: many\n  retry: {maxAtempts: 3}\n  leaseDurationSeconds: 1\n  wakeUp: {mode: Notify}\n"
	valid, err := Check(t.Context(), []byte(fleet+"---\n"+bad))
	require.Equal(t, []string{"OutboxRelay orders"}, valid)
	lines := strings.Split(err.Error(), "\n")
	require.Len(t, lines, 5, err.Error())
	require.Contains(t, lines[0], `line 12, counting from there: invalid YAML: line 14: mapping key "topic" already defined at line 9`)
	require.Equal(t, "OutboxRelay shop/bad: spec.batchSize: must be of type integer", lines[1])
	require.Equal(t, "OutboxRelay shop/bad: spec.leaseDurationSeconds: should be greater than or equal to 5", lines[2])
	require.Regexp(t, "^OutboxRelay shop/bad: spec.wakeUp.*channel", lines[3])
	require.Equal(t, `OutboxRelay shop/bad: unknown field "spec.retry.maxAtempts"`, lines[4])
}

func TestSettingsAreCheckedWithTheirPreset(t *testing.T) {
	const exactlyOnce = "  delivery: ExactlyOnce\n"
	_, err := Check(t.Context(), []byte(fleet+exactlyOnce))
	require.NoError(t, err)
	_, err = Check(t.Context(), []byte(fleet+exactlyOnce+"  batchSize: 10001\n  mapping: {preset: Lab}\n  ordering: {mode: None}\n"))
	require.Regexp(t, `^OutboxRelay orders: spec.batchSize: .*\nOutboxRelay orders: spec.delivery: ExactlyOnce needs claims by shard.*$`, err)
}

func TestOwnerOfAnUnservedManifestIsToldWhatToWrite(t *testing.T) {
	_, err := Check(t.Context(), []byte(changed("v1beta1", "v1alpha1")))
	require.Regexp(t, `^OutboxRelay orders: apiVersion: write outbox.relayfleet.io/v1beta1 .*`+
		`mapping: {preset: Relayfleet}, kafka: {compression: LZ4}, destination: {protect: false}$`, err)
}

func TestMistakesAreNamedWithoutValues(t *testing.T) {
	const uri = "postgres://app:made-up-word@db/shop"
	for file, want := range map[string]string{
		configMap:             "has no OutboxRelay",
		fleet + "---\n" + uri: "the document at line 12, counting from there: write a mapping",
		fleet + "---\n" + changed("orders\nspec", "[\nspec"): "the document at line 12, counting from there: invalid YAML: line ",
		changed("name: orders", "labels: {version: 1}"):      "metadata.labels: has a number instead of a string",
		fleet + "---\n" + fleet + configMap:                  "--- missing",
		"{\n\t\"a\": \"" + uri + "\"\n\t\"b\": 1\n}":         "invalid YAML: line 2",
		"{}\n{}\n" + uri:                                              "invalid YAML",
		changed("v1beta1", "v1"):                                      "apiVersion: write outbox.relayfleet.io/v1beta1",
		changed("outbox.relayfleet.io", "relayfleet.io"):              "apiVersion: write",
		changed("OutboxRelay", "Outboxrelay"):                         "kind: write OutboxRelay",
		changed("  topic", "\ttopic"):                                 "line 7: has a tab",
		fleet + "---\n" + changed("  topic", "\u00a0 topic"):          "line 12, counting from there: line 8: has a no-break space",
		changed("public.outbox", "public.outbox\u00a0"):               "line 6: has a no-break space",
		changed("{secretKeyRef: {name: db, key: uri}}", uri):          "spec.database.uriFrom: must be of type object",
		changed("uriFrom: ", "host: "+uri+"\n    #"):                  "spec.database.host: ",
		changed("kafka:9092", uri):                                    "spec.kafka.bootstrapServers[0]: ",
		fleet + "  ordering: {mode: \"" + uri + "\"}\n":               `supported values: "None", "Key"`,
		changed("{secretKeyRef: {name: db, key: uri}}", "!!int "+uri): "invalid YAML",
	} {
		_, err := Check(t.Context(), []byte(file))
		require.ErrorContains(t, err, want, file)
		require.NotContains(t, err.Error(), "made-up-word")
	}
}

func TestTableOrderNeedsClaimsByShard(t *testing.T) {
	for file, isByShard := range map[string]bool{
		fleet: true,
		fleet + "  mapping: {preset: Debezium}\n":                        false,
		fleet + "  mapping: {preset: Debezium, columns: {status: ''}}\n": true,
		fleet + "  mapping: {columns: {key: ''}}\n":                      true,
	} {
		_, err := Check(t.Context(), []byte(file+"  ordering: {mode: Table, onFailed: Skip}\n"))
		if isByShard {
			require.NoError(t, err, file)
		} else {
			require.ErrorContains(t, err, "ordering mode Table needs claims by shard", file)
		}
	}
}

func TestMissingOrderOfClaimsInRowsIsNamedOnce(t *testing.T) {
	_, err := Check(t.Context(), []byte(fleet+"  mapping: {preset: Relayfleet}\n"))
	require.Regexp(t, `^OutboxRelay orders: spec.ordering.mode: is required with claims in rows: write Key .* or None .*$`, err)
}
