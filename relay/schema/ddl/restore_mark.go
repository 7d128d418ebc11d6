package ddl

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// RestoreMark returns the SQL that adds the lost column sentAt, and marks the rows that do not meet
// the condition isWaiting. It is one transaction, so that no relay sees the column empty. A default
// marks the rows, because updating a long history would keep the application waiting.
func RestoreMark(f facts.Facts, isWaiting string) string {
	m := f.Mapping
	if f.HasColumn(m.FailedAt) {
		isWaiting += " OR " + f.Layout.Columns.IsSet(m.FailedAt)
	}
	if f.Filter() != "" {
		isWaiting += " OR (" + f.Filter() + ") IS NOT TRUE"
	}
	return fmt.Sprintf("BEGIN; ALTER TABLE %[1]s ADD COLUMN %[2]s timestamptz DEFAULT now(); ALTER TABLE %[1]s ALTER %[2]s DROP DEFAULT; "+
		"UPDATE %[1]s SET %[2]s = NULL WHERE %[3]s; COMMIT;", f.Relation.Root, quoted(m.SentAt), isWaiting)
}
