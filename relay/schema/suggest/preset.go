package suggest

import (
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// findPreset returns Lab, StatusCodes or Token if the table has the columns of that preset, and
// otherwise "". It agrees with the finding PresetMismatch, which sends users here.
func (g *guesser) findPreset(s state) settings.Preset {
	if s.status == nil || g.isDebezium() {
		return ""
	}
	if g.hasStatusCodes(s.status) {
		return settings.PresetStatusCodes
	}
	preset := facts.FittingPresetInRows(g.table.hasColumn)
	if !slices.Contains([]settings.Preset{settings.PresetLab, settings.PresetStatusCodes, settings.PresetToken}, preset) {
		return ""
	}
	return preset
}

// consumerCodes are the statuses of preset StatusCodes that a consumer gives to published rows.
var consumerCodes = []string{"4", "5"}

// hasStatusCodes reports whether the table has the numbers of preset StatusCodes, and the columns
// by which its poller selects rows. Such a table often has no lease. What the numbers mean is still
// a question for the user.
func (g *guesser) hasStatusCodes(status *Column) bool {
	m := settings.PresetStatusCodes.Mapping()
	hasNames := status.Name == m.Status && all([]string{m.ID, m.Priority, m.NextAttemptAt}, g.table.hasColumn)
	isCode := func(v string) bool { return statusesOf(m).has(v) || slices.Contains(consumerCodes, v) }
	startsReady := status.Default == "" || status.defaultValue() == m.Ready
	return hasNames && status.isInteger() && startsReady && all(knownValues(status), isCode)
}

func statusesOf(m settings.TableMapping) statuses {
	return statuses{ready: m.Ready, inProgress: m.InProgress, sent: m.Sent, failed: m.Failed}
}

// notePriority reserves the priority column of the preset. The choice stays with the user, because
// priorities rule out ordering by key.
func (g *guesser) notePriority() {
	if c := g.table.column(g.preset.Mapping().Priority); c != nil {
		g.taken[c] = true
		g.note("Relays ignore the column %s. To send urgent rows first, set priority: {enabled: true}, and remove any ordering.mode Key.",
			scalar(c.Name))
	}
}

// hideImpliedColumns leaves out the columns that the preset maps in the same way, so that the user
// sees where the table differs from it.
func (g *guesser) hideImpliedColumns() {
	if g.preset == "" {
		return
	}
	implied := map[string]string{}
	for _, mapped := range g.preset.Mapping().MappedColumns() {
		implied["mapping."+outbox.SettingOf(mapped.Role)] = mapped.Column
	}
	for i, e := range g.Entries {
		isColumn := strings.HasPrefix(e.Key, "mapping.columns.")
		g.Entries[i].isImplied = isColumn && e.Kind == Guessed && e.Value == scalar(implied[e.Key])
	}
}
