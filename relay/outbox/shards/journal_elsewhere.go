package shards

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/journal"
)

// A shard waits for the entries that name it, and remembers the published rows of its own record. The functions below count the rows
// that those two rules miss, although a record says that they may be in their topic.

// doubtRowsNamedElsewhere counts the rows of newly taken shards that a second journal names, or a record of the shard that the
// row had under another key.
func (c *connection) doubtRowsNamedElsewhere(ctx context.Context, table []journal.Record, taken []int64) error {
	var others namedRows
	for i := range table {
		if r := &table[i]; !slices.Contains(taken, r.Shard) { // The repeats and published rows of the taken shards come next.
			others.addEntry(r)
			if r.WrittenAt.Before(c.firstStarted) { // Another key column takes a new process, and these lists are long.
				others.addPublished(r)
			}
		}
	}
	if err := c.doubtRows(ctx, journal.CauseOtherKey, others, taken, func(r *storedRow) bool { return !r.hasSameKey }); err != nil {
		return err
	}
	if c.stmts.Layout.SecondJournal == "" {
		return nil
	}
	second, _, err := c.begin().commitWithRecords(ctx, c.stmts.Get("journal_read", "OfSecondJournal"))
	if err != nil {
		return err
	}
	others = namedRows{}
	for i := range second {
		others.addEntry(&second[i])
		others.addPublished(&second[i])
	}
	return c.doubtRows(ctx, journal.CauseSecondJournal, others, taken, func(*storedRow) bool { return true })
}

// namedRows are rows with the time at which a record has named each. They lack what cannot be decoded, which is for the owner
// of that record to report.
type namedRows struct {
	rows      []journal.Row
	writtenAt []time.Time
}

func (n *namedRows) add(r *journal.Record, rows []journal.Row) {
	n.rows, n.writtenAt = append(n.rows, rows...), append(n.writtenAt, slices.Repeat([]time.Time{r.WrittenAt}, len(rows))...)
}

func (n *namedRows) addEntry(r *journal.Record) {
	if r.Entry == nil {
		return
	}
	if entry, err := journal.DecodeEntry(r.Entry); err == nil {
		n.add(r, slices.Concat(entry.Rows...))
	}
}

func (n *namedRows) addPublished(r *journal.Record) {
	if rows, err := journal.DecodeRows(r.Published); err == nil {
		n.add(r, rows)
	}
}

// doubtRows counts those of the named rows that still wait in one of the shards, and are affected.
func (c *connection) doubtRows(ctx context.Context, cause string, named namedRows, shards []int64, isAffected func(*storedRow) bool) error {
	if len(named.rows) == 0 {
		return nil
	}
	found, err := c.findRows(ctx, named.rows, named.writtenAt)
	if err != nil {
		return err
	}
	var eventIDs [Count][]string
	for i := range found {
		if r := &found[i]; isAffected(r) && !r.isFailed && (!r.isChanged || !r.isReplayed) {
			eventIDs[shardOf(r.keyHash)] = append(eventIDs[shardOf(r.keyHash)], r.eventID)
		}
	}
	for _, shard := range shards {
		c.journal.Doubt(cause, shard, eventIDs[shard]...)
	}
	return nil
}
