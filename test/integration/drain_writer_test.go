package integration

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// presetTable has the SQL by which a test uses the table of a preset. {key} stands for an
// expression over n.
type presetTable struct{ insert, key, unpublished string }

var presetTables = map[string]presetTable{
	"Queue":       {"(key, payload) SELECT {key}, '{}'", "key", "true"},
	"Relayfleet":  {"(event_id, key, payload) SELECT gen_random_uuid(), {key}, '{}'", "key", "status <> 'SENT'"},
	"Lab":         {"(event_id, aggregate_key, payload) SELECT gen_random_uuid(), {key}, '{}'", "aggregate_key", "status <> 'SENT'"},
	"StatusCodes": {"(event_id, aggregate_key, payload) SELECT gen_random_uuid(), {key}, '{}'", "aggregate_key", "send_status <> 2"},
	"Token":       {"(event_id, next_attempt_at, aggregate_key, payload) SELECT gen_random_uuid(), now(), {key}, '{}'", "aggregate_key", "status <> 'SENT'"},
	"Debezium":    {"(id, aggregatetype, aggregateid, type, payload) SELECT gen_random_uuid(), '{topic}', {key}, 'b', '{}'", "aggregateid", "status <> 'SENT'"},
}

// limitedOutbox is a prepared table whose relays have a rate limit, which lets a slow writer be
// faster than they are.
type limitedOutbox struct {
	*laptop
	presetTable
	config string
}

func newLimitedOutbox(t *testing.T, preset, ordering, perSecond string) *limitedOutbox {
	t.Helper()
	t.Parallel()
	o := &limitedOutbox{laptop: newLaptop(t), presetTable: presetTables[preset], config: filepath.Join(t.TempDir(), "relay.yaml")}
	if preset == "Debezium" { // Its rows name their topic.
		o.insert = strings.ReplaceAll(o.insert, "{topic}", o.topic)
		require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: "outbox.event." + o.topic, Partitions: 1, Replicas: 1}))
	}
	require.NoError(t, os.WriteFile(o.config, []byte(`{version: 2, destination: {protect: false}, table: {schema: public, name: outbox}, mapping: {preset: `+preset+`},
  ordering: {mode: `+ordering+`}, maxEventsPerSecond: `+perSecond+`}`), 0o600))
	o.run("--create", "--drain").requireExit(0)
	return o
}

func (o *limitedOutbox) run(flags ...string) *program {
	return o.relay(append([]string{"--config", o.config}, flags...)...)
}

func (o *limitedOutbox) insertSQL(key, count string) string {
	return "INSERT INTO outbox " + strings.ReplaceAll(o.insert, "{key}", key) + " FROM generate_series(1, " + count + ") AS n"
}

func (o *limitedOutbox) unpublishedOf(keys string) string {
	return o.value("SELECT count(*) FROM outbox WHERE " + o.unpublished + " AND " + o.key + " LIKE '" + keys + "'")
}

// keepWriting commits 1,000 events a second until the test ends.
func (o *limitedOutbox) keepWriting(key string) {
	var writer sync.WaitGroup
	o.t.Cleanup(writer.Wait)
	writer.Go(func() {
		for ctx := o.t.Context(); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			_, err := o.owner.Exec(context.WithoutCancel(ctx), o.insertSQL(key, "100"))
			assert.NoError(o.t, err)
		}
	})
}

// drainBesideWriter starts the writer once the drain runs, and then commits a transaction that was
// open at its start.
func (o *limitedOutbox) drainBesideWriter(key string) *program {
	late, err := o.owner.Begin(o.t.Context())
	require.NoError(o.t, err)
	defer func() { require.NoError(o.t, late.Commit(o.t.Context())) }()
	_, err = late.Exec(o.t.Context(), o.insertSQL("'late'", "1"))
	require.NoError(o.t, err)
	o.exec(o.insertSQL("'old' || n", "400"))
	drain := o.run("--drain")
	drain.awaitLog("relay ready")
	o.keepWriting(key)
	return drain
}
