package sqlstore

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Layout is what the statements of a table depend on beside the configuration.
type Layout struct {
	OwnTables
	Shape outbox.Shape
	// Sequence fills the column that orders the events of a key. It is read only for ordering by key.
	Sequence Sequence
	// PlainKeys is set if the table has indexes on the key itself and lacks those on its hash.
	PlainKeys bool
	// Partitions change with the rows, so ReadLayout leaves them to ReadPartitions.
	Partitions Partitions
}

// ReadLayout reads the catalog. The error is an *outbox.Problem if the columns do not fit the
// mapping; the layout then has the shape alone.
func (c Config) ReadLayout(ctx context.Context, q outbox.Querier) (l Layout, err error) {
	if l.Shape, err = outbox.ReadShape(ctx, q, c.Table); err != nil {
		return l, err
	}
	if problem := l.Shape.Check(c.Mapping); problem != nil {
		return l, problem
	}
	if l.OwnTables, err = ReadOwnTables(ctx, q, c.Table); err != nil || !c.Order.ByKey {
		return l, err
	}
	sequences, err := queryCatalog[Sequence](ctx, q, c.sequenceRead())
	if err != nil {
		return l, fmt.Errorf("read the sequence of the table: %w", err)
	}
	l.Sequence = onlySequence(sequences)
	if !c.Mapping.ByShard() {
		l.PlainKeys, err = c.hasPlainKeys(ctx, q)
	}
	return l, err
}

// hasPlainKeys stays true until all hash indexes are built, so that claims have an index throughout a migration.
func (c Config) hasPlainKeys(ctx context.Context, q outbox.Querier) (bool, error) {
	type keyIndexes struct {
		Plain  bool
		Hashed int
	}
	found, err := queryCatalog[keyIndexes](ctx, q, c.keyIndexesRead())
	if err != nil {
		return false, fmt.Errorf("read the indexes of the table: %w", err)
	}
	needed := 1
	if c.Order.Halt && c.Mapping.Failed != "" {
		needed++
	}
	return len(found) == 1 && found[0].Plain && found[0].Hashed < needed, nil
}

// LayoutReads are the queries of ReadLayout, for outbox.Reader.ReadAhead.
func (c Config) LayoutReads() []outbox.Read {
	reads := []outbox.Read{outbox.ShapeRead(c.Table), OwnTablesRead(c.Table)}
	if c.Order.ByKey {
		reads = append(reads, c.sequenceRead())
	}
	if c.Order.ByKey && !c.Mapping.ByShard() {
		reads = append(reads, c.keyIndexesRead())
	}
	return reads
}

func (c Config) sequenceRead() outbox.Read   { return c.columnRead("sequence_source", c.Mapping.Order()) }
func (c Config) keyIndexesRead() outbox.Read { return c.columnRead("key_indexes", c.Mapping.Key) }

func (c Config) columnRead(statement, column string) outbox.Read {
	return Values{"TableName": outbox.Literal(c.Table.SQL())}.render(statement).read(pgx.NamedArgs{"column": column})
}

func queryCatalog[T any](ctx context.Context, q outbox.Querier, read outbox.Read) ([]T, error) {
	found, err := read.From(ctx, q)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(found, pgx.RowToStructByName[T])
}
