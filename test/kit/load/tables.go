package load

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

//go:embed tables.sql
var tablesSQL string

// Tables are the outbox and the tables of this package, all in one schema.
type Tables struct {
	pool   *pgxpool.Pool
	outbox outbox.Table
	preset settings.Preset
	// payload is the type of the payload column; empty means bytea.
	payload string
}

// NewTables has an outbox of preset Relayfleet. It does not access the database.
// The pool's role must be able to read and write the tables.
func NewTables(pool *pgxpool.Pool, table outbox.Table) Tables {
	return Tables{pool: pool, outbox: table, preset: settings.PresetRelayfleet}
}

// NewQueueTables is NewTables for preset Queue. Its published rows may be deleted or marked.
func NewQueueTables(pool *pgxpool.Pool, table outbox.Table) Tables {
	return Tables{pool: pool, outbox: table, preset: settings.PresetQueue}
}

// WithJSONPayload gives the payload column the type json, as the quickstart does.
func (t Tables) WithJSONPayload() Tables {
	t.payload = "json"
	return t
}

// Preset is that of the outbox.
func (t Tables) Preset() settings.Preset { return t.preset }

// ByShard says whether the relays claim shards instead of rows.
func (t Tables) ByShard() bool { return t.preset == settings.PresetQueue }

// WithStatus returns the outbox as a FROM item that needs an alias. It gives a Queue table the
// column status, in which events in flight are READY.
func (t Tables) WithStatus() string {
	if !t.ByShard() {
		return t.outbox.SQL()
	}
	return `(SELECT *, CASE WHEN sent_at IS NOT NULL THEN 'SENT' WHEN failed_at IS NOT NULL THEN 'FAILED' ELSE 'READY' END AS status
		FROM ` + t.outbox.SQL() + ")"
}

// Outbox is the table that the relays drain.
func (t Tables) Outbox() outbox.Table { return t.outbox }

// Create creates the outbox, this package's tables and, if it is missing, their schema.
func (t Tables) Create(ctx context.Context) error {
	table, err := tablesql.Essentials(string(t.preset), t.outbox)
	if err != nil {
		return fmt.Errorf("create the load's tables: %w", err)
	}
	if t.payload != "" {
		table += "ALTER TABLE " + t.outbox.SQL() + " ALTER payload TYPE " + t.payload + " USING NULL;\n"
	}
	statements := "CREATE SCHEMA IF NOT EXISTS " + t.schema() + ";\n" + table + t.sql(tablesSQL)
	if _, err := t.pool.Exec(ctx, statements); err != nil {
		return fmt.Errorf("create the load's tables: %w", err)
	}
	return nil
}

// CreateDestinations adds the table in which a protected fleet records its destination. Without
// it, such a fleet publishes with the warning DestinationUnprotected.
func (t Tables) CreateDestinations(ctx context.Context) error {
	destinations := outbox.Table{Schema: t.outbox.Schema, Name: sqlstore.DestinationTableName}
	if _, err := t.pool.Exec(ctx, ddl.OwnTable(destinations)); err != nil {
		return fmt.Errorf("create the table of destinations: %w", err)
	}
	return nil
}

// Grants returns the GRANT statements for the relays' role, with or without ordering by key.
func (t Tables) Grants(role string) string {
	grants := tablesql.Grants(t.outbox, t.preset.Mapping(), role)
	if t.ByShard() {
		grants += "GRANT DELETE ON " + t.outbox.SQL() + " TO " + pgx.Identifier{role}.Sanitize() + ";\n"
	}
	return grants +
		"GRANT SELECT ON SEQUENCE " + pgx.Identifier{t.outbox.Schema, t.outbox.Name + "_id_seq"}.Sanitize() + " TO " + pgx.Identifier{role}.Sanitize()
}

func (t Tables) schema() string { return pgx.Identifier{t.outbox.Schema}.Sanitize() }

// sql replaces the placeholder names in a statement.
func (t Tables) sql(text string) string {
	return strings.NewReplacer(
		"/*outbox*/public.outbox", t.outbox.SQL(), "/*with status*/public.outbox", t.WithStatus(), "/*schema*/public", t.schema(),
		"/*payload*/bytea", cmp.Or(t.payload, "bytea"),
	).Replace(text)
}
