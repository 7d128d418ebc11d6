package outboxtest

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Interference sums up what stores have told sqlstore.Config.Interfered.
type Interference struct{ Changed, Vanished int }

// WatchInterference applies to stores that are opened later.
func (o *Outbox) WatchInterference() *Interference {
	seen := &Interference{}
	o.StoreConfig.Interfered = func(changed, vanished int) {
		seen.Changed += changed
		seen.Vanished += vanished
	}
	return seen
}

// flight is a batch with the events a1, b1 and c1, between its claim and its settle.
type flight struct {
	fixture
	r *Relay
	b event.Batch
}

func (f flight) renew() {
	_, err := f.r.store.Renew(f.t.Context(), f.b)
	require.NoError(f.t, err)
}

func runs(sql string) func(flight) { return func(f flight) { f.Exec(sql) } }

const (
	updateA1 = "UPDATE outbox SET headers = '{}' WHERE payload = 'a1';"
	deleteB1 = "DELETE FROM outbox WHERE payload = 'b1';"
)

var interferences = []struct {
	name      string
	meanwhile func(flight)
	want      Interference
}{
	{"nothing", func(flight) {}, Interference{}},
	{"an update", runs(updateA1), Interference{Changed: 1}},
	{"a delete", runs(deleteB1), Interference{Vanished: 1}},
	{"an update and a delete", runs(updateA1 + deleteB1), Interference{Changed: 1, Vanished: 1}},
	{"a delete of all rows", runs("DELETE FROM outbox"), Interference{Vanished: 3}},
	{"a TRUNCATE", runs("TRUNCATE outbox"), Interference{Vanished: 3}},
	{"a delete before a refusal", func(f flight) { f.Exec(deleteB1); f.r.Refuse["b1"] = RetryLater }, Interference{Vanished: 1}},
	{"an update before a refusal", func(f flight) { f.Exec(updateA1); f.r.Refuse["a1"] = RetryLater }, Interference{}},
	{"a renewal", flight.renew, Interference{}},
	{"an update before a renewal", func(f flight) { f.Exec(updateA1); f.renew(); f.renew() }, Interference{Changed: 1}},
	{"an update after a renewal", func(f flight) { f.renew(); f.Exec(updateA1) }, Interference{Changed: 1}},
	{"a delete before a renewal", func(f flight) { f.Exec(deleteB1); f.renew() }, Interference{Vanished: 1}},
	{"a lock", func(f flight) { f.Lock("a1")() }, Interference{}},
	{"an update that is rolled back", runs("BEGIN;" + updateA1 + "ROLLBACK"), Interference{}},
	{"VACUUM FULL", runs("VACUUM FULL outbox"), Interference{}},
	{"a rewrite by ALTER TABLE", runs("ALTER TABLE outbox ADD extra float8 DEFAULT random(); ALTER TABLE outbox DROP extra"), Interference{}},
	{"a mark as FAILED", func(f flight) { f.r.Mark("") }, Interference{}},
	{"an earlier settle", func(f flight) { f.r.Settle(f.b, Sent); f.Exec("DELETE FROM outbox") }, Interference{}},
	{"a takeover", func(f flight) { f.expireLeases(); f.relay().Await("a1 b1 c1") }, Interference{}},
}

// interference runs each of interferences on a table that deletes its published rows, and on one
// that keeps them.
func interference(t *testing.T, subject Subject, o *Outbox) {
	var cases []testCase
	for _, test := range interferences {
		for _, rows := range []string{"deleted", "kept"} {
			cases = append(cases, testCase{test.name + ", rows " + rows, func(t *testing.T, f fixture) {
				if rows == "kept" {
					f.StoreConfig.Retention = nil
				}
				seen, r := f.WatchInterference(), f.relay()
				f.Insert("a1 b1 c1")
				b := r.Claim()
				require.Equal(t, "a1 b1 c1", Names(b))
				test.meanwhile(flight{f, r, b})
				r.Publish(b)
				require.Equal(t, test.want, *seen)
				require.Empty(t, f.Where("sent_at IS NULL AND last_error IS NULL"))
			}})
		}
	}
	subject.run(t, o, cases)
}

func plainInterference(t *testing.T, subject Subject) {
	interference(t, subject, NewOutbox(t, subject.Preset))
}

func partitionedInterference(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	o.Partition()
	interference(t, subject, o)
}

// lostSettleResponse repeats a settle that has committed, although the relay does not know that.
func lostSettleResponse(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	var mustCut atomic.Bool
	proxy := testnet.NewStatementProxy(t, o.Server.Address(), func(tx testnet.Transaction) error {
		isSettle := slices.ContainsFunc(tx.Statements, func(name string) bool { return strings.HasPrefix(name, "settle_") })
		if isSettle && tx.Stage == testnet.BeforeAnswer && mustCut.Swap(false) {
			return errors.New("the response is lost")
		}
		return nil
	})
	o.WriteURI(t, proxy.URI(o.URI(o.Role)))
	config := o.Config()
	config.TLS = settings.TLS{Mode: settings.TLSDisable}
	seen, r := o.WatchInterference(), fixture{o, subject, database.Open(t, config)}.relay()
	for range 2 { // After the first failure, a store by shard settles by primary key.
		o.Insert("a1")
		b := r.Claim()
		mustCut.Store(true)
		_, err := r.store.Settle(t.Context(), b, []event.Settlement{Sent})
		require.Error(t, err)
		require.Empty(t, o.Unsent())
		o.Exec("DELETE FROM outbox") // So may retention.
		r.Publish(b)
	}
	require.Zero(t, *seen)
}
