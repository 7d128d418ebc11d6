package shards

import (
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// This file turns the positions of a cursor.View into the arguments of shared_positions.sql.

// tableArgs are for a statement that reads the whole table.
func tableArgs(view *cursor.View, skip []int64) pgx.NamedArgs {
	firsts := make([]int64, Count)
	for _, shard := range owner.All() {
		firsts[shard] = view.Position(shard)
	}
	args := listedArgs(view, owner.All())
	args["firsts"], args["due_from"], args["pending_removal"] = firsts, dueFrom(view), skip
	return args
}

// listedArgs are the listed keys of some shards. They are NULL without a listing.
func listedArgs(view *cursor.View, shards []int64) pgx.NamedArgs {
	var keys, firsts []int64
	if view.ListedKeys() != nil {
		keys, firsts = []int64{}, []int64{}
	}
	for key := range view.ListedKeys() {
		if slices.Contains(shards, shardOf(key)) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys) // A sample that stops at its cap then counts the same rows each time.
	for _, key := range keys {
		firsts = append(firsts, view.DelayedFrom(key))
	}
	return pgx.NamedArgs{"listed_keys": keys, "listed_firsts": firsts}
}

func dueFrom(view *cursor.View) []pgtype.Timestamptz {
	times := make([]pgtype.Timestamptz, Count)
	for _, shard := range owner.All() {
		times[shard] = pgtype.Timestamptz{Time: view.DueFrom(shard), Valid: !view.DueFrom(shard).IsZero()}
	}
	return times
}

// unlistedFrom is the lowest cursor.UnlistedFrom of some shards.
func unlistedFrom(view *cursor.View, shards []int64) int64 {
	from := cursor.End
	for _, shard := range shards {
		from = min(from, view.UnlistedFrom(shard))
	}
	return from
}

// beginning has every position at the start.
var beginning = cursor.New().View()

// forOrdering returns the positions from which lookups by key decide what is blocked. Where rows are
// kept, a republish can delay any of them at any moment, so these lookups read the whole key.
func (s *Store) forOrdering(view *cursor.View) *cursor.View {
	if s.config.keepsRows() {
		return beginning
	}
	return view
}

// keyArgs are for a lookup of some keys.
func (s *Store) keyArgs(view *cursor.View, keys, skip []int64) pgx.NamedArgs {
	view = s.forOrdering(view)
	firsts, from := make([]int64, len(keys)), cursor.End
	for i, key := range keys {
		firsts[i], from = view.DelayedFrom(key), min(from, view.UnlistedFrom(shardOf(key)))
	}
	return pgx.NamedArgs{"keys": keys, "key_firsts": firsts, "unlisted_from": from, "pending_removal": skip}
}

// retryArgs are for a claim of retries.
func (s *Store) retryArgs(view *cursor.View, shards []int64) pgx.NamedArgs {
	args := listedArgs(s.forOrdering(view), shards)
	args["unlisted_from"], args["due_from"] = unlistedFrom(s.forOrdering(view), shards), dueFrom(view)
	return args
}
