package outbox

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Column is a column's catalog entry and the role's privileges on it.
type Column struct {
	// Type is the base type, beneath all domains, as PostgreSQL's format_type names it
	// without a length; "enum" for every enum. Base is its qualified name for a cast.
	Type, Base string
	// Domain: the column's own type is a domain. DomainNotNull: one of its domains refuses NULL.
	Domain, DomainNotNull bool
	// Length is the maximum number of characters, or 0 for no limit.
	Length   int32
	NotNull  bool
	Readable bool
	Writable bool
	// Unpartitioned: it is a column of an ordinary table.
	Unpartitioned bool
	// Virtual is the expression of a virtual generated column.
	Virtual string
}

// Shape holds a table's columns by name.
type Shape map[string]Column

// Comparable returns the SQL for comparing a column. A domain over an enum has no operators and needs a cast.
func (s Shape) Comparable(name string) string {
	quoted := pgx.Identifier{name}.Sanitize()
	if column := s[name]; column.Domain && column.Type == "enum" {
		return quoted + "::" + column.Base
	}
	return quoted
}

// Querier is a connection, or a pool of them.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// ReadShape reads a table's columns. A missing table gives a *Problem with TableMissing.
func ReadShape(ctx context.Context, q Querier, table Table) (Shape, error) {
	found, err := q.Query(ctx, templates.Render("table_columns", nil), pgx.StrictNamedArgs{"schema": table.Schema, "table": table.Name})
	if err != nil {
		return nil, fmt.Errorf("read the columns of the table: %w", err)
	}
	type entry struct {
		Name string
		Column
	}
	entries, err := pgx.CollectRows(found, pgx.RowToStructByName[entry])
	if err != nil {
		return nil, fmt.Errorf("read the columns of the table: %w", err)
	}
	if len(entries) == 0 {
		return nil, &Problem{Code: TableMissing, Err: fmt.Errorf("there is no such table")}
	}
	shape := Shape{}
	for _, e := range entries {
		if e.Name != "" {
			shape[e.Name] = e.Column
		}
	}
	return shape, nil
}

var (
	texts      = []string{"text", "character varying"}
	numbers    = []string{"bigint", "integer", "smallint"}
	keys       = []string{"bigint", "integer", "uuid", "text", "character varying"}
	timestamps = []string{"timestamp with time zone"}
	printable  = slices.Concat(keys, []string{"smallint", "numeric", "boolean", "timestamp with time zone", "date", "enum"})
	// supportedTypes lists the types that each mapped column may have.
	supportedTypes = map[string][]string{
		"id": keys, "event_id": keys, "sequence": numbers, "topic": texts, "key": keys,
		"payload": {"bytea", "text", "character varying", "json", "jsonb"}, "headers": {"jsonb", "json"},
		"content_type": texts, "priority": numbers,
		"status":     {"text", "character varying", "smallint", "integer", "bigint", "enum"},
		"generation": {"bigint"}, "claim_token": {"uuid", "text", "character varying"}, "attempts": numbers,
		"lease_until": timestamps, "next_attempt_at": timestamps, "created_at": timestamps, "sent_at": timestamps,
		"failed_at": timestamps, "last_error": texts,
		// These types can be sorted and named in a cast.
		"partition_key": slices.Concat(keys, []string{
			"smallint", "numeric", "boolean", "timestamp with time zone", "timestamp without time zone", "date",
		}),
		"header": printable, "topic_part": printable,
	}
	// writtenRoles need UPDATE as well as SELECT.
	writtenRoles = []string{
		"status", "generation", "claim_token", "attempts", "lease_until", "next_attempt_at", "sent_at", "failed_at", "last_error",
	}
)

// Check compares a table with the mapping. It returns the first kind of problem with all affected columns: missing
// columns, then unsupported types, then missing grants.
func (s Shape) Check(m Mapping) *Problem {
	for _, check := range []struct {
		code, message string
		failed        func(settings.MappedColumn) bool
	}{
		{ColumnsMissing, "columns are missing", func(mapped settings.MappedColumn) bool { _, exists := s[mapped.Column]; return !exists }},
		{ColumnsMistyped, "columns have an unsupported type", func(mapped settings.MappedColumn) bool {
			return !slices.Contains(supportedTypes[mapped.Role], s[mapped.Column].Type)
		}},
		{PermissionDenied, "the role lacks SELECT or UPDATE on columns", func(mapped settings.MappedColumn) bool {
			c := s[mapped.Column]
			return !c.Readable || slices.Contains(writtenRoles, mapped.Role) && !c.Writable
		}},
	} {
		var roles, columns []string
		for _, mapped := range m.MappedColumns() {
			if check.failed(mapped) {
				roles, columns = append(roles, mapped.Role), append(columns, mapped.Column)
			}
		}
		if len(roles) > 0 {
			return &Problem{Code: check.code, Details: roles, Err: fmt.Errorf("%s: %s", check.message, strings.Join(columns, ", "))}
		}
	}
	return nil
}

// WrittenColumns are the columns that a relay's role needs UPDATE on.
func WrittenColumns(m Mapping) []string {
	var columns []string
	for _, s := range m.MappedColumns() {
		if slices.Contains(writtenRoles, s.Role) {
			columns = append(columns, s.Column)
		}
	}
	return columns
}
