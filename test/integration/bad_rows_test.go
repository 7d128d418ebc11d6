package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// Invalid rows fail with a reason, a row with an unmapped status is ignored, and a row without a
// key is published.
func TestInvalidRowsFailAlone(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.exec("ALTER TABLE outbox DROP CONSTRAINT outbox_headers_check, DROP CONSTRAINT outbox_status_check, ALTER headers DROP NOT NULL, ALTER event_id DROP NOT NULL")
	f.exec(`INSERT INTO outbox (event_id, key, payload, headers, status) VALUES
		(gen_random_uuid(), 'a', 'array', '["x"]', 'READY'),
		(gen_random_uuid(), 'b', 'number', '1', 'READY'),
		(gen_random_uuid(), 'c', 'text', '"x"', 'READY'),
		(NULL, 'd', 'no identity', '{}', 'READY'),
		(gen_random_uuid(), 'e', 'no headers', NULL, 'READY'),
		(gen_random_uuid(), NULL, 'no key', '{"x": 1, "y": null}', 'READY'),
		(gen_random_uuid(), '', 'an empty key', 'null', 'READY'),
		(gen_random_uuid(), 'f', NULL, '{}', 'READY'),
		(gen_random_uuid(), 'g', 'no such status', '{}', 'ready')`)
	f.Settings.Retry = settings.Retry{MaxAttempts: 1, MaxAgeSeconds: new(0)}
	r := f.start()
	require.True(t, f.becomesTrue("SELECT count(*) = 8 FROM outbox WHERE status IN ('SENT', 'FAILED')", soon))
	require.EqualValues(t, 4, f.count("status = 'SENT'"))
	require.EqualValues(t, 1, f.count("status = 'ready' AND generation = 0"))
	for payload, reason := range map[string]string{
		"array": "headers is not a JSON object", "number": "headers is not a JSON object", "text": "headers is not a JSON object",
		"no identity": "the event has no identity: a consumer could not recognise a duplicate",
	} {
		require.EqualValues(t, 1, f.count("status = 'FAILED' AND payload = $1::text::bytea AND last_error = $2", payload, reason), payload)
	}
	r.await("the FAILED rows", func(c report.Report) bool { return c.Backlog != nil && c.Backlog.Failed == 4 })

	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.ConsumeTopics(f.Name), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	require.NoError(t, err)
	defer client.Close()
	keys := map[string]*string{}
	for len(keys) < 4 {
		fetches := client.PollRecords(t.Context(), 4)
		require.NoError(t, fetches.Err())
		for _, record := range fetches.Records() {
			key := (*string)(nil)
			if record.Key != nil {
				key = new(string(record.Key))
			}
			keys[string(record.Value)] = key
		}
	}
	require.Equal(t, map[string]*string{"no key": nil, "an empty key": new(""), "no headers": new("e"), "": new("f")}, keys)
}

func TestRejectedRecordFailsAlone(t *testing.T) {
	runParallelWith(t, inRowsOrBoth, testRejectedRecordFailsAlone)
}

func testRejectedRecordFailsAlone(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
	require.NoError(t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": "20000"}))
	f.produce(300)
	large := load.NewEvent("order-large", 100_000)
	require.NoError(t, load.NewProducer(f.Tables, load.Plan{}).Commit(t.Context(), large))
	f.produce(300)
	f.consume()
	r := f.start()
	v := f.awaitVerdict(1)
	require.NoError(t, v.Err())
	require.EqualValues(t, 1, v.Failed)
	require.EqualValues(t, 600, f.count("status = 'SENT'"))
	var reason string
	require.NoError(t, f.Owner.QueryRow(t.Context(),
		"SELECT last_error FROM "+f.Tables.WithStatus()+" AS o WHERE status = 'FAILED' AND event_id = $1 AND failed_at IS NOT NULL", large.ID.String()).Scan(&reason))
	require.Regexp(t, `^the record is larger than the topic allows \(it has \d{6} bytes uncompressed, the limit is 20000, and kafka.compression is \w+\)$`, reason)
	require.EqualValues(t, 1, r.report().Rates.Failed)
}
