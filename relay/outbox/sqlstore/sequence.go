package sqlstore

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Sequence is a row of sequence_source.sql. The zero value stands for no sequence, or several.
type Sequence struct {
	OID uint32
	// Name and Schema are quoted; Name includes the schema.
	Name, Schema string
	// Readable is set if the role may read the sequence's position.
	Readable bool
	// OfRoot is set if the sequence belongs to the table itself, not to a partition.
	OfRoot bool
	// Automatic is set if the sequence is the column's identity or default.
	Automatic bool
	// Computed is set if the default is an expression over the sequence, so its position says nothing of the rows.
	Computed         bool
	Cache, Increment int64
	Cycles           bool
}

// HasPosition says whether relays can compare its position with the numbers of the rows.
func (s Sequence) HasPosition() bool { return s.Readable && !s.Computed }

// onlySequence is the one sequence that the table and all its partitions draw from.
func onlySequence(found []Sequence) Sequence {
	if slices.ContainsFunc(found, func(s Sequence) bool { return s.Automatic }) {
		found = slices.DeleteFunc(found, func(s Sequence) bool { return !s.Automatic })
	}
	root := slices.IndexFunc(found, func(s Sequence) bool { return s.OfRoot })
	if root < 0 || slices.ContainsFunc(found, func(s Sequence) bool { return s.OID != found[root].OID }) {
		return Sequence{}
	}
	return found[root]
}

// SequenceBehind is the problem that sequence_behind.sql finds.
func (c Config) SequenceBehind() *outbox.Problem {
	return &outbox.Problem{Code: report.SequenceBehind, Details: []string{"sequence"}, Err: fmt.Errorf(
		"the sequence of column %q is below the numbers of unpublished rows, so new events would overtake older ones of their key: "+
			"it was restarted or not restored, or rows were inserted with numbers of their own", c.Mapping.Order())}
}
