package facts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Definition describes the table as it will be when Apply has added the missing columns. One check
// therefore shows all findings, and Apply knows all its statements before it changes anything.
type Definition struct {
	// Layout and Columns describe the existing and the planned columns. Layout.OwnTables is filled
	// earlier, by ReadOwnTables.
	Layout  sqlstore.Layout
	Columns []Column
	// Planned are the missing columns that Apply would add, by name.
	Planned map[string]NewColumn
	// Problems are the mismatches between the mapping and the table without the planned columns.
	Problems    []*problem.Problem
	Indexes     []Index
	Constraints []Constraint
	// InvalidFilterValues are the values of the mapping's filter that the column's type refuses.
	InvalidFilterValues []string
	// Losses are read only if a column is missing, or for Apply.
	Losses Losses

	// WithoutReplicaIdentity, UpdateRules and Adoption are read only for claims by shard.
	WithoutReplicaIdentity []PublishedTable
	UpdateRules            []string
	Adoption               Adoption
}

// Column is the definition of one column, as read by check_columns.sql.
type Column struct {
	Name, Type          string
	Generated, Identity bool
	// HasSequence says that a sequence fills the column, as its identity or its default.
	HasSequence bool
	// Default is the expression of the default or of a generated column, or empty.
	Default string `db:"default_value"`
}

// Constraint is a CHECK constraint of the table, as read by check_constraints.sql.
type Constraint struct {
	Name, Expression string
	Validated        bool
	Columns          []string
	DefinedOn        string
}

// PublishedTable is a row of check_replica_identity.sql: a table or a partition in a publication of
// logical replication.
type PublishedTable struct {
	Name, Publication string
	HasPrimaryKey     bool
}

func definitionReads(f Facts) []postgres.Read {
	reads := readsByOID(f, "check_storage", "check_columns", "check_indexes", "check_constraints", "check_partition_keys")
	if f.Mapping.ByShard() {
		reads = append(reads, readsByOID(f, "check_replica_identity", "check_update_rules")...)
	}
	if f.Crashes().IsUsable() {
		reads = append(reads, readsByOID(f, "check_adoption")...)
	}
	return append(reads, sqlstore.Config(f.Store()).LayoutReads()...)
}

// ReadDefinition reads the definition of a table that exists.
func ReadDefinition(ctx context.Context, db *Session, f Facts) (_ Facts, err error) {
	f.Layout.Columns, err = outbox.ReadColumns(ctx, db.reader, f.Table)
	if err != nil {
		return f, err
	}
	f.Columns, err = QueryRows[Column](ctx, db, f.Render("check_columns", nil), f.TableOID())
	if err != nil {
		return f, err
	}
	f.Indexes, err = QueryRows[Index](ctx, db, f.Render("check_indexes", nil), f.TableOID())
	if err != nil {
		return f, err
	}
	f.Constraints, err = QueryRows[Constraint](ctx, db, f.Render("check_constraints", nil), f.TableOID())
	if err != nil {
		return f, err
	}
	f.Problems = f.Layout.Columns.Problems(f.Mapping)
	f.Layout.Sequence, f.Layout.PlainKeys, err = readOrder(ctx, db, f)
	if err != nil {
		return f, err
	}
	f.Layout.Partitions, err = sqlstore.Config(f.Store()).ReadPartitions(ctx, db.reader, f.Layout.Columns)
	if err != nil {
		return f, err
	}
	f = WithPlannedColumns(f)
	if len(f.Planned) > 0 || f.Caller.IsOwner {
		f.Losses, err = QueryRow[Losses](ctx, db, f.Render("check_lost_column", nil), f.TableOID())
		if err != nil {
			return f, err
		}
	}
	f.InvalidFilterValues, err = invalidFilterValues(ctx, db, f)
	if err != nil || !f.Mapping.ByShard() {
		return f, err
	}
	f.WithoutReplicaIdentity, err = WithoutReplicaIdentity(ctx, db, f.Relation.OID)
	if UnlessDenied(err) != nil { // The trials also find a missing replica identity.
		return f, err
	}
	f.UpdateRules, err = db.QueryNames(ctx, f.Render("check_update_rules", nil), f.TableOID())
	if err != nil || !f.Crashes().IsUsable() {
		return f, err
	}
	f.Adoption, err = QueryRow[Adoption](ctx, db, f.Render("check_adoption", nil), f.TableOID())
	return f, err
}

// StoreLayout reads the table as the store of a relay does. Unlike ReadDefinition, it fails if the
// mapping does not fit.
func StoreLayout(ctx context.Context, db *Session, o Outbox) (sqlstore.Layout, error) {
	return sqlstore.Config(o.Store()).ReadLayout(ctx, db.reader)
}

// readOrder reads the sequence that orders events, and whether the indexes are on the key itself
// instead of its hash. If the mapping does not fit the table, it uses only the columns that do.
func readOrder(ctx context.Context, db *Session, f Facts) (_ sqlstore.Sequence, plainKeys bool, _ error) {
	config, m := sqlstore.Config(f.Store()), f.Mapping
	if len(f.Problems) > 0 {
		config.Mapping = outbox.Mapping{Sequence: m.Order(), Failed: m.Failed}
		if byKey := (outbox.Mapping{Status: m.Status, Key: m.Key}); f.Layout.Columns.Check(byKey) == nil {
			config.Mapping.Status, config.Mapping.Key = m.Status, m.Key
		}
	}
	layout, err := config.ReadLayout(ctx, db.reader)
	if _, isUnfit := errors.AsType[*problem.Problem](err); isUnfit && layout.Columns != nil {
		return sqlstore.Sequence{}, false, nil
	}
	return layout.Sequence, layout.PlainKeys, err
}

// WithoutReplicaIdentity returns the table or those of its partitions that are in a publication and
// lack a replica identity.
func WithoutReplicaIdentity(ctx context.Context, db *Session, table uint32) ([]PublishedTable, error) {
	return QueryRows[PublishedTable](ctx, db, templates.Render("check_replica_identity", nil), pgx.StrictNamedArgs{"table_oid": table})
}

func invalidFilterValues(ctx context.Context, db *Session, f Facts) (invalid []string, err error) {
	filter := f.Mapping.Filter
	if filter.Column == "" || !f.Usable(filter.Column) {
		return nil, nil
	}
	for _, value := range filter.Values {
		_, err := typeKeeps(ctx, db, f.Layout.Columns[filter.Column].Base, value)
		if isRefusedValue(err) {
			invalid = append(invalid, value)
		} else if err != nil {
			return nil, err
		}
	}
	return invalid, nil
}

// ReadStatuses tests the mapped statuses against the column's type, in one round trip each.
func ReadStatuses(ctx context.Context, db *Session, f Facts) (Facts, error) {
	if !f.Usable(f.Mapping.Status) {
		return f, nil
	}
	for _, value := range f.Statuses() {
		switch fits, err := typeKeeps(ctx, db, f.Column(f.Mapping.Status).Type, value); {
		case err != nil && !isRefusedValue(err):
			return f, err
		case fits:
			f.ValidStatuses = append(f.ValidStatuses, value)
		default:
			f.InvalidStatuses = append(f.InvalidStatuses, value)
		}
	}
	return f, nil
}

// typeKeeps says whether a cast leaves the value unchanged.
func typeKeeps(ctx context.Context, db *Session, typeName, value string) (bool, error) {
	return db.QueryBool(ctx, templates.Render("check_status_type", Fragments{"Value": literal(value), "Type": typeName}))
}

// isRefusedValue says whether a cast has failed because of its value, and not because the role may
// not use the type's schema.
func isRefusedValue(err error) bool {
	return IsExpressionError(err) && postgres.Classify(err).Code != problem.PermissionDenied
}

// NewColumn is a column that can be added to a populated table, because its default is right for
// existing rows.
type NewColumn struct {
	// kind is the type as outbox.Column names it, and value the default of a NOT NULL column.
	kind, value string
}

const timestamptz = "timestamp with time zone"

// AddableColumns are the columns that Apply can add, by their role in the mapping.
var AddableColumns = map[string]NewColumn{
	"sequence":        {kind: "bigint"},
	"topic":           {kind: "text"},
	"key":             {kind: "text"},
	"headers":         {"jsonb", "'{}'"},
	"content_type":    {kind: "text"},
	"priority":        {"smallint", "0"},
	"generation":      {"bigint", "0"},
	"claim_token":     {kind: "uuid"},
	"attempts":        {"integer", "0"},
	"lease_until":     {kind: timestamptz},
	"next_attempt_at": {timestamptz, "statement_timestamp()"},
	"created_at":      {timestamptz, "statement_timestamp()"},
	"sent_at":         {kind: timestamptz},
	"failed_at":       {kind: timestamptz},
	"last_error":      {kind: "text"},
}

// Definition returns what follows the column's name in ADD COLUMN.
func (c NewColumn) Definition() string {
	kind := strings.Replace(c.kind, timestamptz, "timestamptz", 1)
	if c.value == "" {
		return kind
	}
	return kind + " NOT NULL DEFAULT " + c.value
}

// WithPlannedColumns returns the facts as if Apply had already added the missing columns. It lists
// those columns in Planned.
func WithPlannedColumns(f Facts) Facts {
	m := f.Mapping
	planned := map[string]NewColumn{}
	var needsContent []string
	for _, mapped := range m.MappedColumns() {
		c, isAddable := AddableColumns[mapped.Role]
		switch {
		case f.HasColumn(mapped.Column):
		case !isAddable, IsGeneratedByRecipe(mapped), mapped.Role == "sequence" && !f.CanAddNumber():
			// The column is missing and cannot be added automatically, so the user must provide it.
			needsContent = append(needsContent, mapped.Column)
		case m.ByShard() && slices.Contains(outbox.WrittenColumns(m), mapped.Column): // A new row must have NULL in a state column.
			planned[mapped.Column] = NewColumn{kind: c.kind}
		default:
			planned[mapped.Column] = c
		}
	}
	maps.DeleteFunc(planned, func(name string, _ NewColumn) bool { return slices.Contains(needsContent, name) })
	f.Planned, f.Layout.Columns, f.Columns = planned, maps.Clone(f.Layout.Columns), slices.Clone(f.Columns)
	for _, name := range slices.Sorted(maps.Keys(planned)) {
		c := planned[name]
		f.Layout.Columns[name] = outbox.Column{
			Type:     c.kind,
			Base:     c.kind,
			NotNull:  c.value != "" || name == m.Sequence,
			Readable: true,
			Writable: true,
		}
		f.Columns = append(f.Columns, Column{Name: name, Type: c.kind, Default: c.value})
	}
	return f
}

// IsPlanned says whether the column is missing, and Apply would add it.
func (f Facts) IsPlanned(name string) bool {
	_, planned := f.Planned[name]
	return planned
}

// HasColumn says whether the table has the column now. A planned column does not count.
func (f Facts) HasColumn(name string) bool {
	_, exists := f.Layout.Columns[name]
	return exists && !f.IsPlanned(name)
}

// Column returns an existing or a planned column, or the zero value.
func (f Facts) Column(name string) Column {
	for _, c := range f.Columns {
		if c.Name == name {
			return c
		}
	}
	return Column{}
}

// Usable says whether a check can use the columns: they exist or are planned, are readable and have
// a supported type. An empty name passes.
func (f Facts) Usable(names ...string) bool {
	for _, name := range names {
		if name == "" {
			continue
		}
		hasInvalidFilter := name == f.Mapping.Filter.Column && len(f.InvalidFilterValues) > 0
		if !f.Layout.Columns[name].Readable || hasInvalidFilter {
			return false
		}
	}
	for _, mapped := range f.Mapping.MappedColumns() {
		columnType := f.Layout.Columns[mapped.Column].Type
		if slices.Contains(names, mapped.Column) && !slices.Contains(outbox.SupportedTypes(mapped.Role), columnType) {
			return false
		}
	}
	return true
}

// AllUsable is Usable for all mapped columns.
func (f Facts) AllUsable() bool {
	for _, mapped := range f.Mapping.MappedColumns() {
		if !f.Usable(mapped.Column) {
			return false
		}
	}
	return true
}

// UnmappedColumns returns the readable columns that the mapping does not name.
func (f Facts) UnmappedColumns() []Column {
	return slices.DeleteFunc(slices.Clone(f.Columns), func(c Column) bool {
		isMapped := slices.ContainsFunc(f.Mapping.MappedColumns(), func(m settings.MappedColumn) bool { return m.Column == c.Name })
		return !f.Usable(c.Name) || isMapped
	})
}

// CanAddNumber says whether the column that orders events can be added. A partition cannot have a
// column of its own.
func (f Facts) CanAddNumber() bool {
	return f.Mapping.Order() != f.Mapping.ID && !f.Relation.IsPartition
}

// OrderProblem says why the existing column that orders events does not rise with every insert, or
// is nil.
func (f Facts) OrderProblem() *problem.Problem {
	if number := f.Mapping.Order(); !f.HasColumn(number) || !f.Usable(number) {
		return nil
	}
	return f.Use.Order.Problem(f.Mapping, f.Layout)
}

// IsUnnumbered says whether the column that orders events has yet to be filled or repaired, so that
// its present values say nothing.
func (f Facts) IsUnnumbered() bool {
	return f.IsPlanned(f.Mapping.Sequence) || f.OrderProblem() != nil
}
