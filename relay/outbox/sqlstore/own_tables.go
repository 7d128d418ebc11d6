package sqlstore

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// The tables that relays keep for themselves. Several outboxes can share each.
const (
	AuditTableName   = "relayfleet_replay"
	CrashTableName   = "relayfleet_crashes"
	JournalTableName = "relayfleet_journal"
)

// OwnSchemas are the schemas of the relays' own tables, by table name. It lacks the tables that do not exist.
type OwnSchemas map[string]string

// Table returns where an own table is; beside the outbox if it does not exist.
func (s OwnSchemas) Table(outboxTable outbox.Table, name string) outbox.Table {
	return outbox.Table{Schema: cmp.Or(s[name], outboxTable.Schema), Name: name}
}

// FindOwnTable looks for one own table; see own_tables.sql.
func FindOwnTable(ctx context.Context, q outbox.Querier, outboxTable outbox.Table, name string) (outbox.Table, error) {
	schemas, err := readOwnSchemas(ctx, q, outboxTable)
	return schemas.Table(outboxTable, name), err
}

// OwnTablesRead is the query of FindOwnTable.
func OwnTablesRead(outboxTable outbox.Table) outbox.Read {
	return Values{}.render("own_tables").read(pgx.NamedArgs{
		"names": []string{AuditTableName, CrashTableName, JournalTableName}, "outbox_schema": outboxTable.Schema, "own_schema": outbox.OwnSchema,
	})
}

func readOwnSchemas(ctx context.Context, q outbox.Querier, outboxTable outbox.Table) (schemas OwnSchemas, err error) {
	found, err := OwnTablesRead(outboxTable).From(ctx, q)
	if err == nil {
		err = Columns{"schemas": &schemas}.ScanOne(found)
	}
	if err != nil {
		return nil, fmt.Errorf("look for the relays' own tables: %w", err)
	}
	return schemas, nil
}

// AuditTable is the audit table beside an outbox.
func AuditTable(table outbox.Table) outbox.Table { return OwnSchemas{}.Table(table, AuditTableName) }
