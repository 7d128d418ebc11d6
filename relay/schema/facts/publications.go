package facts

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// Publication is a logical replication publication, with the schemas that it publishes in full.
type Publication struct {
	Name         string
	HasAllTables bool
	Schemas      []string `db:"-"`
}

// Includes says whether the publication has every table of a schema, also those created later.
func (p Publication) Includes(schema string) bool {
	return p.HasAllTables || slices.Contains(p.Schemas, schema)
}

// ReadPublications returns the publications of the database. If it cannot read their schemas, it
// returns the publications together with the error.
func ReadPublications(ctx context.Context, db *Session) ([]Publication, error) {
	all, err := QueryRows[Publication](ctx, db, templates.Render("apply_publications", nil))
	if !slices.ContainsFunc(all, func(p Publication) bool { return !p.HasAllTables }) {
		return all, err
	}
	type publishedSchema struct{ Publication, Schema string }
	schemas, err := QueryRows[publishedSchema](ctx, db, templates.Render("apply_published_schemas", nil))
	const undefinedTable = "42P01"
	if server, ok := errors.AsType[*pgconn.PgError](err); ok && server.Code == undefinedTable {
		return all, nil // PostgreSQL 14 cannot publish a schema.
	}
	for _, s := range schemas {
		if i := slices.IndexFunc(all, func(p Publication) bool { return p.Name == s.Publication }); i >= 0 {
			all[i].Schemas = append(all[i].Schemas, s.Schema)
		}
	}
	return all, err
}
