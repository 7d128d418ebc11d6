package ddl

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// RestoreMark returns the SQL that adds the lost column sentAt, and marks the rows that meet the
// condition. The column gets its name last, so that no relay sees it empty, and the application can
// write during the UPDATE. Waiting rows are not written: if their numbers are lost too, only their
// places in the table still show their order.
func RestoreMark(f facts.Facts, isPublished string) string {
	m, notFailed := f.Mapping, ""
	if f.HasColumn(m.FailedAt) {
		notFailed = f.Layout.Columns.IsUnset(m.FailedAt)
	}
	return fmt.Sprintf("BEGIN; ALTER TABLE %[1]s ADD COLUMN IF NOT EXISTS relay_restored timestamptz; COMMIT; "+
		"BEGIN; UPDATE %[2]s SET relay_restored = now() WHERE %[3]s; ALTER TABLE %[1]s RENAME relay_restored TO %[4]s; COMMIT;",
		f.Relation.Root, f.Target(), facts.And(isPublished, notFailed, f.Filter()), quoted(m.SentAt))
}
