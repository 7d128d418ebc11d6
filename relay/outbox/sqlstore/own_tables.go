package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The tables that relays keep for themselves. Several outboxes can share each.
const (
	AuditTableName   = "relayfleet_replay"
	CrashTableName   = "relayfleet_crashes"
	JournalTableName = "relayfleet_journal"
	// DestinationTableName is used by package destination, and by no store.
	DestinationTableName = "relayfleet_destination"
)

// ownTableKinds lists the relays' own tables. The crash table must come first: it has a record from
// a relay's first start on, so ReadOwnTables uses its schema to choose between two other tables of
// the same name.
var ownTableKinds = []struct{ name, writtenAt, otherColumns string }{
	{CrashTableName, "recorded_at", "outbox"},
	{AuditTableName, "replayed_at", "outbox"},
	{
		JournalTableName,
		"written_at",
		"outbox shard generation entry entry_shards entered_at failed_repeats given_up published restored_up_to",
	},
}

// AuditReadColumns returns the columns of the audit table that relays and replays read. The others
// hold errors and discarded events, which the role of another fleet must not see.
func AuditReadColumns(lacksName bool) []string {
	columns := []string{"replay", "event", "id", "outbox", "replayed_at"}
	if lacksName {
		return columns
	}
	return append(columns, "outbox_name")
}

// OwnSchemas are the schemas of the relays' own tables, by table name. It lacks the tables that do
// not exist.
type OwnSchemas map[string]string

// Table returns the relays' own table of that name. If the table does not exist, the result has the
// schema of the outbox.
func (s OwnSchemas) Table(outboxTable outbox.Table, name string) outbox.Table {
	return outbox.Table{Schema: cmp.Or(s[name], outboxTable.Schema), Name: name}
}

// OwnTables says which of the relays' own tables serve an outbox.
//
// The DDL for another outbox can create a second table of the same name, in the other schema. An
// outbox then keeps using the table that has its newest record. If neither has a record, it uses
// the one in the schema of its crash table.
type OwnTables struct {
	OwnSchemas OwnSchemas
	// SecondJournal is the schema of a journal that is not used although it has records of the outbox,
	// or empty.
	SecondJournal string
	// AuditLacksName says that the audit table exists without the column outbox_name.
	AuditLacksName bool
}

// OwnTablesRead is the first query of ReadOwnTables, and the only one unless two tables have one
// name.
func OwnTablesRead(outboxTable outbox.Table) postgres.Read {
	var names, columns []string
	for _, kind := range ownTableKinds {
		names, columns = append(names, kind.name), append(columns, kind.writtenAt+" "+kind.otherColumns)
	}
	return Values{}.render("own_tables").read(pgx.NamedArgs{
		"names": names, "columns": columns, "outbox_schema": outboxTable.Schema, "own_schema": outboxTable.SharedSchema(),
	})
}

// ownTable is a row of own_tables.sql.
type ownTable struct {
	outbox.Table
	IsReadable, HasOutboxName bool
	// usedAt is the time of the outbox's newest record. It is zero without one, and for a table that
	// has no namesake.
	usedAt time.Time
}

// ReadOwnTables chooses the own tables of an outbox.
func ReadOwnTables(ctx context.Context, q postgres.Querier, outboxTable outbox.Table) (OwnTables, error) {
	found, err := queryCatalog[ownTable](ctx, q, OwnTablesRead(outboxTable))
	if err != nil {
		return OwnTables{}, fmt.Errorf("look for the relays' own tables: %w", err)
	}
	own := OwnTables{OwnSchemas: OwnSchemas{}}
	for _, kind := range ownTableKinds {
		tables := slices.DeleteFunc(slices.Clone(found), func(t ownTable) bool { return t.Name != kind.name })
		if len(tables) == 0 {
			continue
		}
		if len(tables) > 1 && tables[0].IsReadable && tables[1].IsReadable {
			for i := range tables {
				if err := tables[i].readUse(ctx, q, outboxTable, kind.writtenAt); err != nil {
					return OwnTables{}, fmt.Errorf("look for the outbox's records in %s: %w", tables[i].SQL(), err)
				}
			}
			newer := tables[1].usedAt.Compare(tables[0].usedAt)
			isBesideCrashTable := tables[1].Schema == own.OwnSchemas[CrashTableName]
			if newer > 0 || (newer == 0 && isBesideCrashTable) {
				slices.Reverse(tables)
			}
			if kind.name == JournalTableName && !tables[1].usedAt.IsZero() {
				own.SecondJournal = tables[1].Schema
			}
		}
		own.OwnSchemas[kind.name] = tables[0].Schema
		if kind.name == AuditTableName && !tables[0].HasOutboxName {
			own.AuditLacksName = true
		}
	}
	return own, nil
}

func (t *ownTable) readUse(ctx context.Context, q postgres.Querier, outboxTable outbox.Table, writtenAt string) error {
	values := Values{"TableName": postgres.Literal(outboxTable.SQL())}.With(t.useValues(writtenAt))
	found, err := queryCatalog[struct{ UsedAt *time.Time }](ctx, q, values.render("own_table_use").read(nil))
	if len(found) == 1 && found[0].UsedAt != nil {
		t.usedAt = *found[0].UsedAt
	}
	return err
}

func (t *ownTable) useValues(writtenAt string) Values {
	return Values{
		"OwnTable":      t.SQL(),
		"WrittenAt":     writtenAt,
		"HasOutboxName": t.HasOutboxName,
		"IsJournal":     t.Name == JournalTableName,
		"LastShard":     settings.Shards - 1,
	}
}

// ConfirmOwnTables checks that the outbox is still served by the own tables that stmts were made
// for. If not, its error makes WithConnection read the layout again.
func (s *Table) ConfirmOwnTables(ctx context.Context, conn *pgx.Conn, stmts *Statements) error {
	own, err := ReadOwnTables(ctx, s.db.Reader(conn), s.config.Table)
	if err != nil {
		return err
	}
	if known := stmts.Layout; own.SecondJournal != known.SecondJournal || !maps.Equal(own.OwnSchemas, known.OwnSchemas) {
		return errTableChanged
	}
	return nil
}
