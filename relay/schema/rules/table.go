package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// MissingTable blocks if the table does not exist. The finding says which other object has its
// name, where the table has gone, or how to create it. payload is the type of a new table's
// payload, or empty for that of the preset.
func MissingTable(payload string) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
		if f.Exists() {
			return nil, nil
		}
		holder, err := facts.LookUpName(ctx, db, f.Table)
		if err != nil {
			return nil, err
		}
		moved, wasMoved, err := facts.FindMovedTable(ctx, db, f)
		if err != nil {
			return nil, err
		}
		found := Finding{
			Code:     problem.TableMissing,
			Severity: Blocking,
			Message:  "there is no table " + f.Table.SQL(),
			Advice:   "create it, or name another",
		}
		switch {
		case holder.Kind != "":
			found.Message, found.Advice = fmt.Sprintf("%s is %s, and relays need a table", f.Table.SQL(), holder.Kind), "name a table"
			if len(holder.Reads) > 0 {
				found.Advice = "name the table behind it: " + list(holder.Reads)
			}
		case wasMoved:
			found.Details = problem.MovedTableDetails(moved.Schema, moved.Name)
			found.Message += ": the table that relays have served under that name has become " + moved.SQL()
			found.Advice = "correct the setting table, which is spec.table in an OutboxRelay"
		case len(f.ChangedRoles()) == 0:
			found.Statements, found.newSequence, err = ddl.CreatePreset(ctx, db, f, payload)
			if err != nil {
				return nil, err
			}
			found.additive = true
			if !holder.SchemaExists {
				found.Statements[0] = "CREATE SCHEMA " + quoted(f.Table.Schema) + ";\n" + found.Statements[0]
			}
		case f.Use.Preset != "":
			found.Details = f.ChangedRoles()
			found.Advice += "; " + WhyNotCreated(f.Outbox)
		}
		return []Finding{found}, nil
	}
}

// WhyNotCreated explains why schema apply cannot create the table, by naming the settings that
// differ from the preset. At least one must differ.
func WhyNotCreated(o facts.Outbox) string {
	var keys []string
	for _, role := range o.ChangedRoles() {
		keys = append(keys, outbox.SettingOf(role))
	}
	return "only the table of a preset can be created, and the mapping differs from preset " + o.Use.Preset + " in " + list(keys)
}

// maxLeaves is the most partitions for which one finding lists statements.
const maxLeaves = 20

// Unlogged warns of a table or partitions that a crash empties.
func Unlogged(f facts.Facts) []Finding {
	var names, statements []string
	for _, l := range f.Leaves {
		if !l.Unlogged || len(names) == maxLeaves {
			continue
		}
		names = append(names, l.Table().SQL())
		if !l.ReferencesUnlogged {
			statements = append(statements, "ALTER TABLE "+l.Table().SQL()+" SET LOGGED;")
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.Unlogged, Severity: Warning, Statements: statements,
		Message: "a crash or a fail-over of the server empties an UNLOGGED table, and its unpublished events are lost: " + list(names),
		Advice:  "make it logged, after the tables that it references; that rewrites the table under a lock",
	}}
}

// ChildTables says whether the rows of tables that inherit from the outbox are published.
func ChildTables(f facts.Facts) []Finding {
	if len(f.Relation.Children) == 0 {
		return nil
	}
	found := Finding{
		Code: problem.ChildTables, Severity: Warning,
		Message: "rows of tables that inherit from the table are not published: " + list(f.Relation.Children),
		Advice:  "no action is needed if they hold copies; if they are partitions that receive the events, map columns.partitionKey",
	}
	if f.Mapping.PartitionKey != "" {
		found.Message = "columns.partitionKey is mapped, so rows of tables that inherit from the table are published too: " +
			list(f.Relation.Children)
		found.Advice = "if they are partitions, give each the table's indexes; if they hold copies, end that by ALTER TABLE ... NO INHERIT"
	}
	return []Finding{found}
}

// maxReadPartitions is the most partitions that a claim may read without a warning. A statement
// takes about seven locks for each, and the server's lock table has 64 entries per connection.
const maxReadPartitions = 32

// ManyPartitions warns if each claim reads too many partitions.
func ManyPartitions(f facts.Facts) []Finding {
	read := len(f.Leaves) - len(f.Layout.Partitions.Skipped)
	if read <= maxReadPartitions {
		return nil
	}
	advice := "drop or detach old partitions once all their events are published, or use fewer and larger ones. " +
		"Only claims by shard skip empty partitions"
	if f.Mapping.ByShard() {
		advice = "drop or detach old partitions once all their events are published, or use fewer and larger ones. " +
			"Relays skip a partition whose file is empty, which takes a VACUUM (TRUNCATE, INDEX_CLEANUP ON) " +
			"after its last row is deleted, " +
			"if the table is partitioned on one level by adjacent ranges of a time, number or UUID in columns.partitionKey"
	}
	return []Finding{{
		Code: problem.ManyPartitions, Severity: Warning, Advice: advice,
		Message: fmt.Sprintf("each claim plans, locks and searches %d of the table's %d partitions, "+
			"which costs processor time and can fill the server's lock table",
			read, len(f.Leaves)),
	}}
}

// Autovacuum warns if dead rows can pile up, because claims scan their index entries.
func Autovacuum(f facts.Facts) []Finding {
	const maxDeadRows, million = 50_000, 1_000_000 // That many dead rows are tolerated in a table of a million rows.
	var statements []string
	for _, l := range f.Leaves {
		vacuumsTooRarely := !l.Vacuumed || l.Scale*million+l.Threshold > maxDeadRows
		if vacuumsTooRarely && len(statements) < maxLeaves {
			statements = append(statements, ddl.TuneAutovacuum(l.Table()))
		}
	}
	if len(statements) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.AutovacuumSlow, Severity: Warning, Statements: statements, additive: true,
		Message: "autovacuum is off for the table, or its threshold is too high: " +
			"every event leaves dead rows behind, and claims slow down with them",
		Advice: "set a fixed threshold and no cost delay; the server's autovacuum_naptime limits how often it runs",
	}}
}

// Truncation suggests turning vacuum_truncate off. It does not warn, because relays work well
// with PostgreSQL's default. Of the relays' own tables, only the journal and the crash table
// gather enough dead rows to be truncated.
func Truncation(f facts.Facts) []Finding {
	var statements []string
	for _, l := range f.Leaves {
		mayListMore := f.Caller.IsOwner || len(statements) < maxLeaves // Apply must fix every partition.
		if l.TruncatesByDefault && mayListMore {
			statements = append(statements, ddl.DisableTruncation(l.Table()))
		}
	}
	for _, own := range []facts.OwnTable{f.Journal(), f.Crashes()} {
		wouldFailInApply := f.Caller.IsOwner && !own.MayAlter
		if own.TruncatesByDefault && !wouldFailInApply {
			statements = append(statements, ddl.DisableTruncation(own.Table))
		}
	}
	if len(statements) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.VacuumTruncates, Severity: Info, Statements: statements, additive: true,
		Message: "autovacuum may truncate the table or the relays' own tables under an exclusive lock, " +
			"which can stop a standby's replay and cancel a pg_dump there",
		Advice: "turn truncation off; schema apply does it while writers go on",
	}}
}

// ReplicaIdentity blocks claims by shard if the table is logically replicated but has no replica
// identity. PostgreSQL then refuses the relays' updates and deletes.
func ReplicaIdentity(f facts.Facts) []Finding {
	var names []string
	for _, table := range f.WithoutReplicaIdentity {
		names = append(names, table.Name+" in publication "+quoted(table.Publication))
	}
	if len(names) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.ReplicaIdentityMissing, Severity: Blocking, Statements: setReplicaIdentities(f.WithoutReplicaIdentity),
		Message: "PostgreSQL refuses to update or delete rows of a published table without a replica identity: " + list(names),
		Advice:  "set a replica identity, or let the publication publish only inserts",
	}}
}

func setReplicaIdentities(tables []facts.PublishedTable) (statements []string) {
	for _, table := range tables {
		identity := "FULL"
		if table.HasPrimaryKey {
			identity = "DEFAULT"
		}
		statements = append(statements, fmt.Sprintf("ALTER TABLE %s REPLICA IDENTITY %s;", table.Name, identity))
	}
	return statements
}

// Subscriptions warns if logical replication fills the table, because relays on both sides would
// publish events twice. It does not block, because relays may be meant to run on the subscriber
// alone.
func Subscriptions(f facts.Facts) []Finding {
	if len(f.Related.Subscriptions) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.TableSubscribed, Severity: Warning,
		Message: "logical replication fills the table, by subscription " + list(f.Related.Subscriptions) +
			": if relays also serve the publisher's table, events are published twice, and the count of events in doubt misses that",
		Advice: "run relays on one side only. " +
			"For an upgrade, stop the publisher's relays, let the subscription catch up, and drop it before relays start here",
	}}
}

// Cascades warns of foreign keys that delete or change events. It does not advise RESTRICT, which
// would fail the application's statement while an event waits.
func Cascades(f facts.Facts) []Finding {
	var effects, statements []string
	for _, key := range f.Related.Cascades {
		effect := "deletes rows by ON DELETE CASCADE"
		if !key.Deletes {
			effect = "changes " + quotedList(key.Changes)
		}
		effects = append(effects, quoted(key.Name)+" of "+key.DefinedOn+" "+effect)
		statements = append(statements, "ALTER TABLE "+key.DefinedOn+" DROP CONSTRAINT "+quoted(key.Name)+";")
	}
	if len(effects) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.ForeignKeyCascades, Severity: Warning, Statements: statements,
		Message: "a foreign key loses or alters the unpublished events of a row that is deleted or updated: " + strings.Join(effects, "; "),
		Advice:  "drop the constraint, also from an ORM's model, and keep its columns: an event must outlive the row that it is about",
	}}
}

// MissingRetention blocks settings without a retention if the table keeps its published rows. It
// spares a relay that has started, which must go on until a rollout to Keep has replaced it.
func MissingRetention(f facts.Facts) []Finding {
	kept := f.Adoption.KeptFor
	if !f.LacksRetention() || kept == facts.NotKept || f.Caller.HasStarted {
		return nil
	}
	var details []string
	if kept != facts.KeptForever {
		details = []string{problem.SentSecondsDetail(int(kept))}
	}
	return []Finding{{
		Code: problem.RetentionMissing, Severity: Blocking, Details: details,
		Message: "the table keeps its published rows, but these settings have no retention.policy, so relays would delete them",
		Advice:  "in the OutboxRelay, or in a settings file that you pass with --config, " + problem.RetentionAdvice(details),
	}}
}

// KeptRows warns of triggers, rules and policies that can prevent the deletion of published rows.
func KeptRows(f facts.Facts) []Finding {
	causes := slices.Clone(f.Related.DeleteObstacles)
	if slices.ContainsFunc(f.Restrictions, func(r facts.Restriction) bool { return r.Command == "DELETE" }) {
		causes = append(causes, "row security")
	}
	if f.Use.Retention == nil || len(causes) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.RowsKept, Severity: Warning,
		Message: "published rows stay in the table, marked as sent, if one of these prevents their deletion: " + list(causes),
		Advice:  "remove the cause, or set retention.policy to Keep; to archive rows, use an AFTER DELETE trigger",
	}}
}

// Retention warns of foreign keys and of a missing grant, which keep relays from deleting published
// rows.
func Retention(f facts.Facts) (found []Finding) {
	if f.Use.Retention == nil {
		return nil
	}
	effect := "retention deletes nothing"
	if f.DeletesAtOnce() {
		effect = "relays mark published rows instead of deleting them"
	}
	if len(f.Related.ForeignKeys) > 0 {
		found = append(found, Finding{
			Code: problem.ForeignKeys, Severity: Warning,
			Message: "foreign keys reference the table, so " + effect + ": " + list(f.Related.ForeignKeys),
			Advice:  "drop them, or set retention.policy to Keep",
		})
	}
	if !f.Relation.MayDelete && !f.DeletesAtOnce() { // Otherwise DeleteGrant blocks.
		found = append(found, Finding{
			Code: problem.DeleteDenied, Severity: Warning,
			Message:    "the role may not delete, so retention deletes nothing",
			Advice:     "grant it",
			Statements: []string{ddl.GrantDelete(f.Table, f.Server.Role)},
		})
	}
	return found
}
