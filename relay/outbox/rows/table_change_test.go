package rows_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

var plainTable = outbox.Table{Schema: "public", Name: "outbox"}

const (
	toText   = "ALTER TABLE outbox ALTER payload TYPE text USING convert_from(payload, 'UTF8');"
	toBinary = "ALTER TABLE outbox ALTER payload TYPE bytea USING convert_to(payload, 'UTF8');"
	swap     = `ALTER TABLE outbox RENAME TO old; CREATE TABLE outbox (LIKE old INCLUDING ALL); GRANT SELECT, UPDATE ON outbox TO PUBLIC;`
)

var tableChanges = map[string]struct{ before, change string }{
	"text becomes bytea":      {toText, toBinary},
	"bytea becomes text":      {"", toText},
	"the id is widened":       {"ALTER TABLE outbox ALTER id TYPE integer", "ALTER TABLE outbox ALTER id TYPE bigint; ALTER TABLE outbox ALTER id RESTART 5000000000"},
	"last_error is shortened": {"", "ALTER TABLE outbox ALTER last_error TYPE varchar(10) USING left(last_error, 10)"},
	"the token becomes text":  {"", "ALTER TABLE outbox ALTER claim_token TYPE text"},
	"another table takes the name": {toText, swap +
		"INSERT INTO outbox OVERRIDING SYSTEM VALUE SELECT * FROM old; ALTER TABLE outbox ALTER id RESTART 1000000;" + toBinary},
	"a column is dropped and added": {toText, `ALTER TABLE outbox DROP payload; ALTER TABLE outbox ADD payload bytea;
		UPDATE outbox SET payload = convert_to(key, 'UTF8')`},
}

// Workers claim and settle on several connections while the table changes. None sees an
// error or a wrong payload, and each event is claimed once.
func TestTableChangesUnderLoad(t *testing.T) {
	for name, test := range tableChanges {
		t.Run(name, func(t *testing.T) {
			d := database.New(t)
			database.Exec(t, d.Owner, test.before)
			changeUnderLoad(t, d, withLongTimeouts(d), test.change)
		})
	}
	t.Run("behind a pooler in transaction mode", func(t *testing.T) {
		p := openPooled(t, "Relayfleet", plainTable)
		database.Exec(t, p.Owner, toText)
		changeUnderLoad(t, p.Database, p.config, toBinary)
	})
}

func changeUnderLoad(t *testing.T, d database.Database, config outbox.Config, change string) {
	t.Helper()
	const half = 300
	insert := func() {
		var values []string
		for n := range half {
			values = append(values, fmt.Sprintf("(gen_random_uuid(), 'event %d', 'event %[1]d')", n))
		}
		database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, key, payload) VALUES "+strings.Join(values, ", "))
	}
	insert()
	config.LockTimeout = patience
	store := openStore(t, d, config)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer cancel()
	var settled atomic.Int64
	for range 3 {
		workers.Go(func() {
			for settled.Load() < 2*half && ctx.Err() == nil && !t.Failed() {
				settled.Add(int64(claimAndSettle(ctx, t, store)))
			}
		})
	}
	require.Eventually(t, func() bool { return settled.Load() > half/10 }, patience, time.Millisecond)
	database.Exec(t, d.Owner, change)
	insert()
	workers.Wait()
	require.EqualValues(t, 2*half, settled.Load())
	require.Equal(t, 2*half, database.Query[int](t, d.Owner, "SELECT count(*) FROM outbox WHERE status IN ('SENT', 'FAILED') AND attempts = 1"))
}

func claimAndSettle(ctx context.Context, t *testing.T, store *rows.Store) int {
	t.Helper()
	b, claimErr := store.Claim(ctx, event.ClaimRequest{Rows: 10})
	settlements := make([]event.Settlement, len(b.Events))
	for i, e := range b.Events {
		assert.Equal(t, string(e.Key), string(e.Payload))
		settlements[i] = event.Settlement{Action: []event.Action{event.Sent, event.Fail}[i%2], Reason: "a reason of more than ten characters"}
	}
	settled, err := store.Settle(ctx, b, settlements)
	assert.NoError(t, errors.Join(claimErr, err))
	return settled.Sent + settled.Failed
}

func TestChangedTableIsCheckedBeforeTheNextClaim(t *testing.T) {
	d := table{database.New(t)}
	checkErr := errors.New("the new table cannot serve")
	store, err := rows.New(d.Open(t), rows.Config{
		Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease, Check: func(context.Context) error { return checkErr },
	})
	require.NoError(t, err)
	require.Empty(t, claim(t, store, 1).Events)
	database.Exec(t, d.Owner, swap)
	d.Insert(t, 1)
	for range 2 {
		_, err = store.Claim(t.Context(), event.ClaimRequest{Rows: 1})
		require.ErrorIs(t, err, checkErr)
	}
	checkErr = nil
	require.EqualValues(t, 1, claim(t, store, 1).Events[0].Generation)
}

// Without a token, id and generation of an event in the new table can be those of a claim in the old one.
func TestSettleDoesNotReachIntoASwappedTable(t *testing.T) {
	d := open(t, "Lab", plainTable)
	store := newStore(t, d.Database)
	d.Insert(t, 1)
	old := claim(t, store, 1)
	database.Exec(t, d.Owner, swap)
	d.Insert(t, 1)
	current := claim(t, store, 1)
	require.Equal(t, old.Events[0].Row, current.Events[0].Row)
	require.Zero(t, publish(t, store, old))
	require.Equal(t, 1, publish(t, store, current))
}
