// Package outboxtest tests the guarantees that every store must keep, however it claims. Its table
// and relay also serve the tests of a single store.
package outboxtest

import (
	"testing"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// Subject is a kind of store.
type Subject struct {
	Preset settings.Preset
	// Open opens a store until the test ends.
	Open func(t *testing.T, db *postgres.DB, config sqlstore.Config) Store
	// ExpireLeases does what the database does when the leases of all relays end.
	ExpireLeases func(t *testing.T, o *Outbox)
}

// fixture shares one table and pool between cases: creating them costs more than most cases.
type fixture struct {
	*Outbox
	subject Subject
	db      *postgres.DB
}

func (f fixture) relay() *Relay { return NewRelay(f.t, f.subject.Open(f.t, f.db, f.StoreConfig)) }

func (f fixture) expireLeases() { f.subject.ExpireLeases(f.t, f.Outbox) }

type testCase struct {
	name string
	run  func(*testing.T, fixture)
}

// Run runs the suite. Its parts run in parallel: each has its own databases.
func Run(t *testing.T, subject Subject) {
	for name, part := range map[string]func(*testing.T, Subject){
		"plain table": plainTable, "partitioned table": partitionedTable, "mappings": runMappings,
		"failover": failover, "replay wakes relays": replayWakesRelays,
		"bad rows": badRows, "slow row": slowRow, "overload": overload, "survivors": survivals,
		"hidden rows": hiddenRows, "unreadable ids": unreadableIDs, "refusing rows": refusingRows, "long list": longList,
		"interference": plainInterference, "interference in partitions": partitionedInterference, "lost settle response": lostSettleResponse,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			part(t, subject)
		})
	}
}

func plainTable(t *testing.T, subject Subject) {
	subject.run(t, NewOutbox(t, subject.Preset), audits, outcomes, tableChanges, retention, faults)
}

func partitionedTable(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	o.Partition()
	subject.run(t, o, effort.Pick(nil, audits), outcomes, tableChanges, retention, effort.Pick(nil, faults))
}

func (s Subject) run(t *testing.T, shared *Outbox, groups ...[]testCase) {
	db := shared.Open(t)
	for _, group := range groups {
		for _, test := range group {
			t.Run(test.name, func(t *testing.T) {
				o := shared.For(t)
				Eventually(t, "the previous relays end", func() bool { return o.LockHolders(t) == 0 })
				o.Exec("DELETE FROM outbox; SELECT setval('outbox_id_seq', 1, false)")
				test.run(t, fixture{o, s, db})
			})
		}
	}
}
