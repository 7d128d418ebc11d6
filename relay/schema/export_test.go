package schema

import "github.com/relayfleet/relayfleet/relay/schema/rules"

// LowerSnapshotThreshold reports snapshots from an age of two transactions, until undo is called. Its caller must not be a parallel test.
func LowerSnapshotThreshold() (undo func()) {
	usual := oldSnapshotAge
	oldSnapshotAge = rules.SnapshotAge{Transactions: 2, Seconds: 3600}
	return func() { oldSnapshotAge = usual }
}
