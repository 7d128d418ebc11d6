package facts

import (
	"slices"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// furtherRoles are the purposes, such as topic or header, for which a new table can get text
// columns that its preset lacks. The application fills these columns.
var furtherRoles = []string{
	"topic", "topic_part", "content_type", "header", "filter", settings.RoleRecordName, settings.RoleEventType, settings.RoleTraceContext,
}

// FurtherColumns returns the columns that the settings name in addition to those of the preset.
func (o Outbox) FurtherColumns() (names []string) {
	ofPreset := settings.Preset(o.Use.Preset).Mapping().MappedColumns()
	for _, mapped := range o.Mapping.MappedColumns() {
		isOfPreset := slices.ContainsFunc(ofPreset, func(c settings.MappedColumn) bool { return c.Column == mapped.Column })
		if slices.Contains(furtherRoles, mapped.Role) && !isOfPreset && !slices.Contains(names, mapped.Column) {
			names = append(names, mapped.Column)
		}
	}
	return names
}

// ChangedRoles lists the column roles, such as "payload", that are mapped differently than in the
// preset. If there are any, the preset's DDL does not fit the mapping. It ignores furtherRoles, and
// reports changed status values as "statuses".
func (o Outbox) ChangedRoles() (roles []string) {
	m, preset := o.Mapping, settings.Preset(o.Use.Preset).Mapping()
	if m.Priority == "" { // The column is mapped only while priorities are enabled.
		preset.Priority = ""
	}
	own, ofPreset := m.MappedColumns(), preset.MappedColumns()
	for _, c := range slices.Concat(own, ofPreset) {
		isKept := slices.Contains(own, c) && slices.Contains(ofPreset, c)
		// Each role that is mapped differently from the preset is listed once, except for the roles
		// that only add a column to it.
		if !isKept && !slices.Contains(furtherRoles, c.Role) && !slices.Contains(roles, c.Role) {
			roles = append(roles, c.Role)
		}
	}
	hasPresetStatuses := m.Ready == preset.Ready && m.InProgress == preset.InProgress && m.Sent == preset.Sent && m.Failed == preset.Failed
	switch {
	case m.ByShard() != preset.ByShard(): // The other differences follow from this one.
		return []string{"status"}
	case !hasPresetStatuses:
		return append(roles, "statuses")
	}
	return roles
}

// FittingPresetInRows returns the preset with claims in rows that best matches a table, or "". The
// table must have that preset's status, lease, and generation or token columns. A status column
// alone could be the application's.
func FittingPresetInRows(hasColumn func(name string) bool) (best settings.Preset) {
	var bestScore int
	for _, name := range settings.Presets() {
		m := settings.Preset(name).Mapping()
		canIdentifyClaim := hasColumn(m.Generation) || hasColumn(m.ClaimToken)
		if !hasColumn(m.Status) || !hasColumn(m.LeaseUntil) || !canIdentifyClaim {
			continue
		}
		if present, missing := CountColumns(hasColumn, m); best == "" || present-missing > bestScore {
			best, bestScore = settings.Preset(name), present-missing
		}
	}
	return best
}

// CountColumns returns how many of the mapped columns a table has, and how many it lacks.
func CountColumns(hasColumn func(name string) bool, m settings.TableMapping) (present, missing int) {
	for _, mapped := range m.MappedColumns() {
		if hasColumn(mapped.Column) {
			present++
		} else {
			missing++
		}
	}
	return present, missing
}
