package ddl

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// RestoreMark returns the SQL that adds the lost column sentAt, and marks the rows that meet the
// condition. The column gets its name last, so that no relay sees it empty, and the application can
// write during the UPDATE. Waiting rows are not written: if their numbers are lost too, only their
// places in the table still show their order.
//
// A partition can only get the column together with its siblings, whose fleets would take it as
// restored too. So the same transaction marks their rows that meet isPublishedInSibling.
func RestoreMark(f facts.Facts, isPublished, isPublishedInSibling string) string {
	m, notFailed := f.Mapping, ""
	if f.HasColumn(m.FailedAt) {
		notFailed = f.Layout.Columns.IsUnset(m.FailedAt)
	}
	const update = "UPDATE %s SET relay_restored = now() WHERE %s;"
	updates := fmt.Sprintf(update, f.Target(), facts.And(isPublished, notFailed, f.Filter()))
	if f.Relation.IsPartition {
		isInSibling := "tableoid NOT IN (SELECT relid FROM pg_partition_tree(" + literal(f.Table.SQL()) + "))"
		updates += " " + fmt.Sprintf(update, f.Relation.Root, facts.And(isPublishedInSibling, notFailed, isInSibling))
	}
	return WithLockTimeout("ALTER TABLE %s ADD COLUMN IF NOT EXISTS relay_restored timestamptz;", f.Relation.Root) + " " +
		WithLockTimeout("%s ALTER TABLE %s RENAME relay_restored TO %s;", updates, f.Relation.Root, quoted(m.SentAt))
}

// InterimFlagDefault is the default of a flag while ClearMark runs, as PostgreSQL prints it.
const InterimFlagDefault = "(NOT true)"

// ClearMark returns the statement that fixes a column sentAt which is set in new rows. It makes
// the changes to the column, and clears it in the rows that the user names as never sent.
//
// The changes are committed first, so that the application can write during the UPDATE. Until that
// is done, the column has a default that marks no row, but for which the check still refuses it.
// The placeholder has two words, because only a syntax error stops a DO block before it begins.
func ClearMark(f facts.Facts, changes []string) string {
	name, columns := f.Mapping.SentAt, f.Layout.Columns
	unset, interim := "NULL", "nullif(now(), now())"
	if columns.IsFlag(name) {
		unset, interim = "false", InterimFlagDefault
	}
	return doBlock("clear_mark", facts.Fragments{
		"Table": f.Relation.Root, "Column": quoted(name), "IsSet": columns.IsSet(name),
		"Changes": changes, "Unset": unset, "Interim": interim,
	})
}
