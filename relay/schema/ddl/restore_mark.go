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
	return fmt.Sprintf("BEGIN; ALTER TABLE %[1]s ADD COLUMN IF NOT EXISTS relay_restored timestamptz; COMMIT; "+
		"BEGIN; %[2]s ALTER TABLE %[1]s RENAME relay_restored TO %[3]s; COMMIT;",
		f.Relation.Root, updates, quoted(m.SentAt))
}
