package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestInvalidObjectsAreRefusedWithRemedy(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	create := func(t *testing.T, object *unstructured.Unstructured) error {
		t.Helper()
		return admit(t.Context(), t, object)
	}
	refuses := func(name string, valid *unstructured.Unstructured, cases []invalid, do func(*testing.T, *unstructured.Unstructured) error) {
		for _, tc := range cases {
			t.Run(name+"/"+tc.name, func(t *testing.T) {
				t.Parallel()
				object := valid.DeepCopy()
				tc.change(object.Object)
				require.ErrorContains(t, do(t, object), tc.want)
			})
		}
	}
	relay, another := unstructuredOf(t, f.outbox()), replay(t, f.namespace)
	require.NoError(t, create(t, relay))
	require.NoError(t, create(t, another))
	refuses("relay", relay, invalidRelays(t), create)
	refuses("replay", another, invalidReplays(t), create)

	another.SetName("executed")
	require.NoError(t, unstructured.SetNestedField(another.Object, true, "spec", "execute"))
	require.NoError(t, admin.Create(t.Context(), another))
	refuses("executed replay", another, invalidReplayChanges(t), func(t *testing.T, object *unstructured.Unstructured) error {
		t.Helper()
		return admin.Update(t.Context(), object, client.DryRunAll, client.FieldValidation(metav1.FieldValidationStrict))
	})
}

// lostFilter is the refusal of an update, which TestFilterIsOnlyRemovedOnPurpose shows.
const lostFilter = "without mapping.filter, relays would publish all other rows"

func TestFilterIsOnlyRemovedOnPurpose(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	spec := func(value any, path ...string) func(map[string]any) {
		return set(t, value, append([]string{"spec"}, path...)...)
	}
	tableRef := func(name string) func(map[string]any) {
		return both(spec(nil, "table"), spec(object("schema", "public", "name", name), "tableRef"))
	}
	filter := func(value string) func(map[string]any) {
		return spec(object("column", "target", "values", []any{value}), "mapping", "filter")
	}
	stored := unstructuredOf(t, f.outbox())
	both(spec("messages", "table"), filter("kafka"))(stored.Object)
	require.NoError(t, admin.Create(t.Context(), stored))
	removeFilter := func(change func(map[string]any)) error {
		changed := stored.DeepCopy()
		both(spec(nil, "mapping", "filter"), change)(changed.Object)
		return admin.Update(t.Context(), changed, client.DryRunAll)
	}
	for name, change := range map[string]func(map[string]any){
		"alone": both(), "with the mapping": spec(nil, "mapping"), "not suspended": spec(false, "suspend"),
		"with the schema": spec("public.messages", "table"), "as a reference": tableRef("messages"),
	} {
		require.ErrorContains(t, removeFilter(change), lostFilter, name)
	}
	for name, change := range map[string]func(map[string]any){
		"another filter": filter("events"), "suspended by the edit": spec(true, "suspend"),
		"another table": spec("outbox", "table"), "another schema": spec("shop.messages", "table"), "another reference": tableRef("Messages"),
	} {
		require.NoError(t, removeFilter(change), name)
	}
	spec(true, "suspend")(stored.Object)
	require.NoError(t, admin.Update(t.Context(), stored))
	require.NoError(t, removeFilter(spec(nil, "suspend")), "the fleet is suspended")
}

func TestMutableReplayFields(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	object := replay(t, f.namespace)
	require.NoError(t, admin.Create(t.Context(), object))
	for field, value := range map[string]any{"execute": true, "suspend": true, "rowsPerSecond": int64(10), "activeDeadlineSeconds": int64(60)} {
		require.NoError(t, unstructured.SetNestedField(object.Object, value, "spec", field))
		require.NoError(t, admin.Update(t.Context(), object), field)
	}
}

func TestValidObjectsAreAcceptedAndTheRelayReadsThem(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	password := object("secretKeyRef", object("name", "orders", "key", "password"))
	oauth := func(address string) map[string]any {
		return object("bootstrapServers", []any{"kafka:9092"}, "tls", object(), "authentication", object("type", "OAUTHBEARER",
			"oauth", object("tokenEndpoint", address, "clientID", "c", "clientSecretFrom", password)))
	}
	wide := strings.Repeat("\u00e9", 31) + "a"
	for name, fields := range map[string]map[string]any{
		"template without a column":  object("topic", nil, "topicFrom", object("template", "orders")),
		"template of columns":        object("topic", nil, "topicFrom", object("template", "{a}.{b}")),
		"template of a wide column":  object("topicFrom", object("template", "a.{\u00c4rger im Namen}")),
		"column with a topic":        object("topicFrom", object("column", "destination")),
		"preset with a topic":        object("topic", nil, "mapping", object("preset", "Debezium")),
		"claim as long as the lease": object("leaseDurationSeconds", int64(45), "maxClaimSeconds", int64(45)),
		"claim as long as unset":     object("maxClaimSeconds", int64(30)),
		"longest lease and claim":    object("leaseDurationSeconds", int64(3600), "maxClaimSeconds", int64(7200)),
		"longest lease alone":        object("leaseDurationSeconds", int64(3600)),
		"least memory":               object("maxBytesInFlight", int64(1<<20)),
		"most memory":                object("maxBytesInFlight", int64(1<<30)),
		"names of 63 bytes":          object("table", nil, "tableRef", object("schema", wide, "name", wide), "mapping", object("columns", object("key", wide))),
		"no such columns": object("mapping", object("preset", "Relayfleet", "columns", object("topic", "", "key", "", "headers", "", "attempts", "", "createdAt", "",
			"sentAt", "", "failedAt", "", "lastError", "", "priority", "", "claimToken", ""))),
		"no generation":                 object("mapping", object("columns", object("generation", ""))),
		"no status of its own":          object("mapping", object("statuses", object("inProgress", "", "failed", ""))),
		"claim token with preset Lab":   object("mapping", object("preset", "Lab", "columns", object("generation", "", "claimToken", "claim"))),
		"swapped statuses":              object("mapping", object("preset", "Relayfleet", "statuses", object("ready", "SENT", "sent", "READY"))),
		"order by a sequence":           object("ordering", object("mode", "Key"), "mapping", object("preset", "Token", "columns", object("sequence", "seq"))),
		"no order with a priority":      object("ordering", object("mode", "None"), "priority", object("enabled", true, "oldestPercent", int64(50))),
		"order without priority":        object("ordering", object("mode", "Key"), "priority", object("enabled", false)),
		"delete rows that are sent":     object("retention", object("policy", "Delete", "sentSeconds", int64(60))),
		"delete rows that are consumed": object("mapping", object("preset", "StatusCodes"), "retention", object("policy", "Delete", "statuses", []any{"4", "5"})),
		"delete sent codes":             object("mapping", object("preset", "StatusCodes"), "retention", object("policy", "Delete", "statuses", []any{"2"})),
		"delete a number's name":        object("mapping", object("preset", "StatusCodes"), "retention", object("policy", "Delete", "statuses", []any{"READY"})),
		"delete another FAILED":         object("mapping", object("preset", "Relayfleet", "statuses", object("failed", "DEAD")), "retention", object("policy", "Delete", "statuses", []any{"FAILED", "SENT"})),
		"notify":                        object("wakeUp", object("mode", "Notify", "channel", "c")),
		"auto through a pooler":         object("database", object("uriFrom", password, "pooling", "Transaction"), "wakeUp", object("mode", "Auto")),
		"poll through a pooler":         object("database", object("uriFrom", password, "pooling", "Transaction"), "wakeUp", object("mode", "Poll")),
		"scram without tls":             object("kafka", object("bootstrapServers", []any{"kafka:9092"}, "authentication", object("type", "SCRAM-SHA-256", "username", "u", "passwordFrom", password))),
		"token endpoint":                object("kafka", oauth("https://login.example.com:8443/realms/shop/token?a=b")),
		"token on loopback":             object("kafka", oauth("http://127.0.0.1:8080/token")),
		"token on IPv6":                 object("kafka", oauth("https://[2001:db8::1]:8443/token")),
		"certificate unchecked":         object("kafka", object("bootstrapServers", []any{"kafka:9092"}, "tls", object("mode", "Require", "clientCertificateFrom", object("secretRef", object("name", "c"))))),
		"columns read under one name": object("mapping", object("columns", object("key", "id", "eventID", "id", "sequence", "id", "partitionKey", "created_at",
			"topic", "status", "contentType", "last_error", "priority", "attempts"))),
		"a header from a claim column": object("mapping", object("headers", []any{object("name", "a", "column", "attempts")})),
		"a multi-byte header":          object("mapping", object("headers", []any{object("name", strings.Repeat("\u00e9", 249), "column", "c")})),
		"statuses of a dash":           object("mapping", object("preset", "Lab", "statuses", object("ready", "-"))),
		"onFailed alone by shard":      object("mapping", object("preset", "Queue"), "ordering", object("onFailed", "Skip")),
		"a window alone by shard":      object("mapping", object("preset", "Queue"), "retention", object("sentSeconds", int64(60))),
		"the table of Debezium":        object("topic", nil, "mapping", object("preset", "Debezium", "columns", object("status", ""))),
		"delete codes by shard":        object("mapping", object("preset", "StatusCodes", "columns", object("status", "")), "retention", object("policy", "Delete")),
		"no claim columns":             object("mapping", object("columns", object("status", "", "generation", "", "claimToken", "", "leaseUntil", ""))),
		"twenty headers":               object("mapping", object("headers", headers(20))),
		"no size in mode Auto":         object("replicas", int64(0)),
		"a size in mode Manual":        object("replicas", int64(3), "scaling", object("mode", "Manual", "minReplicas", int64(5))),
		"no size in mode Manual":       object("scaling", object("mode", "Manual")),
		"every toleration":             object("pod", object("scheduling", object("tolerations", []any{object("operator", "Exists")}))),
		"a common label of a version":  object("commonMetadata", object("labels", object("app.kubernetes.io/version", "1"))),
		"a label of a prefix":          object("pod", object("labels", object("example.com/team", ""))),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			written := unstructuredOf(t, f.outbox())
			for field, value := range fields {
				if value == nil {
					unstructured.RemoveNestedField(written.Object, "spec", field)
					continue
				}
				require.NoError(t, unstructured.SetNestedField(written.Object, value, "spec", field))
			}
			require.NoError(t, admit(t.Context(), t, written))
			data, err := yaml.Marshal(written)
			require.NoError(t, err)
			var relay v1beta1.OutboxRelay
			require.NoError(t, yaml.Unmarshal(data, &relay))
			_, err = resources.RenderSettings(&relay)
			require.NoError(t, err)
		})
	}
}

func headers(n int) []any {
	all := make([]any, n)
	for i := range all {
		all[i] = object("name", fmt.Sprint("header-", i), "column", "c")
	}
	return all
}

// object is a map of names and values in turn.
func object(fields ...any) map[string]any {
	o := map[string]any{}
	for i := 0; i < len(fields); i += 2 {
		o[fields[i].(string)] = fields[i+1]
	}
	return o
}

func unstructuredOf(t *testing.T, o *v1beta1.OutboxRelay) *unstructured.Unstructured {
	t.Helper()
	data, err := yaml.Marshal(o)
	require.NoError(t, err)
	object := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal(data, &object.Object))
	object.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind("OutboxRelay"))
	unstructured.RemoveNestedField(object.Object, "status")
	return object
}

// GitOps tools must see no drift, also after a reconcile.
func TestStoredSampleHasNoDrift(t *testing.T) {
	t.Parallel()
	for _, file := range effort.EveryNth(5, relaysKind().sampleFiles(t)) {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.startOperator()
			data, err := os.ReadFile(file)
			require.NoError(t, err)
			var written unstructured.Unstructured
			require.NoError(t, yaml.Unmarshal(data, &written))
			written.SetNamespace(f.namespace)
			object := written.DeepCopy()
			require.NoError(t, admin.Create(t.Context(), object, client.FieldValidation(metav1.FieldValidationStrict)))
			require.Eventually(t, func() bool {
				var read v1beta1.OutboxRelay
				require.NoError(t, admin.Get(context.Background(), client.ObjectKeyFromObject(&written), &read))
				return read.Status.ObservedGeneration == 1
			}, waitTimeout, waitInterval)
			require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(&written), object))
			for path, value := range versionedDefaults {
				if fields := strings.Split("spec."+path, "."); at(written.Object["spec"], path) == nil {
					require.NoError(t, unstructured.SetNestedField(written.Object, value, fields...))
				}
			}
			require.JSONEq(t, specOf(t, &written), specOf(t, object))
			require.EqualValues(t, 1, object.GetGeneration())
		})
	}
}

func specOf(t *testing.T, object *unstructured.Unstructured) string {
	t.Helper()
	data, err := json.Marshal(object.Object["spec"])
	require.NoError(t, err)
	return string(data)
}
