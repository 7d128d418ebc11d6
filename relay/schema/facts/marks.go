package facts

import (
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Mark is the part of a mapping that tells published rows from waiting and FAILED ones. Claims by
// shard have SentAt and FailedAt, and claims in rows have the other fields.
type Mark struct {
	SentAt, FailedAt string
	Status           string
	// Waiting holds the statuses ready and inProgress, in that order.
	Waiting, Failed []string
}

// Mark returns the mark of the settings.
func (o Outbox) Mark() Mark {
	m := o.Mapping
	if m.ByShard() {
		return Mark{SentAt: m.SentAt, FailedAt: m.FailedAt}
	}
	return Mark{Status: m.Status, Waiting: nonEmpty(m.Ready, m.InProgress), Failed: nonEmpty(m.Failed)}
}

func nonEmpty(values ...string) []string {
	return slices.DeleteFunc(values, func(value string) bool { return value == "" })
}

// Allows says whether an index that was built for the mark m also fits own, which is usually the
// mark of the settings. Both must name the same columns and the same statuses for waiting rows.
//
// The status for FAILED rows only counts if m has any: own's must then be one of them. So settings
// may add such a status to a table that had none, but may not change or remove it.
func (m Mark) Allows(own Mark) bool {
	hasSameColumns := m.SentAt == own.SentAt && m.FailedAt == own.FailedAt && m.Status == own.Status
	keepsFailed := len(m.Failed) == 0 || (len(own.Failed) > 0 && slices.Contains(m.Failed, own.Failed[0]))
	return hasSameColumns && slices.Equal(m.Waiting, own.Waiting) && keepsFailed
}

// HasUnpublished says whether the mark has that status for waiting or FAILED rows.
func (m Mark) HasUnpublished(status string) bool {
	return slices.Contains(m.Waiting, status) || slices.Contains(m.Failed, status)
}

// States returns the SQL conditions for the rows that the mark calls waiting, FAILED and published.
// Indexes do not show the status of published rows, so any other status counts as that.
func (m Mark) States(columns outbox.Columns) (waiting, failed, published string) {
	if m.Status == "" {
		unsent := columns.IsUnset(m.SentAt)
		return And(columns.IsUnset(m.FailedAt), unsent), And(columns.IsSet(m.FailedAt), unsent), columns.IsSet(m.SentAt)
	}
	isAnyOf := func(values []string) string { return columns.Comparable(m.Status) + outbox.IsAnyOf(values) }
	return isAnyOf(m.Waiting), isAnyOf(m.Failed), "NOT " + isAnyOf(slices.Concat(m.Waiting, m.Failed))
}
