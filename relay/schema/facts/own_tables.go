package facts

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// OwnTable is a relayfleet_* table, in which relays keep their own records. For a missing table, it
// says where Apply would create it.
type OwnTable struct {
	outbox.Table
	OwnTableState
	// InsteadOf explains why this table is created although another schema has one of the same
	// name: the role cannot use that one. It is set only for the owner.
	InsteadOf string
	// LacksSchema says that the table's schema must be created first.
	LacksSchema bool
	// WebRoles must lose their access to a missing table when it is created.
	WebRoles []string
}

// OwnTableState holds a relayfleet_* table's properties and the role's privileges on it, as read by
// check_own_table.sql.
type OwnTableState struct {
	Exists                                       bool `db:"-"`
	OID                                          uint32
	MayUseSchema, Granted, RowSecurity, Unlogged bool
	// RecordsAdoption is false for a crash table whose stored format does not record
	// that relays use an outbox; see Adoption.
	RecordsAdoption bool
	// KeepsRows says that the audit table has the column discarded_row.
	KeepsRows                    bool
	MayAlter, TruncatesByDefault bool
}

// IsUsable says whether the table exists and the role has all privileges that relays need on it.
func (s OwnTableState) IsUsable() bool { return s.MayUseSchema && s.Granted }

// OwnPrivileges lists the privileges that relays need on each relayfleet_* table.
var OwnPrivileges = map[string][]string{
	sqlstore.AuditTableName:       {"SELECT", "INSERT"},
	sqlstore.CrashTableName:       {"SELECT", "INSERT", "UPDATE"},
	sqlstore.JournalTableName:     {"SELECT", "INSERT", "UPDATE"},
	sqlstore.DestinationTableName: {"SELECT", "INSERT", "UPDATE", "DELETE"},
}

// PrivilegesToGrant returns the OwnPrivileges of a table as a GRANT lists them. It limits SELECT on
// the audit table to the columns that are read.
func PrivilegesToGrant(name string, own sqlstore.OwnTables) string {
	privileges := list(OwnPrivileges[name])
	if name != sqlstore.AuditTableName {
		return privileges
	}
	return strings.Replace(privileges, "SELECT", "SELECT ("+list(sqlstore.AuditReadColumns(own.AuditLacksName))+")", 1)
}

// Audit returns the table that records replays, or the zero value if relays do not need it.
func (f Facts) Audit() OwnTable { return f.Own[sqlstore.AuditTableName] }

// Crashes returns the table that records crashes and the adoption, or the zero value if relays do
// not need it.
func (f Facts) Crashes() OwnTable { return f.Own[sqlstore.CrashTableName] }

// Journal returns the journal of delivery ExactlyOnce, or the zero value if relays do not need it.
func (f Facts) Journal() OwnTable { return f.Own[sqlstore.JournalTableName] }

// DescribeMissingGrants names the privileges that the role lacks for an existing table.
func (t OwnTable) DescribeMissingGrants() string {
	var missing []string
	if !t.MayUseSchema {
		missing = append(missing, "USAGE on schema "+quoted(t.Schema))
	}
	if !t.Granted {
		missing = append(missing, list(OwnPrivileges[t.Name])+" on it")
	}
	return "without " + strings.Join(missing, " and ") + " the role may not use table " + t.SQL()
}

// ReadOwnTables finds the relayfleet_* tables that relays need, and chooses a schema for those that
// are missing.
func ReadOwnTables(ctx context.Context, db *Session, f Facts) (Facts, error) {
	f.Layout.OwnSchemas, f.Own = sqlstore.OwnSchemas{}, map[string]OwnTable{}
	if len(f.OwnTableNames()) == 0 {
		return f, nil
	}
	chosen, err := sqlstore.ReadOwnTables(ctx, db.reader, f.Table) // Relays choose by the same function.
	if err != nil {
		return f, err
	}
	f.Layout.SecondJournal = chosen.SecondJournal
	for _, name := range f.OwnTableNames() {
		table, err := findOwnTable(ctx, db, f, chosen.OwnSchemas.Table(f.Table, name))
		if err != nil {
			return f, err
		}
		if table.InsteadOf != "" {
			f.PlacementNotes = append(f.PlacementNotes, table.InsteadOf+", so "+table.SQL()+" is created")
		}
		table, note, err := placeOwnTable(ctx, db, f, table)
		if err != nil {
			return f, err
		}
		if note != "" {
			f.PlacementNotes = append(f.PlacementNotes, note)
		}
		f.Layout.OwnSchemas[name], f.Own[name] = table.Schema, table
	}
	f.Layout.AuditLacksName = chosen.AuditLacksName && f.Audit().Exists // A table that replaces the chosen one has the column.
	return f, nil
}

// findOwnTable returns the state of the given table. If it does not exist, or the owner cannot use
// it and may replace it, the result is a table yet to be created in the outbox's schema.
func findOwnTable(ctx context.Context, db *Session, f Facts, table outbox.Table) (OwnTable, error) {
	existing, err := readOwnTable(ctx, db, table)
	beside := OwnTable{Table: outbox.Table{Schema: f.Table.Schema, Name: table.Name}}
	if !existing.Exists {
		return beside, err
	}
	// Only the owner replaces an unusable table, and only one outside the outbox's schema.
	shouldReplace := !existing.IsUsable() && table != beside.Table && f.Caller.IsOwner
	if !shouldReplace {
		return existing, nil
	}
	// The shared schema may belong to the owner of another outbox.
	// The replacement goes into the outbox's schema, which needs the right to create tables there.
	if schema, err := lookUpSchema(ctx, db, beside.Schema); err != nil || (schema.Exists && !schema.MayCreate) {
		return existing, err
	}
	beside.InsteadOf = existing.DescribeMissingGrants()
	return beside, nil
}

func readOwnTable(ctx context.Context, db *Session, table outbox.Table) (OwnTable, error) {
	read := ownTableRead(table)
	found, err := QueryRows[OwnTableState](ctx, db, read.SQL, read.Args...)
	if len(found) == 0 {
		return OwnTable{}, err
	}
	found[0].Exists = true
	return OwnTable{Table: table, OwnTableState: found[0]}, nil
}

func ownTableRead(table outbox.Table) postgres.Read {
	var readColumns []string
	if table.Name == sqlstore.AuditTableName {
		readColumns = sqlstore.AuditReadColumns(false) // The query ignores a column that the table lacks.
	}
	return postgres.NewRead(templates.Render("check_own_table", nil), pgx.StrictNamedArgs{
		"schema": table.Schema, "table": table.Name, "privileges": OwnPrivileges[table.Name], "read_columns": readColumns,
	})
}

// placeOwnTable says where a missing table is created, and which web roles would have access there.
func placeOwnTable(ctx context.Context, db *Session, f Facts, table OwnTable) (_ OwnTable, note string, _ error) {
	table, note, err := chooseSchema(ctx, db, f, table)
	if err == nil && !table.Exists {
		table.WebRoles, err = ReadWebRoles(ctx, db, f, table.Schema)
	}
	return table, note, err
}

// chooseSchema chooses the schema of a missing table. It prefers outbox.OwnSchema if the user has
// asked for that, or if the crash table is already there.
func chooseSchema(ctx context.Context, db *Session, f Facts, table OwnTable) (_ OwnTable, note string, _ error) {
	isMissing := !table.Exists && table.InsteadOf == ""
	joinsCrashTable := isMissing && f.Crashes().Exists && f.Crashes().Schema == outbox.OwnSchema
	switch {
	case joinsCrashTable && !f.Caller.IsOwner: // The owner runs the fix, so this role's privileges say nothing.
		table.Schema = outbox.OwnSchema
	case joinsCrashTable, f.Caller.PrefersOwnSchema:
		return preferOwnSchema(ctx, db, f, table)
	}
	return table, "", nil
}

func preferOwnSchema(ctx context.Context, db *Session, f Facts, table OwnTable) (_ OwnTable, note string, _ error) {
	own := outbox.Table{Schema: outbox.OwnSchema, Name: table.Name}
	if table.Table == own {
		return table, "", nil
	}
	if table.Exists {
		return table, table.SQL() + " exists beside the outbox and is not moved: keep an ORM's migrations from dropping it", nil
	}
	schema, err := lookUpSchema(ctx, db, own.Schema)
	if err != nil {
		return table, "", err
	}
	holder, err := LookUpName(ctx, db, own)
	if !schema.MayCreate || holder.Kind != "" {
		return table, "role " + quoted(f.Server.Role) + " may not create " + own.SQL() +
			", or has the name of that schema, so the table is created beside the outbox: " +
			"keep an ORM's migrations from dropping it", err
	}
	table.Table, table.LacksSchema = own, !schema.Exists
	return table, "", err
}

// schemaState is a row of apply_own_schema.sql.
type schemaState struct{ Exists, MayCreate bool }

func lookUpSchema(ctx context.Context, db *Session, name string) (schemaState, error) {
	return QueryRow[schemaState](ctx, db, templates.Render("apply_own_schema", nil), pgx.StrictNamedArgs{"schema": name})
}

// Destinations is the table in which fleets record their destinations.
type Destinations struct {
	OwnTable
	// MayCreate says that the table is missing and the owner may create it.
	MayCreate    bool
	Restrictions []Restriction
}

// ReadDestinations finds the table that records where outboxes are published to, or chooses a
// schema for it. Like relays, it looks in the outbox's schema and in outbox.OwnSchema.
func ReadDestinations(ctx context.Context, db *Session, f Facts) (Facts, error) {
	beside := outbox.Table{Schema: f.Table.Schema, Name: sqlstore.DestinationTableName}
	table, err := readOwnTable(ctx, db, beside)
	if err == nil && !table.IsUsable() {
		var shared OwnTable
		shared, err = findOwnTable(ctx, db, f, outbox.Table{Schema: outbox.OwnSchema, Name: beside.Name})
		if !table.Exists || shared.IsUsable() {
			table = shared
		}
	}
	if err == nil {
		table, _, err = placeOwnTable(ctx, db, f, table)
	}
	if err != nil {
		return f, err
	}
	f.Destinations = Destinations{OwnTable: table}
	if table.Exists {
		f.Destinations.Restrictions, err = OwnRestrictions(ctx, db, table)
		return f, err
	}
	schema, err := lookUpSchema(ctx, db, table.Schema)
	f.Destinations.MayCreate = schema.MayCreate
	return f, err
}

// readSecondJournal looks for a journal other than the one in use. A journal can be in the outbox's
// schema or in outbox.OwnSchema.
func readSecondJournal(ctx context.Context, db *Session, f Facts) (OwnTable, error) {
	used := f.Journal()
	if !used.Exists || f.Table.Schema == outbox.OwnSchema {
		return OwnTable{}, nil
	}
	second := outbox.Table{Schema: f.Table.Schema, Name: used.Name}
	if used.Table == second {
		second.Schema = outbox.OwnSchema
	}
	return readOwnTable(ctx, db, second)
}

// OwnRestrictions returns the commands that row security restricts on a relayfleet_* table.
func OwnRestrictions(ctx context.Context, db *Session, table OwnTable) ([]Restriction, error) {
	if !table.RowSecurity {
		return nil, nil
	}
	return readRestrictions(ctx, db, table.OID)
}
