package settings

import (
	"errors"
	"fmt"
	"slices"
)

// behaviour checks delivery, ordering, priority, retention and wake-up against each other.
func (p *problems) behaviour(s Settings, m TableMapping) {
	oneOf(p, "delivery", s.Delivery, AtLeastOnce, ExactlyOnce)
	p.check(s.Delivery != ExactlyOnce || m.ByShard(), "delivery",
		"ExactlyOnce needs claims by shard, because the next owner of a shard repeats its unfinished batch: "+
			"use a table without a status column, such as preset Queue, or leave delivery out")
	oneOf(p, "ordering.mode", s.Ordering.Mode, OrderNone, OrderKey)
	if s.Ordering.Mode == OrderKey {
		oneOf(p, "ordering.onFailed", s.Ordering.OnFailed, Halt, Skip)
		p.check(m.ByShard() || s.Mapping.hasRisingColumn(), "ordering.mode",
			"Key needs a number that rises with every insert: map mapping.columns.sequence")
	} else {
		p.check(s.Ordering.OnFailed == "", "ordering.onFailed", "is only for ordering.mode Key")
	}
	if s.Priority.Enabled {
		between(p, "priority.oldestPercent", s.Priority.OldestPercent, 1, 50)
	} else {
		p.check(s.Priority.OldestPercent == 0, "priority.oldestPercent", "is only for priority.enabled true")
	}
	p.features(m, s.Ordering.Mode == OrderKey, s.Priority.Enabled, s.Retention.Statuses)
	p.retention(s)
	oneOf(p, "wakeUp.mode", s.WakeUp.Mode, WakeUpAuto, WakeUpPoll, WakeUpNotify)
	if s.WakeUp.Mode == WakeUpNotify {
		p.identifier("wakeUp.channel", s.WakeUp.Channel)
		p.check(s.Database.Pooling != PoolingTransaction, "wakeUp.mode", "Notify contradicts database.pooling Transaction: such a pooler passes no notifications on")
	} else {
		p.check(s.WakeUp.Channel == "", "wakeUp.channel", "is only for wakeUp.mode Notify")
	}
}

// hasRisingColumn is false for the random IDs of Token and Debezium, unless a sequence is mapped.
func (m Mapping) hasRisingColumn() bool {
	sequence := m.Columns.Sequence
	switch m.Preset {
	case PresetToken:
		return sequence != nil && *sequence != ""
	case PresetDebezium:
		return sequence == nil || *sequence != ""
	default:
		return true
	}
}

func (p *problems) retention(s Settings) {
	r := s.Retention
	oneOf(p, "retention.policy", r.Policy, RetentionKeep, RetentionDelete)
	if r.Policy != RetentionDelete {
		p.check(r.SentSeconds == 0 && len(r.Statuses) == 0, "retention", "sentSeconds and statuses are only for policy Delete")
		return
	}
	if r.SentSeconds != 0 {
		between(p, "retention.sentSeconds", r.SentSeconds, 60, 31536000)
	}
	p.check(len(r.Statuses) > 0 || s.Mapping.ByShard() || s.Mapping.Preset != PresetStatusCodes, "retention.statuses",
		"is required with preset StatusCodes: what is SENT (2) there is not consumed yet; write [\"4\"] to delete what is")
	p.deletable(r.Statuses)
}

func (p *problems) deletable(statuses []string) {
	const path = "retention.statuses"
	p.check(len(statuses) <= 5, path, "must have at most 5 entries")
	for i, status := range statuses {
		entry := fmt.Sprintf("%s[%d]", path, i)
		p.identifier(entry, status)
		p.check(!slices.Contains(statuses[:i], status), entry, "%q is there twice", status)
	}
}

// Supports checks ordering by key, priorities and the statuses that retention deletes against the mapping.
// Parse includes the check.
func (m TableMapping) Supports(byKey, byPriority bool, deleted []string) error {
	var p problems
	p.features(m, byKey, byPriority, deleted)
	return errors.Join(p...)
}

func (p *problems) features(m TableMapping, byKey, byPriority bool, deleted []string) {
	p.check(!byKey || m.Key != "", "ordering.mode", "Key needs a key: map mapping.columns.key")
	if m.ByShard() {
		p.check(!byPriority, "priority.enabled", "is not available with claims by shard: "+useRows)
		p.check(len(deleted) == 0, "retention.statuses", "are not used with claims by shard: remove them")
		return
	}
	p.check(!byKey || !byPriority, "priority.enabled", "contradicts ordering.mode Key: an urgent event would overtake earlier ones of its key")
	p.check(!byPriority || m.Priority != "", "priority.enabled", "needs a column: map mapping.columns.priority")
	for _, status := range []string{m.Ready, m.InProgress, m.Failed} {
		p.check(status == "" || !slices.Contains(deleted, status), "retention.statuses", "rows with status %q are not done and must not be deleted", status)
	}
}
