package integration

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/compare"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// routed is a table as Debezium's users have it, which the role may only read, and a producer in
// the connector's place. The producer is another library's, with its own partitioner.
type routed struct {
	*fleet

	producer *kgo.Client
	ids      int
}

// privatePayload is what PostgreSQL prints for the payload of each row.
const privatePayload = `{"iban": "DE02 1203"}`

func newRouted(t *testing.T) *routed {
	t.Helper()
	f := newRowsFleet(t)
	f.exec(`CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255),
		type varchar(255) NOT NULL, payload jsonb); GRANT SELECT ON outboxevent TO ` + f.Role)
	f.Settings.Table, f.Settings.Topic = settings.Table{Schema: "public", Name: "outboxevent"}, ""
	f.Settings.Mapping = settings.Mapping{Preset: settings.PresetDebezium, Columns: settings.Columns{Status: new("")}}
	f.Settings.Ordering = settings.Ordering{} // Claims by shard have a default.
	f.Settings.TopicFrom.Template = f.Name + ".{aggregatetype}"
	r := &routed{fleet: f}
	r.producer = r.newProducer()
	return r
}

func (r *routed) newProducer(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(broker.Addresses()...), kgo.ProducerLinger(0))...)
	require.NoError(r.t, err)
	r.t.Cleanup(client.Close)
	return client
}

func (r *routed) route(aggregateType string, partitions int32) {
	require.NoError(r.t, broker.Admin().CreateTopic(r.t.Context(), admin.Topic{Name: r.Name + "." + aggregateType, Partitions: partitions, Replicas: 1}))
}

// insert commits a row, and returns the record that the connector makes of it with StringConverter.
func (r *routed) insert(aggregateType, key string) *kgo.Record {
	r.ids++
	id := fmt.Sprintf("00000000-0000-4000-8000-%012d", r.ids)
	_, err := r.Owner.Exec(r.t.Context(), "INSERT INTO outboxevent VALUES ($1, $2, $3, 'Placed', $4)", id, aggregateType, key, privatePayload)
	require.NoError(r.t, err)
	return &kgo.Record{Topic: r.Name + "." + aggregateType, Key: []byte(key), Value: []byte(privatePayload), Headers: []kgo.RecordHeader{
		{Key: "id", Value: []byte(id)}, {Key: "__debezium.context.taskId", Value: []byte("0")},
	}}
}

func (r *routed) change(record *kgo.Record, assignment string) {
	r.exec("UPDATE outboxevent SET " + assignment + " WHERE id = '" + string(record.Headers[0].Value) + "'")
}

func (r *routed) send(producer *kgo.Client, records ...*kgo.Record) {
	require.NoError(r.t, producer.ProduceSync(r.t.Context(), records...).FirstErr())
}

// compare returns the topics by aggregate type, and whether the command has succeeded.
func (r *routed) compare(args ...string) (topics map[string]compare.Topic, passed bool) {
	r.t.Helper()
	output, err := r.runCommand(append([]string{"compare", "-o", "json"}, args...)...)
	require.NotContains(r.t, output, "DE02")
	var report compare.Report
	require.NoError(r.t, json.NewDecoder(strings.NewReader(output)).Decode(&report), output)
	topics = map[string]compare.Topic{}
	for _, topic := range report.Topics {
		topics[strings.TrimPrefix(topic.Name, r.Name+".")] = topic
	}
	return topics, err == nil
}

// countsOf are the records that are compared, different, without a row and without an id.
func countsOf(t compare.Topic) [4]int {
	return [4]int{t.Compared, t.Different, t.WithoutRow, t.WithoutID}
}

func differencesOf(t compare.Topic) (all []string) {
	for _, d := range t.Differences {
		all = append(all, strings.Join(strings.Fields(fmt.Sprintf("%s %s %d %s", d.Part, d.Header, d.Records, d.WouldMatch)), " "))
	}
	return all
}

func TestCompareReadsOnlyCommittedRecordsAndChangesNothing(t *testing.T) {
	t.Parallel()
	r := newRouted(t)
	output, err := r.runCommand("compare")
	require.Error(t, err)
	require.Contains(t, output, "nothing was compared")

	r.route("order", partitions)
	r.route("payment", 1)
	r.route("idle", 1)
	r.insert("idle", "a")
	_, passed := r.compare()
	require.False(t, passed, "an empty topic proves nothing")

	tombstone, keyless, gone, foreign := r.insert("order", "t"), r.insert("order", ""), r.insert("order", "g"), r.insert("order", "f")
	tombstone.Value, keyless.Key, foreign.Headers[0].Value = nil, nil, []byte("no uuid\x00\xff")
	r.change(tombstone, "payload = NULL")
	r.change(keyless, "aggregateid = NULL")
	r.change(gone, "id = gen_random_uuid()")
	r.send(r.producer, tombstone, keyless, gone, foreign, &kgo.Record{Topic: gone.Topic, Key: []byte("no id")})
	for _, key := range []string{"a", "b", "c", "", `Zoë "7"`} {
		r.send(r.producer, r.insert("order", key))
	}

	wrong := func() *kgo.Record {
		record := r.insert("payment", "p")
		record.Value = []byte("wrong")
		return record
	}
	r.send(r.producer, wrong())
	transactional := r.newProducer(kgo.TransactionalID(r.Name))
	for _, commits := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		require.NoError(t, transactional.BeginTransaction())
		if commits {
			r.send(transactional, r.insert("payment", "p"))
		} else {
			r.send(transactional, wrong(), wrong(), wrong())
		}
		require.NoError(t, transactional.EndTransaction(t.Context(), commits))
	}
	require.NoError(t, transactional.BeginTransaction())
	r.send(transactional, wrong(), wrong(), wrong())

	const objects = "SELECT count(*) FROM pg_class"
	var before int
	require.NoError(t, r.Owner.QueryRow(t.Context(), objects).Scan(&before))
	topics, passed := r.compare("--for-topic", r.Name+".payment", "--limit", "2")
	require.Equal(t, [4]int{2, 0, 0, 0}, countsOf(topics["payment"]))
	require.True(t, passed)
	topics, passed = r.compare()
	require.False(t, passed)
	require.Equal(t, [4]int{3, 1, 0, 0}, countsOf(topics["payment"]))
	require.Equal(t, [4]int{7, 0, 2, 1}, countsOf(topics["order"]), topics["order"].Differences)
	require.Zero(t, countsOf(topics["idle"]))

	r.exec("DELETE FROM outboxevent WHERE aggregatetype = 'payment'")
	output, err = r.runCommand("compare")
	require.NoError(t, err, output)
	require.Equal(t, r.Name+".idle: nothing compared, because the topic has no records\n"+
		r.Name+".order: 7 compared, 0 different; 2 without a row; 1 without an id header\n"+
		"  partitioner: too few keys to be sure (keys that stay, of 8: Murmur2 8, CRC32 0, FNV1a 4)\n"+
		"the check is incomplete: 7 compared records match, but judge for yourself whether the records that were not compared (3) are another producer's, "+
		"or have the same form as those of relays, and whether the publisher sends every row, and uses no other topic\n", output)

	missing := r.insert("missing", "a").Topic
	topics, passed = r.compare()
	require.False(t, passed)
	require.Contains(t, topics["missing"].Problem, "does not exist")
	_, err = broker.Admin().TopicID(missing)
	require.Error(t, err)
	require.True(t, r.becomesTrue(fmt.Sprintf("SELECT (%s) = %d", objects, before), 0))
}

func TestCompareAcceptsTheRecordsOfRelays(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t).keepingRows()
	f.Settings.CloudEvents = &settings.CloudEvents{Source: "/shop", TypeFrom: settings.ValueSource{Value: "Placed"}}
	f.Settings.Mapping.Headers = []settings.HeaderColumn{{Name: "ce_time", Column: "occurred_at"}}
	f.exec("ALTER TABLE outbox ADD occurred_at timestamptz DEFAULT '2026-02-03 04:05:06.7+01'")
	output, err := f.publishOne()
	require.NoError(t, err, output)
	require.Contains(t, f.records(1)["k"][0].Headers, kgo.RecordHeader{Key: "ce_time", Value: []byte("2026-02-03T03:05:06.7Z")})
	output, err = f.runCommand("compare")
	require.NoError(t, err, output)
}
