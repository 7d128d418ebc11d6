package suite

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// Any combination of fields that may contradict each other is refused exactly when the relay would
// refuse the settings that come of it: by the API server, unless the mistake depends on a preset.
func TestAdmissionAgreesWithSettingsValidation(t *testing.T) {
	t.Parallel()
	requireAgreement(t, drawSpec)
}

// Claims by shard change the defaults on which most rules depend.
func TestAdmissionAgreesWithSettingsValidationByShard(t *testing.T) {
	t.Parallel()
	requireAgreement(t, func(t *rapid.T, spec map[string]any) {
		spec["mapping"] = object("preset", "Queue")
		if rapid.Bool().Draw(t, "empty status") {
			spec["mapping"] = object("preset", rapid.SampledFrom(settings.Presets()).Draw(t, "preset"), "columns", object("status", ""))
		}
		drawSpec(t, spec)
	})
}

func requireAgreement(t *testing.T, draw func(*rapid.T, map[string]any)) {
	t.Helper()
	f := newFixture(t)
	plain := unstructuredOf(t, f.outbox())
	var accepted, refused int
	specsPerCheck := effort.Pick(1, 5)
	rapid.Check(t, func(rt *rapid.T) {
		for range specsPerCheck {
			written := plain.DeepCopy()
			draw(rt, written.Object["spec"].(map[string]any))
			data, err := yaml.Marshal(written)
			require.NoError(rt, err)
			var relay v1beta1.OutboxRelay
			require.NoError(rt, yaml.UnmarshalStrict(data, &relay))
			rendered, unreadable := resources.RenderSettings(&relay)
			err = admit(t.Context(), rt, written)
			require.Equal(rt, unreadable == nil, err == nil, "admission: %v\nrelay: %v\n%s", err, unreadable, data)
			if err == nil {
				accepted++
				read := must(settings.Parse(rendered.Content))
				require.Equal(rt, read.TableMapping().ByShard(), relay.Spec.ByShard(), "%s", data)
				require.EqualValues(rt, read.Delivery, relay.Spec.EffectiveDelivery(), "%s", data)
				require.EqualValues(rt, read.Ordering.Mode, relay.Spec.EffectiveOrderingMode(), "%s", data)
			} else {
				refused++
			}
		}
	})
	t.Logf("%d accepted, %d refused", accepted, refused)
	require.Greater(t, min(accepted, refused), 10*specsPerCheck)
}

var caReference = object("secretKeyRef", object("name", "ca", "key", "ca.crt"))

func withHeaders(url string, headers ...any) map[string]any {
	return object("url", url, "headers", headers)
}

// choices are the fields that may contradict each other, and values of them.
var choices = []struct {
	path   string
	values []any
}{
	{"topic", []any{nil, "a.b", "..", "a b"}},
	{"topicFrom", []any{object("column", "t"), object("template", "a.{"+strings.Repeat("\u00e9", 40)+"}"), object("template", "{a}.{b}"), object("template", "x"), object("column", "t", "template", "{a}")}},
	{"leaseDurationSeconds", []any{int64(5), int64(60), int64(3600)}},
	{"maxClaimSeconds", []any{int64(29), int64(30), int64(60), int64(7200)}},
	{"maxEventsPerSecond", []any{int64(-1), int64(1), int64(10_000_000), int64(10_000_001)}},
	{"mapping.preset", []any{"Relayfleet", "Lab", "StatusCodes", "Token", "Debezium"}},
	{"mapping.columns.sequence", []any{"", "seq", "id", "generation"}},
	{"mapping.columns.partitionKey", []any{"", "born", "created_at", "lease_until"}},
	{"mapping.columns.key", []any{"", "tenant", "event_id", "last_error"}},
	{"mapping.columns.priority", []any{"", "urgency", "attempts"}},
	{"mapping.columns.id", []any{"event_id", "id", "status", "claim_token"}},
	{"mapping.columns.eventID", []any{"event_id", "id", "claim_token"}},
	{"mapping.columns.payload", []any{"body", "id", "last_error"}},
	{"mapping.columns.status", []any{"send_status", "state", "created_at"}},
	{"mapping.columns.generation", []any{"", "generation", "attempts"}},
	{"mapping.columns.claimToken", []any{"", "claim_token", "event_id"}},
	{"mapping.columns.attempts", []any{"", "attempts", "generation"}},
	{"mapping.columns.leaseUntil", []any{"lease_until", "next_attempt_at", ""}},
	{"mapping.columns.nextAttemptAt", []any{"due", "sent_at", "failed_at"}},
	{"mapping.columns.createdAt", []any{"", "next_attempt_at", "born"}},
	{"mapping.columns.sentAt", []any{"", "sent_at", "failed_at", "created_at"}},
	{"mapping.columns.failedAt", []any{"", "failed_at", "sent_at"}},
	{"mapping.columns.lastError", []any{"", "last_error", "aggregate_key", "aggregateid", "key"}},
	{"mapping.statuses.ready", []any{"READY", "0", "PENDING", "-"}},
	{"mapping.statuses.inProgress", []any{"", "INPROGRESS", "1", "-"}},
	{"mapping.statuses.sent", []any{"SENT", "2", "READY", "-"}},
	{"mapping.statuses.failed", []any{"", "FAILED", "3", "SENT"}},
	{"mapping.headers", []any{
		[]any{object("name", strings.Repeat("\u00e9", 200), "column", "status")},
		[]any{object("name", "source", "value", strings.Repeat("\u00e9", 1024))},
		[]any{object("name", "source", "value", "shop", "column", "source")},
		[]any{object("name", "source")},
	}},
	{"mapping.filter", []any{
		object("column", "listener", "values", []any{"", strings.Repeat("\u00e9", 512)}),
		object("column", "attempts", "values", []any{"0"}),
		object("column", "key", "values", []any{"a"}),
		object("column", "listener", "values", []any{"\x00"}),
		object("column", "listener"),
	}},
	{"delivery", []any{"ExactlyOnce", "AtLeastOnce", "AtMostOnce"}},
	{"ordering.mode", []any{"None", "Key", "Table"}},
	{"ordering.onFailed", []any{"Halt", "Skip"}},
	{"priority.enabled", []any{true, false}},
	{"priority.oldestPercent", []any{int64(1), int64(50)}},
	{"retention.policy", []any{"Keep", "Delete"}},
	{"retention.sentSeconds", []any{int64(60)}},
	{"retention.statuses", []any{
		[]any{"4"},
		[]any{"4", "5"},
		[]any{"SENT"},
		[]any{"FAILED"},
		[]any{"SENT", "READY"},
		[]any{"INPROGRESS"},
		[]any{"PENDING"},
		[]any{"0"},
		[]any{"3"},
		[]any{"-"},
		[]any{strings.Repeat("\u00e9", 40)},
	}},
	{"database.tls", []any{object("mode", "Require", "caFrom", caReference), object("mode", "VerifyCA", "caFrom", caReference), object("mode", "Disable")}},
	{"kafka.tls", []any{object("mode", "Require", "caFrom", caReference), object("caFrom", caReference), object("mode", "Require")}},
	{"kafka.bootstrapServers", []any{
		[]any{"a:1", "b.c:65535"},
		[]any{"[::1]:9092"},
		[]any{"::1:9092"},
		[]any{"a:09092"},
		[]any{"a:+1"},
		[]any{"a_b:1"},
		[]any{"a b:1"},
		[]any{"-a:1"},
		[]any{"a.:1"},
		[]any{"a:65536"},
		[]any{":9092"},
		[]any{"[a]:9092"},
		[]any{"[g]:9092"},
		[]any{"10.0.0.1:1"},
		[]any{"a,b:1"},
	}},
	{"kafka.clientID", []any{"orders,warpstream_az=a b", "a\n", "\u00e9", strings.Repeat("a", 255), strings.Repeat("a", 256)}},
	{"database.identity", []any{object("aws", object("region", "us-gov-west-1")), object("aws", object("region", "Frankfurt")), object()}},
	{"database.identity", []any{
		object("azure", object("tenantID", azureID, "clientID", azureID)), object("azure", object("tenantID", "contoso", "clientID", azureID)),
		object("azure", object("tenantID", azureID, "clientID", azureID, "endpoint", "http://127.0.0.1")),
		object("google", object("serviceAccount", googleAccount, "provider", googleProvider, "stsEndpoint", "https://sts.example.com:8443/")),
		object("google", object("serviceAccount", "relay@shop.iam", "provider", googleProvider)), object("google", object("serviceAccount", googleAccount, "provider", "shop")),
	}},
	{"schemaRegistry", []any{
		object("url", "http://registry:8081/a/b"), object("url", "registry:8081"), object("url", "https://u:p@registry"), object("url", "http://a,http://b"),
		object("url", "http://registry", "tls", object()), object("url", "https://registry", "subjectStrategy", "Record"),
		object("url", "https://registry", "versions", object("a", int64(0))), object("url", "https://registry", "authentication", object("username", "u")),
		object("url", "http://registry", "authentication", object("tokenFrom", caReference)), object("url", "http://[::1]:1", "authentication", object("tokenFrom", caReference)),
	}},
	{"encoding", []any{object(), object("key", "Avro"), object("value", "AvroString"), object("key", "JSON", "value", "Plain"), object("value", "JSON")}},
	{"cloudEvents", []any{
		object("source", "urn:shop:orders", "typeFrom", object("column", "type")), object("source", "a b", "typeFrom", object("value", "t")),
		object("source", "/shop", "typeFrom", object("column", "type", "header", "type")),
	}},
	{"tracing", []any{object(), object("contextColumn", "trace"), object("collector", object("url", "grpc://collector:4317"))}},
	{"tracing.collector", []any{
		withHeaders("http://collector", object("name", "X-Scope-OrgID", "value", "a b")), withHeaders("http://collector", object("name", "key", "valueFrom", caReference)),
		withHeaders("https://collector", object("name", "key", "valueFrom", caReference)), withHeaders("https://collector", object("name", "key")),
		withHeaders("https://collector", object("name", "content-Type", "value", "a")), withHeaders("https://collector", object("name", "a b", "value", "a")),
		withHeaders("https://collector", object("name", "a", "value", "a\n")), withHeaders("https://collector", object("name", "a", "value", "a"), object("name", "a", "value", "b")),
		object("url", "https://collector", "authentication", object("tokenFrom", caReference), "headers", []any{object("name", "authorization", "value", "a")}),
	}},
	{"database.pooling", []any{"Session", "Transaction"}},
	{"wakeUp", []any{object("mode", "Auto"), object("mode", "Auto", "channel", "c"), object("mode", "Poll"), object("mode", "Notify"), object("channel", "c"), object("mode", "Notify", "channel", "c")}},
}

// drawSpec changes a few fields of a valid spec: among many, one that is wrong by
// itself would hide all others.
func drawSpec(t *rapid.T, spec map[string]any) {
	chosen := rapid.SliceOfNDistinct(rapid.IntRange(0, len(choices)-1), 0, 5, rapid.ID[int]).Draw(t, "chosen")
	slices.Sort(chosen) // A parent comes before its fields.
	for _, n := range chosen {
		c := choices[n]
		value := c.values[rapid.IntRange(0, len(c.values)-1).Draw(t, c.path)]
		if value == nil {
			unstructured.RemoveNestedField(spec, strings.Split(c.path, ".")...)
			continue
		}
		require.NoError(t, unstructured.SetNestedField(spec, value, strings.Split(c.path, ".")...))
	}
	if rapid.IntRange(0, 3).Draw(t, "kafka") == 0 {
		spec["kafka"] = drawKafka(t)
	}
}

func drawKafka(t *rapid.T) map[string]any {
	kafka := object("bootstrapServers", []any{"kafka:9092"})
	if rapid.Bool().Draw(t, "tls") {
		kafka["tls"] = object()
	}
	secret := object("secretKeyRef", object("name", "s", "key", "k"))
	login := object("type", rapid.SampledFrom([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}).Draw(t, "type"))
	oauth := object("tokenEndpoint", rapid.SampledFrom(tokenEndpoints).Draw(t, "tokenEndpoint"), "clientID", "c", "clientSecretFrom", secret)
	right := rapid.IntRange(0, 2).Draw(t, "right") > 0
	for _, part := range []struct {
		name  string
		value any
		fits  bool
	}{
		{"username", "u", login["type"] != "OAUTHBEARER"},
		{"usernameFrom", secret, false},
		{"passwordFrom", secret, login["type"] != "OAUTHBEARER"},
		{"oauth", oauth, login["type"] == "OAUTHBEARER"},
	} {
		if right && part.fits || !right && rapid.Bool().Draw(t, part.name) {
			login[part.name] = part.value
		}
	}
	kafka["authentication"] = login
	return kafka
}

var tokenEndpoints = []string{
	"https://login.example.com/t", "https://login.example.com:8443/t?a=b@c", "https://[2001:db8::1]/t", "http://localhost:8080/t",
	"http://127.0.0.1/t", "http://[::1]:80/t", "https://login.example.com", "http://login.example.com/t", "https://u:p@login.example.com/t",
	"https://login.example.com/t#f", "https://login.example.com:x/t", "https:///t", "login.example.com/t", "https://a b/t", "https://a/%zz",
	"ftp://login.example.com/t", "http://localhost.example.com/t",
}
