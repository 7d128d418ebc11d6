package integration

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// polled is the table of a poller that sends no id header. The role may only read it, and it has
// none of the relays' columns. Rows count as published from the start.
type polled struct{ *routed }

const markedByFlag = "sent_at boolean DEFAULT true"

func newPolled(t *testing.T, mark string) polled {
	t.Helper()
	p := polled{newRouted(t)}
	p.exec("ALTER TABLE outboxevent ADD n int, ADD " + mark)
	p.route("order", partitions)
	return p
}

func (p polled) write(first, last int) {
	p.exec(fmt.Sprintf(`INSERT INTO outboxevent SELECT gen_random_uuid(), 'order', 'k' || n, 'Placed',
		jsonb_build_object('n', n, 'iban', 'DE02', 'total', 19.90), n FROM generate_series(%d, %d) AS n`, first, last))
}

// poll sends the rows that meet a condition. The value is SQL too.
func (p polled) poll(value, condition string) {
	rows, _ := p.Owner.Query(p.t.Context(), "SELECT aggregatetype, aggregateid, "+value+"::text FROM outboxevent WHERE "+condition+" ORDER BY n")
	var route, key, text string
	var records []*kgo.Record
	_, err := pgx.ForEachRow(rows, []any{&route, &key, &text}, func() error {
		records = append(records, &kgo.Record{Topic: p.Name + "." + route, Key: []byte(key), Value: []byte(text)})
		return nil
	})
	require.NoError(p.t, err)
	p.send(p.producer, records...)
}

func (p polled) requireFails(texts ...string) {
	p.t.Helper()
	output, err := p.runCommand("compare")
	require.Error(p.t, err, output)
	require.NotContains(p.t, output, "DE02")
	for _, text := range texts {
		require.Contains(p.t, output, text)
	}
}

func TestCompareByContentConfirmsOnlyTheRightMapping(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	p.write(1, 30)
	p.exec("UPDATE outboxevent SET payload = jsonb_build_object('twins', (n + 1) / 2) WHERE n <= 4")
	const wrapped = "json_build_object('type', type, 'data', payload)"
	p.poll(wrapped, "true")
	p.poll(wrapped, "n = 30")
	p.exec("DELETE FROM outboxevent WHERE n = 1")
	p.requireFails("members only in the topic: data, type; only from relays: iban, n, total", "relays would add the headers id\n")

	p.exec(`ALTER TABLE outboxevent ADD value jsonb GENERATED ALWAYS AS (jsonb_set('{"type": "Placed"}', '{data}', payload)) STORED`)
	p.Settings.Mapping.Columns.Key = new("type")
	p.requireFails("key differs", "partitioner: unknown")

	edited := exec.CommandContext(t.Context(), p.Binary, "compare", "--config", filepath.Join(p.Dir, "settings.yaml"), "--manifest", "-")
	edited.Stdin = strings.NewReader("\ufeffkind: Secret\r\n---\r\napiVersion: outbox.relayfleet.io/v1beta1\r\nkind: OutboxRelay\r\n" +
		"spec:\r\n  table: outboxevent\r\n  topic: " + p.Name + ".order\r\n" +
		"  mapping: {columns: {eventID: id, sequence: seq, topic: '', headers: '', key: aggregateid, payload: value}}\r\n")
	output, err := edited.CombinedOutput()
	require.NoError(t, err, string(output))
	require.Contains(t, string(output), "28 compared, 0 different; 28 matched by content; 3 without a single matching row\n  partitioner: Murmur2 fits")

	p.exec("DELETE FROM outboxevent")
	p.write(31, 31)
	p.Settings.Mapping.Columns.Key = new("")
	p.requireFails("judge for yourself", "key k30; headers (none); value with the members data, type\n",
		"key (null); headers id; value with the members iban, n, total\n", "partitioner: unknown", "relays would send none")
}

func TestCompareSaysWhatItCouldNotCheck(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	passes := func() string {
		output, err := p.runCommand("compare")
		require.NoError(t, err, output)
		return output
	}
	p.write(1, 5)
	p.poll("payload", "true")
	p.poll("payload", "n = 1")
	complete := passes()
	require.NotRegexp(t, "yourself|could not|overtake", complete, "a repeated record is compared too")
	require.True(t, strings.HasSuffix(complete, "\nno difference in 6 compared records\n"), complete)

	p.poll("json_build_object('audit', payload)", "n > 2")
	require.Regexp(t, `(?s)judge for yourself.*with the members audit\n.*incomplete: 6 compared records match, .* not compared \(3\)`, passes())

	p.write(6, 6)
	p.exec("UPDATE outboxevent SET payload = '{}' WHERE n = 6")
	p.poll("'deleted'", "n = 6")
	require.Regexp(t, `(?s)key k6; headers \(none\); value \(7 bytes\).*incomplete: .* not compared \(4\)`, passes())

	p.exec("ALTER TABLE outboxevent DROP sent_at")
	require.Contains(t, passes(), "whether the publisher sends every row, and uses no other topic")

	p.Settings.Mapping.Columns, p.Settings.Ordering.Mode = settings.Columns{}, settings.OrderNone
	require.Contains(t, passes(), "the events of a key could overtake each other")
}

func TestCompareSeeksNoMissingRowsBehindAnOpenTransaction(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	p.write(1, 30)
	p.poll("payload", "n % 2 = 0")
	other := p.newProducer(kgo.TransactionalID(p.Name))
	require.NoError(t, other.BeginTransaction())
	for n := range 30 {
		p.send(other, &kgo.Record{Topic: p.Name + ".order", Key: fmt.Append(nil, "k", n+1), Value: []byte("other")})
	}
	p.poll("payload", "n % 2 = 1")
	output, err := p.runCommand("compare")
	require.NoError(t, err, output)
	require.Contains(t, output, "the check is incomplete")
	require.NotContains(t, output, "no difference")
	output, _ = p.runCommand("compare", "-o", "json")
	require.Contains(t, output, `"complete": false`)
}

func TestCompareCannotSearchForRowsWithAnEmptyPayload(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	p.write(1, 9)
	p.exec("UPDATE outboxevent SET payload = '{}' WHERE n % 3 = 0")
	p.poll("payload", "n % 3 > 0")
	output, err := p.runCommand("compare")
	require.NoError(t, err, output)
	require.Contains(t, output, "the check is incomplete: 6 compared records match")
}

func TestCompareFailsForATopicOfWhichNothingWasCompared(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	p.route("payment", 1)
	p.write(1, 6)
	p.exec("UPDATE outboxevent SET aggregatetype = 'payment', sent_at = false WHERE n = 6")
	p.poll("payload", "n < 6")
	p.poll("'another value'", "n = 6")
	p.requireFails(`no record of topic "` + p.Name + `.payment" was compared`)

	p.exec("DELETE FROM outboxevent")
	p.requireFails("existing-tables-recipes.md#a-publisher-that-deletes-its-rows")
}

func TestCompareWarnsOfWhatBecomesOfRecordsWithoutAKey(t *testing.T) {
	t.Parallel()
	p := newPolled(t, markedByFlag)
	p.route("payment", 1)
	p.write(1, 2)
	p.exec("UPDATE outboxevent SET aggregatetype = 'payment' WHERE n = 2")
	p.send(p.producer, &kgo.Record{Topic: p.Name + ".order", Value: []byte("1")}, &kgo.Record{Topic: p.Name + ".payment", Value: []byte("2")})
	for mode, warning := range map[settings.OrderingMode]string{
		settings.OrderKey:   `.payment" has one partition, whose records without a key stay in order only with ordering.mode Table`,
		settings.OrderTable: `will all go to one partition of topic "` + p.Name + `.order"`,
	} {
		p.Settings.Ordering.Mode = mode
		output, _ := p.runCommand("compare")
		require.Contains(t, output, warning)
		require.Equal(t, 1, strings.Count(output, "without a key"), output)
	}
}

func TestCompareFindsPublishedRowsThatTheTopicLacks(t *testing.T) {
	t.Parallel()
	for mark, waiting := range map[string]string{
		markedByFlag: "sent_at = false",
		"sent_at timestamp DEFAULT now() + interval '9 hours'": "sent_at = NULL",
		"status text DEFAULT 'SENT'":                           "status = 'READY'",
	} {
		t.Run(waiting, func(t *testing.T) {
			t.Parallel()
			p := newPolled(t, mark)
			if strings.HasPrefix(mark, "status") {
				p.Settings.Mapping.Columns, p.Settings.Ordering.Mode = settings.Columns{}, settings.OrderNone
			}
			p.write(1, 5) // These are older than the topic.
			p.write(6, 30)
			p.exec("UPDATE outboxevent SET " + waiting + " WHERE n = 30")
			p.poll("payload", "n > 5 AND n % 10 <> 0")
			p.requireFails("topic differs in 2: published rows have no record", "lacks 2 of the published rows")
			topics, passed := p.compare("--for-topic", p.Name+".order")
			require.True(t, passed, topics)

			compacted := admin.Topic{Name: p.Name + ".state", Partitions: 1, Replicas: 1, Config: map[string]string{"cleanup.policy": "compact"}}
			require.NoError(t, broker.Admin().CreateTopic(t.Context(), compacted))
			p.exec("UPDATE outboxevent SET aggregatetype = 'state' WHERE n % 10 = 0")
			topics, passed = p.compare()
			require.True(t, passed, topics)
			require.True(t, topics["state"].MayBeCompacted)
		})
	}
}

func TestCompareBesideARunningPublisher(t *testing.T) {
	t.Parallel()
	p := newPolled(t, "sent_at timestamptz")
	publish := func(batch int) {
		p.write(10*batch, 10*batch+9)
		p.poll("payload", "sent_at IS NULL")
		p.exec("UPDATE outboxevent SET sent_at = now() WHERE sent_at IS NULL")
	}
	publish(0)
	var output string
	done := make(chan error, 1)
	go func() {
		var err error
		output, err = p.runCommand("compare", "--limit", "20")
		done <- err
	}()
	for batch := 1; len(done) == 0; batch++ {
		publish(batch)
	}
	err := <-done
	require.NoError(t, err, output)
}
