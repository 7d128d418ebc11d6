package facts

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Related are the objects and privileges around the table that only cause warnings. A relay does
// not wait for them.
type Related struct {
	// SearchPathGrants and DefaultGrants are also read for a table that is missing.
	SearchPathGrants []CreateGrant
	DefaultGrants    []DefaultGrant
	// ForeignKeys reference the table, and DeleteObstacles are the triggers and rules that can prevent
	// a DELETE. Both are read only if published rows are deleted.
	ForeignKeys, DeleteObstacles []string
	// Cascades are the table's own foreign keys that can delete or change an event.
	Cascades []Cascade
	// UpdateTriggers are the row triggers that fire when relays update an event that has no
	// failures.
	UpdateTriggers []string
	// Subscriptions fill the table by logical replication.
	Subscriptions []string
	// AuditRestrictions are the row security restrictions on the table that records replays.
	AuditRestrictions []Restriction
	// SecondJournal is a journal that relays do not use, or the zero value.
	SecondJournal OwnTable
}

// Cascade is a foreign key whose ON DELETE or ON UPDATE action can delete or change an event, as
// read by check_cascades.sql.
type Cascade struct {
	// DefinedOn is the quoted name of the table, a parent or a partition.
	DefinedOn, Name string
	Deletes         bool
	// Changes are the columns of the event that the key's actions change.
	Changes []string
}

// CreateGrant is a row of check_search_path.sql: a role that may create objects in a schema on the
// search path.
type CreateGrant struct {
	// Role is empty for PUBLIC.
	Schema, Role string
	Grantable    bool
	// Owns says that the role owns the schema, so a REVOKE would not restrict it.
	Owns bool
	// Database is set if the schema does not exist and the grant, on this database, allows creating
	// it.
	Database string
}

// DefaultGrant is the access that default privileges give a role to the outbox or the relayfleet_*
// tables, as read by check_default_grants.sql.
type DefaultGrant struct {
	// Role is empty for PUBLIC.
	Role               string
	Privileges, Tables []string
	// OnOutbox are the role's privileges on the outbox, whatever gave them.
	OnOutbox        []string
	HasOtherWriters bool
	// Logins are the login roles that have this role's privileges, other than the table's owner.
	Logins []string
}

// WebRoles are the roles of requests from the internet in Supabase, Neon and PostgREST.
var WebRoles = []string{"anon", "anonymous", "authenticated", "web_anon"}

// ReadWebRoles returns the WebRoles that default privileges may give access to a new table or
// sequence in the schema. It leaves out the session's role and that of the relays.
func ReadWebRoles(ctx context.Context, db *Session, f Facts, schema string) ([]string, error) {
	return db.QueryNames(ctx, templates.Render("check_web_roles", nil),
		pgx.StrictNamedArgs{"schema": schema, "web_roles": WebRoles, "relay_role": f.Caller.RelayRole})
}

// ReadRelated reads the grants, foreign keys, triggers and other objects of Related, usually in one
// round trip.
func ReadRelated(ctx context.Context, db *Session, f Facts) (_ Facts, err error) {
	defaultGrants := postgres.NewRead(f.Render("check_default_grants", nil), pgx.StrictNamedArgs{
		"table_oid":  f.Relation.OID,
		"own_tables": []uint32{f.Crashes().OID, f.Audit().OID, f.Journal().OID, f.Destinations.OID},
		"web_roles":  WebRoles,
	})
	reads := readsByOID(f, "check_search_path", "check_foreign_keys", "check_kept_rows")
	reads = append(reads, defaultGrants, triggersRead(f, OnUpdate), cascadesRead(f))
	// The query of subscriptions comes last, because a hardened database refuses it.
	if err := db.readAhead(ctx, append(reads, readsByOID(f, "check_subscriptions")...)...); err != nil {
		return f, err
	}
	if f.Exists() {
		f.Related, err = relatedToTable(ctx, db, f)
		if err != nil {
			return f, err
		}
	}
	f.Related.SearchPathGrants, err = QueryRows[CreateGrant](ctx, db, f.Render("check_search_path", nil), f.TableOID())
	if err != nil {
		return f, err
	}
	f.Related.DefaultGrants, err = QueryRows[DefaultGrant](ctx, db, defaultGrants.SQL, defaultGrants.Args...)
	return f, err
}

func relatedToTable(ctx context.Context, db *Session, f Facts) (r Related, err error) {
	if f.Use.Retention != nil {
		r.ForeignKeys, err = ForeignKeys(ctx, db, f)
		if err != nil {
			return r, err
		}
		r.DeleteObstacles, err = db.QueryNames(ctx, f.Render("check_kept_rows", nil), f.TableOID())
		if err != nil {
			return r, err
		}
	}
	r.UpdateTriggers, err = Triggers(ctx, db, f, OnUpdate)
	if err != nil {
		return r, err
	}
	cascades := cascadesRead(f)
	r.Cascades, err = QueryRows[Cascade](ctx, db, cascades.SQL, cascades.Args...)
	if UnlessDenied(err) != nil {
		return r, err
	}
	r.Subscriptions, err = db.QueryNames(ctx, f.Render("check_subscriptions", nil), f.TableOID())
	if UnlessDenied(err) != nil {
		return r, err
	}
	r.AuditRestrictions, err = OwnRestrictions(ctx, db, f.Audit())
	if err != nil {
		return r, err
	}
	r.SecondJournal, err = readSecondJournal(ctx, db, f)
	return r, err
}

// ForeignKeys names the foreign keys that reference the table.
func ForeignKeys(ctx context.Context, db *Session, f Facts) ([]string, error) {
	return db.QueryNames(ctx, f.Render("check_foreign_keys", nil), f.TableOID())
}

// cascadesRead returns the query for foreign keys that can delete or change an event. A change
// counts if its column goes into the Kafka record, or selects or identifies the row.
func cascadesRead(f Facts) postgres.Read {
	var columns []string
	written := outbox.WrittenColumns(f.Mapping)
	for _, mapped := range f.Mapping.MappedColumns() {
		if mapped.Role != "priority" && !slices.Contains(written, mapped.Column) {
			columns = append(columns, mapped.Column)
		}
	}
	return postgres.NewRead(f.Render("check_cascades", nil),
		pgx.StrictNamedArgs{"table_oid": f.Relation.OID, "columns": columns, "with_children": f.Mapping.PartitionKey != ""})
}

// OnDelete and OnUpdate are the bits of commands in pg_trigger.tgtype.
const OnDelete, OnUpdate = 8, 16

// Triggers names the row triggers that fire on a command, OnDelete or OnUpdate. Only the UPDATEs
// that relays send for an event without failures count.
func Triggers(ctx context.Context, db *Session, f Facts, command int) ([]string, error) {
	read := triggersRead(f, command)
	return db.QueryNames(ctx, read.SQL, read.Args...)
}

func triggersRead(f Facts, command int) postgres.Read {
	columns := outbox.WrittenColumns(f.Mapping)
	if f.Mapping.ByShard() {
		columns = []string{f.Mapping.SentAt}
	}
	return postgres.NewRead(f.Render("check_triggers", nil),
		pgx.StrictNamedArgs{"table_oid": f.Relation.OID, "command": command, "columns": columns})
}

// WakeTrigger holds the state of the trigger that wakes relays, and the server conditions that
// prevent its use, as read by check_wake_trigger.sql.
type WakeTrigger struct {
	Exists, Enabled, Outdated, MayCreate                               bool
	PreparedTransactions, SynchronousStandby, QueueFillsUp, UnixSocket bool
	WithLockTimeout                                                    []string
}

// DeniedFunction is a row of check_wake_writers.sql: a function of the wake-up trigger, and the
// writers that may not call it.
type DeniedFunction struct {
	Function string
	Roles    []string
}

// ReadWakeTrigger reads the state of the wake-up trigger, and which writers may not call its
// functions. For a missing table, the result says whether a new table could have the trigger.
func ReadWakeTrigger(ctx context.Context, db *Session, f Facts) (_ Facts, err error) {
	f.WakeTrigger, err = QueryRow[WakeTrigger](ctx, db, f.Render("check_wake_trigger", nil), f.TableOID())
	if err != nil {
		return f, err
	}
	denied, err := QueryRows[DeniedFunction](ctx, db, f.Render("check_wake_writers", nil), f.TableOID())
	f.DeniedFunctions = slices.DeleteFunc(denied, func(d DeniedFunction) bool { return len(d.Roles) == 0 })
	return f, err
}

// DescribeDenied says which writer may not call which function.
func DescribeDenied(denied []DeniedFunction) string {
	var parts []string
	for _, d := range denied {
		parts = append(parts, fmt.Sprintf("EXECUTE on %s is not granted to %s", d.Function, list(d.Roles)))
	}
	return list(parts)
}
