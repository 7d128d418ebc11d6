package integration

import (
	"context"
	varint "encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Each fleet goes from an empty database to its records. On the way the broker refuses one event,
// and a relay is killed between the broker's acknowledgement and the settle. A quick run has only
// enough fleets for every value of each feature.
func TestEveryPairOfFeatures(t *testing.T) {
	t.Parallel()
	combinations := coverPairs()
	requireEveryPair(t, combinations)
	wholeTable := withTableOrder(combinations)
	for _, c := range effort.Pick(append(coverValues(combinations), wholeTable[0]), slices.Concat(combinations, wholeTable)) {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			f := &featureFleet{bareFleet: newBareFleet(t, c["setup"] != "create"), combination: c}
			f.setUp()
			f.killInBatch()
			survivor := f.startRelay()
			f.failAndReplay()
			f.requireWakeUp(survivor)
			f.requireRecords()
			f.requirePartitions()
			f.requireTable()
			f.requireSpan()
		})
	}
}

// featureFleet has the features of one combination. Its events are numbered from 1, and an event's
// number decides its key.
type featureFleet struct {
	bareFleet
	combination
	spans  <-chan *tracepb.Span
	events int
}

const (
	featureKeys = 6
	// featureRate is the rate limit, and backlogEvents take a relay with that limit some seconds.
	featureRate, backlogEvents = 40, 200
	// refusedEvent is too large for the broker until it is repaired.
	refusedEvent = backlogEvents + 10
	// tracedEvent is the only one with a sampled trace. No relay is killed while it is published.
	tracedEvent = refusedEvent + 1
)

func (f *featureFleet) inRows() bool { return f.combination["delivery"] == "inRows" }

// topicOf spreads the keys over two topics, if rows name their topic.
func (f *featureFleet) topicOf(n int) string {
	if n%2 == 0 || f.combination["topics"] == "one" {
		return f.Name
	}
	return f.Name + ".odd"
}

func (f *featureFleet) settingsLines() []string {
	c := f.combination
	lines := []string{publicOutbox, "leaseDurationSeconds: 5", "retry: {maxAttempts: 1, maxAgeSeconds: 0}", map[string]string{
		"ExactlyOnce": "delivery: ExactlyOnce", "inRows": "ordering: {mode: Key}",
	}[c["delivery"]], map[string]string{
		"window": "retention: {policy: Delete, sentSeconds: 60}", "keep": "retention: {policy: Keep}",
	}[c["retention"]], map[string]string{
		"column": "topicFrom: {column: route}", "template": `topicFrom: {template: "` + f.Name + `{route}"}`,
	}[c["topics"]], map[string]string{
		"Poll": "wakeUp: {mode: Poll}", "Notify": "wakeUp: {mode: Notify, channel: outbox}",
	}[c["wakeUp"]]}
	if f.has("wholeTable") {
		lines = append(lines, "ordering: {mode: Table}")
	}
	if f.has("rateLimit") {
		lines = append(lines, fmt.Sprint("maxEventsPerSecond: ", featureRate))
	}
	if f.has("cloudEvents") {
		lines = append(lines, "cloudEvents: {source: /shop, typeFrom: {column: type}}")
	}
	if f.has("tracing") {
		var collector string
		collector, f.spans = newCollector(f.t)
		lines = append(lines, fmt.Sprintf("tracing: {contextColumn: trace, collector: {url: %q}}", collector))
	}
	if f.has("registry") {
		fake, _ := f.useRegistry()
		for _, topic := range []string{f.Name, f.Name + ".odd"} {
			fake.SeedSchema(topic+"-value", 1, 1, sr.Schema{Schema: `{"type":"record","name":"R","fields":[{"name":"n","type":"int"},{"name":"pad","type":"string"}]}`})
			if f.has("encodedKeys") {
				fake.SeedSchema(topic+"-key", 1, 2, sr.Schema{Schema: `"string"`})
			}
		}
		lines = append(lines, fmt.Sprintf("schemaRegistry: {url: %q}", fake.URL()))
	}
	if f.has("encodedKeys") {
		lines = append(lines, "encoding: {key: "+map[bool]string{true: "Avro", false: "JSONWithSchema"}[f.has("registry")]+"}")
	}
	return lines
}

// configure adds the partitioner to the settings of Kafka, which bareFleet writes.
func (f *featureFleet) configure(lines ...string) {
	f.bareFleet.configure(lines...)
	written, err := os.ReadFile(f.config)
	require.NoError(f.t, err)
	f.write("relay.yaml", strings.Replace(string(written), "kafka: {", "kafka: {partitioner: "+f.combination["partitioner"]+", ", 1))
}

// setUp does all that precedes the first relay. With --create, that is little.
func (f *featureFleet) setUp() {
	lines, preset := f.settingsLines(), "Queue"
	if f.inRows() {
		preset = "Relayfleet"
	}
	f.configure(append(lines, "mapping: {preset: "+preset+"}")...)
	if f.has("partitions") {
		f.createPartitionedTable()
		f.configure(append(lines, "mapping: {preset: "+preset+", columns: {partitionKey: created_at}}")...)
	}
	if !f.has("ownSchema") && f.combination["setup"] != "migration" { // These commands have no flag for it.
		f.exec("REVOKE CREATE ON DATABASE " + f.Name + " FROM CURRENT_USER")
	}
	require.NoError(f.t, broker.Admin().CreateTopic(f.t.Context(), admin.Topic{Name: f.Name + ".odd", Partitions: partitions, Replicas: 1}))
	switch f.combination["setup"] {
	case "provision":
		f.run("provision --create-table --create-topic --payload json --partitions 3", "--owner-uri-file", f.ownerURIFile())
	case "migration":
		f.createTopic()
		flags := []string{"--role", f.Role, fmt.Sprint("--own-schema=", f.has("ownSchema"))}
		if f.has("partitions") {
			f.run("schema apply", append(flags, "--uri-file", f.ownerURIFile())...)
		} else {
			f.exec(f.run("schema print", flags...))
		}
	}
}

// createPartitionedTable makes only the table and its columns, which no command does for a
// partitioned table.
func (f *featureFleet) createPartitionedTable() {
	table, _, _ := strings.Cut(f.run("schema print"), `ALTER TABLE "public"."outbox" SET`)
	table = strings.Replace(table, "IDENTITY PRIMARY KEY", "IDENTITY", 1)
	f.exec(strings.Replace(table, "\n);\n", ", PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at);\n", 1) + `
		CREATE TABLE outbox_old PARTITION OF outbox FOR VALUES FROM (MINVALUE) TO (now() - interval '1 hour');
		CREATE TABLE outbox_new PARTITION OF outbox DEFAULT`)
}

func (f *featureFleet) startRelay(flags ...string) *relay {
	if f.combination["setup"] == "create" {
		flags = append(flags, "--create")
	}
	r := f.startWith(f.config, flags...)
	r.awaitRunning()
	return r
}

// insert commits the next events in one transaction. The events of a key alternate between the
// table's partitions.
func (f *featureFleet) insert(count int) {
	columns := map[string]string{
		"event_id": "gen_random_uuid()", "key": fmt.Sprint("'key' || n % ", featureKeys), "created_at": "now() - n / 7 % 2 * interval '1 day'",
		"payload": fmt.Sprintf(`format('{"n":%%s,"pad":"%%s"}', n, CASE n WHEN %d THEN repeat('x', 1200000) END)::json`, refusedEvent),
	}
	switch f.combination["topics"] {
	case "column":
		columns["route"] = "CASE n % 2 WHEN 1 THEN '" + f.Name + ".odd' END"
	case "template":
		columns["route"] = "CASE n % 2 WHEN 1 THEN '.odd' ELSE '' END"
	}
	if f.has("cloudEvents") {
		columns["type"] = "'Type' || n"
	}
	if f.has("tracing") {
		columns["trace"] = fmt.Sprintf("'00-%s-%s-0' || (n = %d)::int", traceID, spanID, tracedEvent)
	}
	var names, values []string
	for name, value := range columns {
		names, values = append(names, name), append(values, value)
	}
	f.exec(fmt.Sprintf("INSERT INTO outbox (%s) SELECT %s FROM generate_series(%d, %d) AS n",
		strings.Join(names, ", "), strings.Join(values, ", "), f.events+1, f.events+count))
	f.events += count
}

func (f *featureFleet) awaitRows(count int, where string) {
	f.t.Helper()
	if !f.becomesTrue(fmt.Sprintf("SELECT count(*) = %d FROM outbox WHERE %s", count, where), soon) {
		require.Fail(f.t, "waited too long", "%d rows where %s: %s", count, where,
			f.texts("SELECT concat_ws(' ', id, attempts, last_error) FROM outbox WHERE sent_at IS NULL ORDER BY id LIMIT 10"))
	}
}

// killInBatch kills the first relay when the broker has a batch of it, and has a backlog left for
// the next one.
func (f *featureFleet) killInBatch() {
	var isArmed, isAppended atomic.Bool
	proxy := testnet.NewKafkaProxy(f.t, broker.Addresses()[0])
	proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		response, err := forward()
		if err != nil || !isArmed.Load() {
			return response, err
		}
		isAppended.Store(true)
		<-f.t.Context().Done()
		return nil, io.EOF
	})
	r := f.startRelay("--brokers", proxy.Address())
	switch c := f.combination; {
	case c["wakeUp"] == "Notify":
		f.exec(documentedTrigger(f.t))
	case c["wakeUp"] == "Auto" && c["setup"] == "create" && f.has("partitions"): // --create adds no trigger to a table that exists.
		f.run("schema apply", "--uri-file", f.ownerURIFile())
	}
	f.insert(featureKeys)
	f.awaitRows(0, "sent_at IS NULL")
	isArmed.Store(true)
	f.insert(backlogEvents - featureKeys)
	require.Eventually(f.t, isAppended.Load, soon, often)
	r.kill()
}

// failAndReplay requires that a FAILED event blocks only the later events of its key, or all with
// ordering mode Table, and that they follow its replay.
func (f *featureFleet) failAndReplay() {
	f.insert(refusedEvent + 2*featureKeys - f.events)
	f.awaitRows(1, "failed_at IS NOT NULL")
	if f.has("wholeTable") { // Other partitions may have taken the rest of its batch, so only new events tell.
		f.insert(featureKeys)
		f.awaitRows(featureKeys, fmt.Sprint("next_attempt_at = 'infinity' AND id > ", f.events-featureKeys))
	} else {
		f.awaitRows(3, "sent_at IS NULL")
		require.Len(f.t, f.texts("SELECT DISTINCT key FROM outbox WHERE sent_at IS NULL"), 1)
	}
	f.exec(fmt.Sprintf(`UPDATE outbox SET payload = '{"n":%d,"pad":""}' WHERE failed_at IS NOT NULL`, refusedEvent))
	f.run("failed replay --execute --reason repaired --requested-by test", "--failed-before", time.Now().UTC().Format(time.RFC3339Nano))
	f.awaitRows(0, "sent_at IS NULL")
}

// requireWakeUp commits single events until a notification has woken the relay, which none may do
// if it polls.
func (f *featureFleet) requireWakeUp(r *relay) {
	if f.combination["wakeUp"] == "Poll" {
		require.Zero(f.t, r.report().Rates.Hinted)
		return
	}
	for until := time.Now().Add(soon); r.report().Rates.Hinted == 0; time.Sleep(commitGap) {
		require.True(f.t, time.Now().Before(until), "no notification has woken the relay")
		f.insert(1)
		f.awaitRows(0, "sent_at IS NULL")
	}
}

// readTopics returns all that the two topics hold, with the records of each partition in their
// order.
func (f *featureFleet) readTopics() (records []*kgo.Record) {
	topics := []string{f.Name, f.Name + ".odd"}
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.ConsumeTopics(topics...))
	require.NoError(f.t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(f.t.Context(), soon)
	defer cancel()
	var count int64
	for _, topic := range topics {
		held, err := broker.Admin().Records(topic)
		require.NoError(f.t, err)
		count += held
	}
	for len(records) < int(count) {
		fetches := client.PollFetches(ctx)
		require.NoError(f.t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}

// numberOf decodes a value, which is JSON or Avro in the registry's wire format.
func (f *featureFleet) numberOf(r *kgo.Record) int {
	if !f.has("registry") {
		var payload struct{ N int }
		require.NoError(f.t, json.Unmarshal(r.Value, &payload))
		require.Equal(f.t, fmt.Appendf(nil, `{"n":%d,"pad":""}`, payload.N), r.Value)
		return payload.N
	}
	const header = "\x00\x00\x00\x00\x01"
	require.Greater(f.t, len(r.Value), len(header))
	n, _ := varint.Varint(r.Value[len(header):])
	require.Equal(f.t, append(varint.AppendVarint([]byte(header), n), 0), r.Value)
	return int(n)
}

func (f *featureFleet) recordKey(rowKey string) string {
	switch {
	case !f.has("encodedKeys"):
		return rowKey
	case f.has("registry"):
		return "\x00\x00\x00\x00\x02\x08" + rowKey
	default:
		return `{"schema":{"type":"string","optional":true},"payload":"` + rowKey + `"}`
	}
}

func (f *featureFleet) requireRecords() {
	records, want, got := f.readTopics(), map[string][]int{}, map[string][]int{}
	for n := 1; n <= f.events; n++ {
		key := f.recordKey(fmt.Sprint("key", n%featureKeys))
		want[key] = append(want[key], n)
	}
	var times []time.Time
	byPartition := map[string][]int{}
	for _, r := range records {
		n, key := f.numberOf(r), string(r.Key)
		f.requireShape(r, n)
		if !slices.Contains(got[key], n) {
			got[key], times = append(got[key], n), append(times, r.Timestamp)
			partition := fmt.Sprint(r.Topic, "/", r.Partition)
			byPartition[partition] = append(byPartition[partition], n)
		}
	}
	if f.has("wholeTable") {
		for partition, numbers := range byPartition {
			require.IsIncreasing(f.t, numbers, "the events of %s", partition)
		}
	}
	require.Equal(f.t, want, got, "the events of each key, in the order of their first records")
	if f.combination["delivery"] == "ExactlyOnce" {
		require.Len(f.t, records, f.events)
	} else {
		require.Greater(f.t, len(records), f.events, "the kill has not struck between acknowledgement and settle")
	}
	if f.has("rateLimit") {
		slices.SortFunc(times, time.Time.Compare)
		for i, first := range times[:len(times)-3*featureRate] { // A burst is about a second's worth, and more on a busy machine.
			require.Greater(f.t, times[i+3*featureRate].Sub(first), 500*time.Millisecond, "three seconds' worth of events")
		}
	}
}

func (f *featureFleet) requireShape(r *kgo.Record, n int) {
	require.Equal(f.t, f.topicOf(n), r.Topic)
	headers := map[string]string{}
	for _, h := range r.Headers {
		headers[h.Key] = string(h.Value)
	}
	require.NotEmpty(f.t, headers["event-id"])
	require.Equal(f.t, f.has("tracing"), strings.HasPrefix(headers["traceparent"], "00-"+traceID+"-"+spanID), headers)
	if !f.has("cloudEvents") {
		require.NotContains(f.t, headers, "ce_id")
		return
	}
	e := cloudEventOf(f.t, r)
	require.Equal(f.t, []string{headers["event-id"], "/shop", fmt.Sprint("Type", n)}, []string{e.ID(), e.Source(), e.Type()})
	require.Equal(f.t, !f.has("registry"), e.DataContentType() == "application/json", e.DataContentType())
}

// requirePartitions accepts that compare fails, which it does if published rows are deleted.
func (f *featureFleet) requirePartitions() {
	output, err := f.try("compare", "--for-topic", f.Name)
	require.Contains(f.t, output, f.Name+": ", err)
	require.NotContains(f.t, fmt.Sprint(output, err), "would move")
}

// requireTable judges the published rows, the place of the own tables and the schema check.
func (f *featureFleet) requireTable() {
	if f.combination["retention"] == "default" && !f.inRows() {
		f.awaitRows(0, "true")
	} else {
		f.awaitRows(f.events, "sent_at IS NOT NULL")
	}
	own := map[bool]string{true: "relayfleet", false: "public"}[f.has("ownSchema")]
	require.Equal(f.t, []string{own}, f.texts("SELECT DISTINCT schemaname::text FROM pg_tables WHERE tablename LIKE 'relayfleet%'"))
	require.Equal(f.t, []string{"repaired"}, f.texts("SELECT reason FROM "+own+".relayfleet_replay"))
	var checked schema.Report
	require.NoError(f.t, json.Unmarshal([]byte(f.run("schema check -o json")), &checked))
	require.Empty(f.t, schema.Codes(checked.Findings, schema.Warning), checked.Findings)
	if f.combination["retention"] == "window" {
		f.exec("UPDATE outbox SET sent_at = sent_at - interval '1 hour' WHERE key = 'key0'")
		f.awaitRows(0, "key = 'key0'")
		f.awaitRows(f.events-f.events/featureKeys, "true")
	}
}

func (f *featureFleet) requireSpan() {
	if !f.has("tracing") {
		return
	}
	require.Eventually(f.t, func() bool { return len(f.spans) > 0 }, soon, often)
	span := <-f.spans
	require.Equal(f.t, []string{traceID, "send " + f.topicOf(tracedEvent)}, []string{hex.EncodeToString(span.GetTraceId()), span.GetName()})
}
