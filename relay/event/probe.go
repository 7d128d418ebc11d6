package event

import (
	"context"
	"time"
)

// Probe reads the oldest waiting rows of the table in one round trip. Comparing its results over
// time shows whether the fleet makes progress. It is not safe for concurrent use.
type Probe func(context.Context) (QueueSnapshot, error)

// QueueSnapshot is the result of one probe of the table.
type QueueSnapshot struct {
	// HasOldestRows is false if the probe could not find the first eligible row of every queue in
	// time. OldestRows must then be ignored.
	HasOldestRows bool
	// OldestRows has the first eligible row of each queue that has one.
	OldestRows []OldestRow
	// HasBlockedRowsFirst is set if blocked rows precede the oldest eligible row. Relays that store
	// claims in rows then go through the keys in turn, so the oldest row may have to wait.
	HasBlockedRowsFirst bool
	// RowsHidden is set if the catalog says that row security may hide rows from the role.
	RowsHidden bool
	// FreeShards lists the shards that no relay owns.
	FreeShards []int64
	// LacksShardsFor is how long this relay has owned fewer shards than its share, because other
	// database sessions hold their locks.
	LacksShardsFor time.Duration
}

// OldestRow identifies the first eligible row of a queue. A table with claims in rows is one queue.
// With claims by shard, each shard has two: new rows and retries. If two probes return an equal
// value, no relay has handled that row in between.
type OldestRow struct {
	Shard   int64
	IsRetry bool
	// Number orders the rows of all shards by age.
	Number int64
	// Version differs between two rows, and between two attempts of the same row.
	Version string
}
