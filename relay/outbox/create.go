package outbox

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// HasRows reports whether the table holds any row.
func (db *DB) HasRows(ctx context.Context, table Table) (has bool, err error) {
	sql := templates.Render("create_has_rows", map[string]any{"Table": pgx.Identifier{table.Schema, table.Name}.Sanitize()})
	if err := db.pool.QueryRow(ctx, sql).Scan(&has); err != nil {
		return false, db.HandleError(err)
	}
	return has, nil
}

// Identity is what a login is on the server.
type Identity struct{ Role, Database string }

// Identify connects and asks the server.
func (db *DB) Identify(ctx context.Context) (id Identity, err error) {
	if err := db.pool.QueryRow(ctx, templates.Render("create_identity", nil)).Scan(&id.Role, &id.Database); err != nil {
		return id, db.HandleError(err)
	}
	return id, nil
}
