package facts

import (
	"context"
	"math"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Number is a mapped integer column that a sequence fills.
type Number struct {
	Column   string
	Sequence sqlstore.Sequence
	// Min and Max bound the values that both the column's type and the sequence allow.
	Min, Max int64
}

// IsNarrow says whether the range has at most 32 bits, so that the numbers can run out.
func (n Number) IsNarrow() bool { return float64(n.Max)-float64(n.Min) <= math.MaxUint32 }

var integerMax = map[string]int64{"smallint": math.MaxInt16, "integer": math.MaxInt32, "bigint": math.MaxInt64}

// ReadNumbers reads the sequences of the id, order and event id columns. It includes those that
// relays do not use, because the application's inserts fail if one runs out.
func ReadNumbers(ctx context.Context, db *Session, f Facts) (Facts, error) {
	var numbers []Number
	for _, column := range []string{f.Mapping.ID, f.Mapping.Order(), f.Mapping.EventID} {
		limit, isInteger := integerMax[f.Layout.Columns[column].Type]
		if !isInteger || slices.ContainsFunc(numbers, func(n Number) bool { return n.Column == column }) {
			continue
		}
		sequence, err := sqlstore.Config(f.Store()).ReadSequence(ctx, db.reader, column)
		if err != nil {
			return f, err
		}
		if column == f.Mapping.Order() {
			f.OrderSequence = sequence
		}
		if sequence.OID != 0 && !sequence.Computed {
			numbers = append(numbers, Number{
				Column:   column,
				Sequence: sequence,
				Min:      max(sequence.Min, -limit-1),
				Max:      min(sequence.Max, limit),
			})
		}
	}
	f.Numbers = numbers
	return f, nil
}
