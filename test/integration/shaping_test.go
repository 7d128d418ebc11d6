package integration

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/binding/spec"
	cloudevent "github.com/cloudevents/sdk-go/v2/event"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// allModes make a fleet with claims in rows, by shard, or with delivery exactly once.
var allModes = map[string]func(*testing.T) *fleet{
	"rows": newRowsFleet, "shards": newFleet,
	"exactly once": func(t *testing.T) *fleet { t.Helper(); return newOnceFleet(t).fleet },
}

// inEachMode runs a test on fleets that keep the order of a key, and their rows.
func inEachMode(t *testing.T, modes map[string]func(*testing.T) *fleet, test func(*testing.T, *fleet)) {
	t.Helper()
	for name, create := range modes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := create(t).keepingRows()
			f.Settings.Ordering.Mode = settings.OrderKey
			f.exec("ALTER TABLE outbox ALTER event_id SET DEFAULT gen_random_uuid(); GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO " + f.Role)
			test(t, f)
		})
	}
}

// useRegistry returns a fake registry, and the proxy through which the relays reach it.
func (f *fleet) useRegistry() (*srfake.Registry, *testnet.Proxy) {
	fake := srfake.New()
	f.t.Cleanup(fake.Close)
	proxy := testnet.NewProxy(f.t, strings.TrimPrefix(fake.URL(), "http://"))
	f.Settings.SchemaRegistry = &settings.SchemaRegistry{URL: "http://" + proxy.Address()}
	return fake, proxy
}

// records waits for that many records of the fleet's topic, and returns them by key.
func (f *fleet) records(count int) map[string][]*kgo.Record {
	f.t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.ConsumeTopics(f.Name))
	require.NoError(f.t, err)
	defer client.Close()
	defer time.AfterFunc(soon, client.Close).Stop()
	byKey := map[string][]*kgo.Record{}
	for count > 0 {
		fetches := client.PollFetches(f.t.Context())
		require.NoError(f.t, fetches.Err())
		for _, r := range fetches.Records() {
			byKey[string(r.Key)], count = append(byKey[string(r.Key)], r), count-1
		}
	}
	require.Zero(f.t, count, "further records")
	return byKey
}

func (f *fleet) awaitCount(count int64, where string) {
	f.t.Helper()
	require.Eventually(f.t, func() bool { return f.count(where) == count }, soon, often, where)
}

func (r *relay) awaitRegistry(code problem.Code) {
	r.f.t.Helper()
	r.await("registry "+string(code), func(c report.Report) bool { return c.SchemaRegistry != nil && c.SchemaRegistry.Code == code })
}

func valuesOf(records []*kgo.Record) (values []string) {
	for _, r := range records {
		values = append(values, hex.EncodeToString(r.Value))
	}
	return values
}

func TestBinaryAvroWaitsForItsPinWhileOtherSubjectsGoOn(t *testing.T) {
	t.Parallel()
	inEachMode(t, allModes, func(t *testing.T, f *fleet) {
		t.Helper()
		fake, _ := f.useRegistry()
		config := f.Settings.SchemaRegistry
		config.SubjectStrategy, config.RecordNameFrom = settings.SubjectByRecord, &settings.ValueSource{Column: "key"}
		config.AvroInput, config.Versions = settings.AvroFromBinary, map[string]int{"pinned": 1}
		fake.SeedSchema("pinned", 1, 1, sr.Schema{Schema: `"string"`})
		fake.SeedSchema("shop.Refund", 1, 2, sr.Schema{Schema: `"int"`})
		f.exec("ALTER TABLE outbox ALTER payload TYPE bytea USING NULL")
		r := f.start()
		f.exec(`INSERT INTO outbox (key, payload) VALUES ('shop.Refund', '\x02')`)
		f.awaitCount(0, "sent_at IS NULL")

		// A payload of the second version makes the relay read the subject at once.
		fake.SeedSchema("shop.Refund", 2, 3, sr.Schema{Schema: `"bytes"`})
		f.exec(`INSERT INTO outbox (key, payload) VALUES ('shop.Refund', '\x0261')`)
		r.awaitRegistry(problem.SubjectUnavailable)
		require.Equal(t, "shop.Refund", problem.UnpinnedSubject(r.report().SchemaRegistry.Details))
		r.awaitLog("add {shop.Refund: N} to schemaRegistry.versions")
		f.exec(`INSERT INTO outbox (key, payload) VALUES ('pinned', '\x0262')`)
		f.awaitCount(2, "sent_at IS NOT NULL")
		f.awaitCount(1, "sent_at IS NULL AND coalesce(attempts, 0) = 0 AND last_error LIKE '%several versions%'")

		require.NoError(t, r.Signal(syscall.SIGTERM))
		require.Zero(t, r.awaitExit())
		config.Versions["shop.Refund"] = 2
		f.start().awaitRegistry(problem.OK)
		require.Equal(t, []string{"000000000202", "00000000030261"}, valuesOf(f.records(3)["shop.Refund"]))
	})
}

func TestRegistryOutageUsesNoAttemptAndAMisfitFailsAlone(t *testing.T) {
	t.Parallel()
	inEachMode(t, sampleOf(allModes, "exactly once"), func(t *testing.T, f *fleet) {
		t.Helper()
		fake, proxy := f.useRegistry()
		f.Settings.Retry = settings.Retry{MaxAttempts: 1, MaxAgeSeconds: new(0)} // One counted attempt would fail an event.
		r := f.start()
		r.awaitRegistry(problem.SubjectMissing)
		f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '{"n": 1}'), ('bad', '{"n": 77.5}'), ('bad', '{"n": 2}'), ('b', '{"n": 3}')`)
		require.False(t, r.isReady(), "a rollout with a wrong subject must stop")
		fake.SeedSchema(f.Name+"-value", 1, 1, sr.Schema{Schema: `{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}`})
		f.awaitCount(2, "status = 'SENT'")
		f.awaitCount(1, `status = 'FAILED' AND last_error LIKE '%field "n" has a fraction%' AND last_error NOT LIKE '%77.5%'`)

		proxy.SetDown(true)
		fake.SeedSchema(f.Name+"-value", 2, 2, sr.Schema{Schema: `{"type":"record","name":"R","fields":[{"name":"n","type":"int"},{"name":"m","type":"int","default":0}]}`})
		f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '{"n": 4, "m": 5}'), ('a', '{"n": 6}'), ('b', '{"n": 7}')`)
		r.awaitRegistry(problem.Unreachable)
		f.awaitCount(3, "status = 'SENT'")
		f.awaitCount(1, "last_error LIKE 'the event''s schema cannot be read now%' AND status <> 'FAILED'")
		require.Equal(t, report.Running, r.report().State)

		proxy.SetDown(false)
		r.awaitRegistry(problem.OK)
		f.awaitCount(5, "status = 'SENT'")
		records := f.records(5)
		require.Equal(t, []string{"000000000102", "0000000002080a", "00000000020c00"}, valuesOf(records["a"]))
		require.Equal(t, []string{"000000000106", "00000000010e"}, valuesOf(records["b"]))
		require.NotContains(t, r.log(), "77.5")
	})
}

// cloudEventOf lets the SDK take a record's attributes, as its Kafka binding does.
func cloudEventOf(t *testing.T, r *kgo.Record) cloudevent.Event {
	t.Helper()
	headers := map[string]string{}
	for _, h := range r.Headers {
		require.NotContains(t, headers, h.Key)
		headers[h.Key] = string(h.Value)
	}
	version := spec.WithPrefix("ce_").Version(headers["ce_specversion"])
	require.NotNil(t, version)
	e := cloudevent.Event{Context: version.NewContext(), DataEncoded: r.Value}
	for name, value := range headers {
		require.NoError(t, version.SetAttribute(e.Context, name, value))
	}
	e.SetDataContentType(headers["content-type"])
	require.NoError(t, e.Validate())
	return e
}

func newCollector(t *testing.T) (url string, spans <-chan *tracepb.Span) {
	t.Helper()
	received := make(chan *tracepb.Span, 100)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var request collectorpb.ExportTraceServiceRequest
		body, _ := io.ReadAll(r.Body)
		if assert.NoError(t, proto.Unmarshal(body, &request)) && assert.Equal(t, "/v1/traces", r.URL.Path) {
			for _, span := range request.GetResourceSpans()[0].GetScopeSpans()[0].GetSpans() {
				received <- span
			}
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, received
}

const traceID, spanID = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"

func TestCloudEventsAndSpans(t *testing.T) {
	t.Parallel()
	inEachMode(t, sampleOf(allModes, "shards"), func(t *testing.T, f *fleet) {
		t.Helper()
		const parent = "00-" + traceID + "-" + spanID
		collector, spans := newCollector(t)
		f.Settings.CloudEvents = &settings.CloudEvents{Source: "/shop/orders", TypeFrom: settings.ValueSource{Column: "type"}}
		f.Settings.Tracing = &settings.Tracing{ContextColumn: "tracingspancontext", Collector: &settings.Collector{URL: collector}}
		f.exec(`ALTER TABLE outbox ADD type text, ADD tracingspancontext varchar(256), ALTER payload TYPE json USING NULL;
			INSERT INTO outbox (key, type, payload, tracingspancontext, created_at) VALUES
			('sampled', 'OrderPlaced', '{"n": 1}', E'#Sun Dec 27 10:00:00 UTC 2026\ntraceparent=` + parent + `-01\n', now() - interval '1 minute'),
			('unsampled', 'OrderPaid', '{}', '` + parent + `-00', now()), ('untraced', 'OrderPaid', '{}', NULL, now())`)
		var id string
		var createdAt time.Time
		require.NoError(t, f.Owner.QueryRow(t.Context(), "SELECT event_id::text, created_at FROM outbox WHERE key = 'sampled'").Scan(&id, &createdAt))
		r := f.start()
		record := f.records(3)["sampled"][0]

		e, data := cloudEventOf(t, record), map[string]int{}
		require.Equal(t, []string{id, "/shop/orders", "OrderPlaced", "application/json"}, []string{e.ID(), e.Source(), e.Type(), e.DataContentType()})
		require.True(t, createdAt.Equal(e.Time()))
		require.NoError(t, e.DataAs(&data))
		require.Equal(t, map[string]int{"n": 1}, data)
		require.Contains(t, record.Headers, kgo.RecordHeader{Key: "traceparent", Value: []byte(parent + "-01")})

		require.Eventually(t, func() bool { return len(spans) > 0 }, soon, often)
		require.NoError(t, r.Signal(syscall.SIGTERM))
		require.Zero(t, r.awaitExit())
		require.Len(t, spans, 1)
		span := <-spans
		require.Equal(t, []string{traceID, spanID, "send " + f.Name}, []string{hex.EncodeToString(span.GetTraceId()), hex.EncodeToString(span.GetParentSpanId()), span.GetName()})
		require.EqualValues(t, createdAt.UnixNano(), span.GetStartTimeUnixNano())
		require.WithinRange(t, time.Unix(0, int64(span.GetEndTimeUnixNano())), record.Timestamp, time.Now())
		require.Contains(t, span.String(), id)
	})
}

// leaveEntryWithRegistry kills a relay whose batch the broker has, and returns the subject of that
// batch.
func leaveEntryWithRegistry(t *testing.T) (f *onceFleet, fake *srfake.Registry, subject string) {
	t.Helper()
	f = newOnceFleet(t)
	fake, _ = f.useRegistry()
	f.Settings.SchemaRegistry.SubjectStrategy, f.Settings.SchemaRegistry.RecordNameFrom = settings.SubjectByRecord, &settings.ValueSource{Column: "key"}
	for _, key := range []string{"a", "b"} {
		fake.SeedSchema(key, 1, 1, sr.Schema{Schema: `"string"`})
	}
	f.exec("ALTER TABLE outbox ALTER payload TYPE text USING NULL")
	appended := make(chan struct{}, 10)
	r := f.startProducingVia(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		_, _ = forward()
		appended <- struct{}{}
		<-t.Context().Done()
		return nil, io.EOF
	})
	r.awaitShards(settings.Shards)
	f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '"1"'), ('a', '"2"')`)
	require.Eventually(t, func() bool { return len(appended) > 0 }, soon, often)
	r.kill()
	return f, fake, "a"
}

func TestExactlyOnceRepeatsWithAnEarlierSchemaVersion(t *testing.T) {
	t.Parallel()
	f, fake, subject := leaveEntryWithRegistry(t)
	fake.SeedSchema(subject, 2, 2, sr.Schema{Schema: `"int"`})
	f.serveMetrics()
	r := f.start()
	f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '3')`)
	f.awaitDrained()
	f.awaitMetrics("relayfleet_earlier_schema_version_events_total 2")
	require.Equal(t, []string{"00000000010231", "00000000010232", "000000000206"}, valuesOf(f.records(3)["a"]))
	f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '"4"')`) // Only a repeat gets past a wrong value.
	f.awaitCount(1, "status = 'FAILED'")
	output, _ := r.Output()
	require.Equal(t, 1, strings.Count(output, "and use an earlier one"), output)
	_, inDoubt := f.loggedInDoubt()
	require.Zero(t, inDoubt)
}
