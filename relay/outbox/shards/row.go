package shards

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// row identifies a claimed row.
type row struct {
	key     sqlstore.RowKey
	eventID string
	// number is the value of the ordering column.
	number, keyHash int64
	tid             pgtype.TID
	xmin            uint32
	attempts, bytes int64
	hasContent      bool
	// sequenceEpoch is that of the session when the row was claimed.
	sequenceEpoch int
	// published: the broker has the event. recorded: the table has its outcome, or says that it is blocked.
	published, recorded bool
}

// collect reads the result of a claim statement.
func (c *claim) collect(result pgx.Rows, m *outbox.Mapping) error {
	content := sqlstore.Content{Payloads: c.payloads}
	defer func() { c.payloads = content.Payloads }()
	var (
		r               row
		attempts, bytes pgtype.Int8
	)
	columns := content.Columns()
	if c.needsCrashMarker {
		columns = sqlstore.Columns{"id": columns["id"], "partition": columns["partition"], "event_id": columns["event_id"]}
	}
	maps.Copy(columns, sqlstore.Columns{
		"number": &r.number, "key_hash": &r.keyHash, "tid": &r.tid, "version": &r.xmin, "attempts": &attempts, "bytes": &bytes,
	})
	return columns.ForEach(result, func() error {
		e, fits := event.Event{}, true
		if !c.needsCrashMarker {
			e, fits = content.Event(m, time.Time{})
		}
		if !fits || len(c.rows) == c.limit || c.scanOf(r.keyHash) == nil {
			return sqlstore.ErrUnexpectedResult
		}
		r.key, r.eventID, r.attempts, r.bytes = content.RowKey(), content.EventID(), attempts.Int64, max(bytes.Int64, int64(len(e.Payload)))
		r.sequenceEpoch, r.hasContent = c.sequenceEpoch, !c.needsCrashMarker && r.bytes <= c.inlineBytes()
		c.append(r, e)
		return nil
	})
}

// fewRows is the size up to which a batch grows step by step. A larger one is likely to be full.
const fewRows = 16

func (c *claim) append(r row, e event.Event) {
	if len(c.rows) == fewRows {
		c.rows, c.events = slices.Grow(c.rows, c.limit-fewRows), slices.Grow(c.events, c.limit-fewRows)
	}
	c.rows, c.events = append(c.rows, r), append(c.events, e)
}

// remove takes rows out of the batch. Those without a recorded outcome are claimed again.
func (c *claim) remove(matches func(*row) bool) {
	kept := 0
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case !matches(r):
			c.rows[kept], c.events[kept] = *r, c.events[i]
			kept++
		case !r.recorded:
			c.keepForNextScan(r)
		}
	}
	clear(c.events[kept:])
	c.rows, c.events = c.rows[:kept], c.events[:kept]
}

func rowsWhere(all []row, matches func(i int) bool) (found []*row) {
	for i := range all {
		if matches(i) {
			found = append(found, &all[i])
		}
	}
	return found
}

// rowArgs are the arguments of "fromClaimedRows".
func (c *connection) rowArgs(some []*row) pgx.NamedArgs {
	n := len(some)
	ids, partitions, events, versions := make([]string, n), make([]string, n), make([]string, n), make([]uint32, n)
	for i, r := range some {
		ids[i], partitions[i], events[i], versions[i] = r.key.ID, r.key.Partition, r.eventID, r.xmin
	}
	return pgx.NamedArgs{"ids": c.stmts.IDs(ids), "partitions": partitions, "events": events, "versions": versions}
}

// byOrdinal scans the column ordinal, which counts the rows of rowArgs from 1.
func byOrdinal(some []*row) pgx.RowToFunc[*row] {
	return func(result pgx.CollectableRow) (*row, error) {
		ordinal, err := pgx.RowTo[int](result)
		if err != nil || ordinal < 1 || ordinal > len(some) {
			return nil, cmp.Or(err, sqlstore.ErrUnexpectedResult)
		}
		return some[ordinal-1], nil
	}
}
