package outbox

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/problem"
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

// Querier is a connection, or a pool of them.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// ShapeRead is the query of ReadShape.
func ShapeRead(table Table) Read {
	return NewRead(templates.Render("table_columns", nil), pgx.StrictNamedArgs{"schema": table.Schema, "table": table.Name})
}

// ReadShape reads a table's columns. A missing table gives a *Problem with TableMissing.
func ReadShape(ctx context.Context, q Querier, table Table) (Shape, error) {
	found, err := ShapeRead(table).From(ctx, q)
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
		return nil, &problem.Problem{Code: problem.TableMissing, Err: fmt.Errorf("there is no such table")}
	}
	shape := Shape{}
	for _, e := range entries {
		if e.Name != "" {
			shape[e.Name] = e.Column
		}
	}
	return shape, nil
}
