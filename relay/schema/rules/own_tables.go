package rules

import (
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// ownDetails tell the operator which table a blocking finding is about.
var ownDetails = map[string][]string{
	sqlstore.CrashTableName:   {problem.DetailCrashes},
	sqlstore.JournalTableName: {problem.DetailJournal},
}

const (
	inOwnSchema  = "in schema relayfleet, which you should exclude from generated migrations"
	useOwnSchema = "schema apply --own-schema --role ROLE creates it " + inOwnSchema
)

// CrashTable requires the table in which relays that claim by shard record their crashes.
func CrashTable(f facts.Facts) []Finding {
	return requireOwnTable(f, f.Crashes(), ", by which relays find an event that crashes them", droppedByORM(f, useOwnSchema))
}

// Journal requires the journal for delivery ExactlyOnce. It leaves row security, triggers and
// publications to RefusedStatements.
func Journal(f facts.Facts) []Finding {
	if !f.Use.ExactlyOnce {
		return nil
	}
	journal := f.Journal()
	found := requireOwnTable(f, journal, ", which delivery ExactlyOnce needs",
		": schema apply --delivery ExactlyOnce --role ROLE creates it, with --own-schema "+inOwnSchema)
	if journal.Unlogged {
		found = append(found, Finding{
			Code: problem.Unlogged, Severity: Blocking, Details: ownDetails[journal.Name],
			Message: "table " + journal.SQL() + " is UNLOGGED: " +
				"a crash or a fail-over of the server empties it, which causes duplicates that are not counted",
			Advice: "make it logged", Statements: []string{"ALTER TABLE " + journal.SQL() + " SET LOGGED;"},
		})
	}
	return found
}

// SecondJournal warns of a journal beside the one that relays use, even if it has no records of
// this outbox. Relays could switch to it, because a change of grants makes them choose anew.
func SecondJournal(f facts.Facts) []Finding {
	second := f.Related.SecondJournal
	if !second.Exists {
		return nil
	}
	content := "Relays find no record of this outbox there, so it does no harm as long as they keep their journal"
	switch {
	case f.Layout.SecondJournal != "":
		content = "It has older records of this outbox, and relays count the waiting events that those name as in doubt"
	case !second.IsUsable():
		content = "The role may not use it. If relays of this outbox have used it, they cannot count its open entries as in doubt"
	}
	beside, shared := outbox.Table{Schema: f.Table.Schema, Name: second.Name}, outbox.Table{Schema: outbox.OwnSchema, Name: second.Name}
	return []Finding{{
		Code: problem.SecondJournal, Severity: Warning,
		Message: "relays use the journal " + f.Journal().SQL() + ", and there is a second one, " + second.SQL() + ". " + content,
		Advice: "keep only " + shared.SQL() + ", which can serve every outbox: let the outboxes that use " + beside.SQL() +
			" drain, stop their relays, drop that table, and run schema apply --delivery ExactlyOnce --role ROLE for each, " +
			"with its settings in --config. Print the DDL of further outboxes with --own-schema",
	}}
}

// AuditTable warns if the table that records replays is missing or unusable, so that the user can
// fix it before a replay is needed.
func AuditTable(f facts.Facts) (all []Finding) {
	audit := f.Audit()
	if f.Mapping.RecordsFailed() && needsFix(f, audit) {
		found := ownTableFinding(f, audit, ", which records replays: FAILED events cannot be replayed", droppedByORM(f, useOwnSchema))
		found.Code, found.Severity = problem.AuditTableMissing, Warning
		all = append(all, found)
	}
	if fix := liftRestrictions(f.Server.Role, audit.Table, f.Related.AuditRestrictions, facts.OwnPrivileges[audit.Name]...); fix != nil {
		all = append(all, Finding{
			Code: problem.AuditTableMissing, Severity: Warning, Advice: rowSecurityAdvice, Statements: fix,
			Message: "row security applies to the role on table " + audit.SQL() +
				", which records replays: a replay may fail, or requeue an event twice",
		})
	}
	return all
}

// DestinationTable warns if destination protection is on, but relays cannot use the table that
// records where the outbox is published to. Apply needs no such finding, because it always plans
// that table.
func DestinationTable(f facts.Facts) []Finding {
	const purpose = ", which records the fleet's destination: another fleet can publish the outbox to another topic"
	table := f.Destinations
	if !f.Use.ProtectsDestination || f.Caller.IsOwner {
		return nil
	}
	if needsFix(f, table.OwnTable) {
		found := ownTableFinding(f, table.OwnTable, purpose, ". schema apply --role ROLE creates it")
		found.Code, found.Severity = problem.DestinationTableMissing, Warning
		return []Finding{found}
	}
	if fix := liftRestrictions(f.Server.Role, table.Table, table.Restrictions, facts.OwnPrivileges[table.Name]...); fix != nil {
		return []Finding{{
			Code: problem.DestinationTableMissing, Severity: Warning, Advice: rowSecurityAdvice, Statements: fix,
			Message: "row security applies to the role on table " + table.SQL() + purpose,
		}}
	}
	return nil
}

// requireOwnTable blocks relays while the table is missing or the role may not use it.
func requireOwnTable(f facts.Facts, table facts.OwnTable, purpose, ifMissing string) []Finding {
	if !needsFix(f, table) {
		return nil
	}
	found := ownTableFinding(f, table, purpose, ifMissing)
	found.Code, found.Severity, found.Details = problem.TableMissing, Blocking, ownDetails[table.Name]
	if table.Exists {
		found.Code = problem.PermissionDenied
	}
	return []Finding{found}
}

// needsFix says whether the table is missing or the role lacks a grant for it. A missing USAGE on
// the outbox's schema does not count, because the rule Columns reports that.
func needsFix(f facts.Facts, table facts.OwnTable) bool {
	lacksSchemaUsage := !table.MayUseSchema && table.Schema != f.Table.Schema
	return !table.Granted || lacksSchemaUsage
}

// ownTableFinding returns the finding for a relayfleet_* table that is missing or lacks grants. It
// ends its message with purpose and, if there is no such table, with ifMissing.
func ownTableFinding(f facts.Facts, table facts.OwnTable, purpose, ifMissing string) Finding {
	chosen := sqlstore.OwnTables{OwnSchemas: sqlstore.OwnSchemas{table.Name: table.Schema}, AuditLacksName: f.Layout.AuditLacksName}
	grant := ddl.GrantOwnTables(f.Table, chosen, f.Server.Role, table.Name)
	if table.Exists {
		return Finding{Message: table.DescribeMissingGrants() + purpose, Advice: "grant it", Statements: []string{grant}}
	}
	statements := ddl.CreateOwnTable(table)
	if table.InsteadOf != "" {
		return Finding{
			Message: table.InsteadOf + purpose, Advice: "grant it, or let schema apply create " + table.SQL(),
			Statements: statements, additive: true,
		}
	}
	if !f.Caller.IsOwner { // The owner grants to the role that schema apply is given.
		statements = append(statements, grant)
	}
	return Finding{
		Message:    "there is no table " + table.SQL() + purpose + ifMissing,
		Advice:     "create it, and grant the relays' role " + facts.PrivilegesToGrant(table.Name, chosen) + " on it",
		Statements: statements, additive: true,
	}
}

// droppedByORM returns a hint that an ORM may have dropped a missing object. The hint goes into the
// finding's message, because a blocked relay does not log the advice.
func droppedByORM(f facts.Facts, fix string) string {
	if len(f.Planned) > 0 { // Relays have never served a table that lacks columns.
		return ""
	}
	return ". If it has existed, an ORM's migration has probably dropped it: " + fix
}
