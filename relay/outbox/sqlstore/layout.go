package sqlstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Layout is what the statements of a table depend on beside the configuration.
type Layout struct {
	OwnTables
	Columns outbox.Columns
	// Sequence fills the column that orders the events of a key. It is read only for ordering by key.
	Sequence Sequence
	// PlainKeys is set if the table has indexes on the key itself and lacks those on its hash.
	PlainKeys bool
	// Partitions change with the rows, so ReadLayout leaves them to ReadPartitions.
	Partitions Partitions
}

// ReadLayout reads the catalog. The error is a *problem.Problem if the columns do not fit the
// mapping; only Columns is set in the layout then.
func (c Config) ReadLayout(ctx context.Context, q postgres.Querier) (l Layout, err error) {
	l.Columns, err = outbox.ReadColumns(ctx, q, c.Table)
	if err != nil {
		return l, err
	}
	if p := l.Columns.Check(c.Mapping); p != nil {
		return l, p
	}
	l.OwnTables, err = ReadOwnTables(ctx, q, c.Table)
	if err != nil || !c.Order.ByKey {
		return l, err
	}
	l.Sequence, err = c.ReadSequence(ctx, q, c.Mapping.Order())
	if err == nil && !c.Mapping.ByShard() {
		l.PlainKeys, err = c.hasPlainKeys(ctx, q)
	}
	return l, err
}

// ReadSequence returns the sequence that fills a column, or the zero value.
func (c Config) ReadSequence(ctx context.Context, q postgres.Querier, column string) (Sequence, error) {
	sequences, err := queryCatalog[Sequence](ctx, q, c.columnRead("sequence_source", column))
	if err != nil {
		return Sequence{}, fmt.Errorf("read the sequence of the table: %w", err)
	}
	return onlySequence(sequences), nil
}

// hasPlainKeys says whether claims must compare the key itself instead of its hash. That is so if
// the table has an index on the key column, until all indexes on the hash are built. Claims thus
// have an index throughout a migration.
func (c Config) hasPlainKeys(ctx context.Context, q postgres.Querier) (bool, error) {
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

// LayoutReads are the queries of ReadLayout, for postgres.Reader.ReadAhead.
func (c Config) LayoutReads() []postgres.Read {
	reads := []postgres.Read{outbox.ColumnsRead(c.Table), OwnTablesRead(c.Table)}
	if c.Order.ByKey {
		reads = append(reads, c.sequenceRead())
	}
	if c.Order.ByKey && !c.Mapping.ByShard() {
		reads = append(reads, c.keyIndexesRead())
	}
	return reads
}

func (c Config) sequenceRead() postgres.Read {
	return c.columnRead("sequence_source", c.Mapping.Order())
}
func (c Config) keyIndexesRead() postgres.Read { return c.columnRead("key_indexes", c.Mapping.Key) }

func (c Config) columnRead(statement, column string) postgres.Read {
	return Values{"TableName": postgres.Literal(c.Table.SQL())}.render(statement).read(pgx.NamedArgs{"column": column})
}

func queryCatalog[T any](ctx context.Context, q postgres.Querier, read postgres.Read) ([]T, error) {
	found, err := read.From(ctx, q)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(found, pgx.RowToStructByName[T])
}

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
	// Computed is set if the default is an expression over the sequence, so its position says nothing
	// of the rows.
	Computed         bool
	Cache, Increment int64
	Min, Max         int64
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
func (c Config) SequenceBehind() *problem.Problem {
	return &problem.Problem{Code: problem.SequenceBehind, Details: []string{"sequence"}, Err: fmt.Errorf(
		"the sequence of column %q is below the numbers of unpublished rows, so new events would overtake older ones of their key: "+
			"it was restarted or not restored, or rows were inserted with numbers of their own", c.Mapping.Order())}
}

// Index is an index that a statement relies on.
type Index struct {
	// Name is its name, not quoted; Create the statement that makes it.
	Name, Create string
	// Serves says which statements need it, in one phrase.
	Serves string
}

// MayOverflowIndex says whether a value of the column can be too long for an index entry. If that
// is so for the ordering column, such as a text id, the relays' indexes leave that column out.
// Their entries hold other columns too, so they could overflow and reject an INSERT whose id still
// fits the primary key's index.
func MayOverflowIndex(column outbox.Column) bool {
	const alwaysFit = 650 // characters of four bytes
	isText := column.Type == "text" || column.Type == "character varying"
	return isText && (column.Length <= 0 || column.Length > alwaysFit)
}

// Indexable returns the SQL that stands for a column in an index. PostgreSQL cannot index a virtual
// generated column, so for such a column it returns the expression that the planner substitutes.
func Indexable(shape outbox.Columns, name string) string {
	column := shape[name]
	if column.Virtual == "" {
		return Quoted(name)
	}
	expression := fmt.Sprintf("((%s)::%s)", column.Virtual, column.Base)
	if column.Length > 0 {
		// This is the implicit cast to varchar(n). The planner would not match an index that has an
		// explicit cast instead.
		return fmt.Sprintf(`"varchar"(%s, %d, false)`, expression, column.Length+4)
	}
	return expression
}

// IndexName is the default name of one of the table's indexes.
func IndexName(table outbox.Table, suffix string) string { return ObjectName(table.Name, "_"+suffix) }

// ObjectName joins a name and a suffix within PostgreSQL's limit. A name that it must shorten ends
// in a digest of the whole name, so that tables whose names begin alike get different objects.
func ObjectName(name, suffix string) string {
	if len(name)+len(suffix) > maxName {
		digest := sha256.Sum256([]byte(name))
		suffix = fmt.Sprintf("_%x%s", digest[:4], suffix)
	}
	return TruncateName(name, suffix)
}

// maxName is PostgreSQL's limit for a name, in bytes.
const maxName = 63

// TruncateName shortens name so that name and suffix fit PostgreSQL's limit. Different names can
// become equal.
func TruncateName(name, suffix string) string {
	return strings.ToValidUTF8(name[:min(len(name), maxName-len(suffix))], "") + suffix
}

// PlanCheck is a statement as a relay sends it, with arguments that match no row, and what its plan
// must look like. The schema check passes the statement to EXPLAIN, and never runs it.
type PlanCheck struct {
	// Name is that of its file.
	Name string
	SQL  string
	Args []any
	// Indexes are the names of the indexes that the statement relies on, as in Index.Name. It is empty
	// if the statement needs only the primary key.
	Indexes []string
	// Ordered is set if the statement must find its rows without a sort, because a sort would read all
	// due rows. Some statements sort the rows that they have taken afterwards.
	Ordered bool
}
