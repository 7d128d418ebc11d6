package destination

import (
	"context"
	"embed"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = postgres.ParseTemplates(sqlFiles)

// Statements returns every statement that this package sends.
func Statements() []postgres.Statement { return templates.All(tableIn("<schema>")) }

func tableIn(schema string) map[string]any {
	return map[string]any{"Destinations": outbox.Table{Schema: schema, Name: sqlstore.DestinationTableName}.SQL()}
}

// stored is what the tables of destinations hold. There can be two: beside the outbox, and in the
// relays' own schema.
type stored struct {
	records []record
	// writableIn is the schema of the first table that the role may write, or empty.
	writableIn string
}

// of returns the records of these tables.
func (s stored) of(tables []outbox.Table) []record {
	return slices.DeleteFunc(slices.Clone(s.records), func(r record) bool { return !slices.Contains(tables, r.outbox()) })
}

// search says in which schemas read looks; destination_find.sql has the rules.
type search bool

const nearOutbox, everywhere search = false, true

// read returns at least the records of the tables and those of the fleet.
func (g *Guard) read(ctx context.Context, tables []outbox.Table, where search) (found stored, err error) {
	type place struct {
		Schema   string
		MayWrite bool
	}
	places, err := postgres.QueryRows[place](ctx, g.db, templates.Render("destination_find", nil), pgx.StrictNamedArgs{
		"name":          sqlstore.DestinationTableName,
		"outbox_schema": g.own.OutboxSchema,
		"own_schema":    g.own.outbox().SharedSchema(),
		"everywhere":    where == everywhere,
	})
	if err != nil {
		return found, fmt.Errorf("look for the table of destinations: %w", err)
	}
	var names []string
	for _, t := range tables {
		names = append(names, t.Name)
	}
	for _, p := range places {
		records, err := postgres.QueryRows[record](ctx, g.db, templates.Render("destination_read", tableIn(p.Schema)), pgx.StrictNamedArgs{
			"tables":     names,
			"fleet_name": g.own.FleetName,
		})
		if err != nil {
			return found, fmt.Errorf("read the table's destination: %w", err)
		}
		for _, r := range records {
			r.StoredIn = p.Schema
			found.records = append(found.records, r)
		}
		if p.MayWrite && found.writableIn == "" {
			found.writableIn = p.Schema
		}
	}
	return found, nil
}

// write stores r. It fails with errChanged if the stored record no longer names the same fleet as
// previous.
func (g *Guard) write(ctx context.Context, r, previous record) error {
	sql := templates.Render("destination_write", tableIn(r.StoredIn))
	written, err := postgres.QueryRows[struct{ Written bool }](ctx, g.db, sql, pgx.StrictNamedArgs{
		"outbox_schema":       r.OutboxSchema,
		"outbox_table":        r.OutboxTable,
		"fleet_uid":           r.FleetUID,
		"fleet_name":          r.FleetName,
		"cluster_id":          r.ClusterID,
		"topic":               r.Topic,
		"topic_from_column":   r.TopicFromColumn,
		"topic_from_template": r.TopicFromTemplate,
		"has_published":       r.HasPublished,
		"outbox":              r.outbox().SQL(),
		"previous_uid":        previous.FleetUID,
		"previous_name":       previous.FleetName,
	})
	if err == nil && len(written) == 0 {
		return errChanged
	}
	return err
}

func (g *Guard) delete(ctx context.Context, r record) error {
	sql := templates.Render("destination_delete", tableIn(r.StoredIn))
	_, err := postgres.QueryRows[struct{ Deleted bool }](ctx, g.db, sql, pgx.StrictNamedArgs{
		"outbox_schema": r.OutboxSchema, "outbox_table": r.OutboxTable, "fleet_uid": r.FleetUID, "fleet_name": r.FleetName,
	})
	return err
}
