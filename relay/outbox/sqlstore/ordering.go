package sqlstore

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Order says which rows a claim takes first.
type Order struct {
	// With ByKey, an event is never claimed before an earlier unresolved event of its key. With Halt, an earlier event
	// that has FAILED blocks it too.
	ByKey, Halt bool
	// ByPriority claims the larger priority first. OldestPercent of each claim still goes to the rows that have been due
	// longest. ByPriority cannot be combined with ByKey.
	ByPriority    bool
	OldestPercent int
}

func isInteger(column outbox.Column) bool {
	return slices.Contains([]string{"bigint", "integer", "smallint"}, column.Type)
}

// Problem says why the table cannot be ordered by key, which needs a number that rises with every insert.
func (o Order) Problem(m outbox.Mapping, l Layout) *outbox.Problem {
	column, sequence := l.Shape[m.Order()], l.Sequence
	var why string
	switch {
	case !o.ByKey && !m.ByShard():
		return nil
	case !isInteger(column):
		why = fmt.Sprintf("is of type %s: map columns.sequence", column.Type)
	case !column.NotNull:
		why = "may be NULL: forbid it"
	case !o.ByKey:
		return nil
	case sequence.OID == 0 && column.Unpartitioned:
		why = "is not drawn from a sequence: add an identity column and map it as columns.sequence, " +
			"or name the sequence that a trigger or the application draws from by ALTER SEQUENCE ... OWNED BY"
	case sequence.OID == 0:
		why = "is not drawn from one sequence over all partitions: make it an identity of the partitioned table, " +
			"or let the table and its partitions have the same sequence for a default"
	case sequence.Cache > 1 || sequence.Increment < 0:
		why = "has a sequence that falls, or that hands out numbers in blocks to each session: give it CACHE 1 and a positive INCREMENT"
	case !sequence.Automatic && sequence.Increment > 1:
		why = "has a sequence from which the application draws numbers in blocks: add an identity column and map it as columns.sequence"
	case sequence.Cycles:
		why = "has a sequence that starts again at its end: give it NO CYCLE"
	default:
		return nil
	}
	needs := "order by key needs a number that rises with every insert"
	if !o.ByKey {
		needs = "claims by shard need an integer in every row, even without ordering"
	}
	return &outbox.Problem{Code: report.ColumnsMistyped, Details: []string{"sequence"}, Err: fmt.Errorf("%s, and %q %s", needs, m.Order(), why)}
}
