package ddl

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// createTable returns the DDL of the configured preset's table, including any extra columns that
// the settings name. webRoles get no access to it.
func createTable(o facts.Outbox, payload string, sequence outbox.Table, webRoles []string) string {
	identity := "GENERATED ALWAYS AS IDENTITY"
	if sequence.Name != o.Table.Name+identitySuffix(o) { // PostgreSQL would choose another name than the grants have.
		identity += " (SEQUENCE NAME " + sequence.SQL() + ")"
	}
	payload = cmp.Or(payload, settings.DefaultPayloadType)
	var text strings.Builder
	values := facts.Fragments{"Table": o.Table.SQL(), "Payload": payload, "Identity": identity}
	text.WriteString(withoutWebAccess(renderFile(strings.ToLower(o.Use.Preset)+".sql", values), o.Table, webRoles))
	for _, name := range o.FurtherColumns() { // A preset's table may have a column that its mapping lacks, as Debezium's has "type".
		fmt.Fprintf(&text, "ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s text;\n", o.Table.SQL(), quoted(name))
	}
	return text.String() + TuneAutovacuum(o.Table) + "\n" + DisableTruncation(o.Table) + "\n"
}

// TuneAutovacuum returns the statement that makes autovacuum run often on the table. These values
// kept claims fast and the queue index small over minutes at 5,000 events per second.
func TuneAutovacuum(table outbox.Table) string {
	return "ALTER TABLE " + table.SQL() +
		" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);"
}

// DisableTruncation keeps autovacuum from cutting off a table's empty pages. It does that under an
// exclusive lock, which a standby must replay. The TOAST table does not reliably inherit the
// option.
func DisableTruncation(table outbox.Table) string {
	return "ALTER TABLE " + table.SQL() + withoutTruncation
}

const withoutTruncation = " SET (vacuum_truncate = false, toast.vacuum_truncate = false);"

// readsIdentity says whether relays read the sequence of the preset's table. The table of preset
// Token has none.
func readsIdentity(o facts.Outbox) bool {
	return o.Use.Order.ByKey && o.Use.Preset != string(settings.PresetToken)
}

// identitySequence returns the default name of the sequence behind the identity column of a
// preset's table.
func identitySequence(o facts.Outbox) outbox.Table {
	return outbox.Table{Schema: o.Table.Schema, Name: sqlstore.ObjectName(o.Table.Name, identitySuffix(o))}
}

func identitySuffix(o facts.Outbox) string { return "_" + o.Mapping.Order() + "_seq" }

const createOwnSchema = `CREATE SCHEMA IF NOT EXISTS "` + outbox.OwnSchema + "\";\n"

// OwnTable returns the DDL of a relayfleet_* table. The table's name selects the template.
func OwnTable(table outbox.Table) string {
	values := facts.Fragments{"Table": table.SQL(), "OwnSchema": ""}
	if table.Schema == outbox.OwnSchema {
		values["OwnSchema"] = quoted(table.Schema)
	}
	return renderFile(strings.TrimPrefix(table.Name, "relayfleet_")+".sql", values)
}

// WakeTrigger returns the DDL that creates the wake-up trigger, or replaces an outdated
// one. The trigger calls only built-in functions, because pg_dump --table would leave out a
// function of ours.
func WakeTrigger(table outbox.Table) string {
	return renderFile("wake.sql", facts.Fragments{"Table": table.SQL(), "TableName": literal(table.SQL())})
}
