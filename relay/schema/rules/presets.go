package rules

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// OtherPreset blocks if the table was made for claims by shard and the settings claim in rows, or
// the reverse. The default preset depends on the version of the resource or the settings file, so
// changing only that version can cause this. hasChosenRows says that the user is deciding about the
// existing rows.
func OtherPreset(hasChosenRows bool) Rule {
	return func(f facts.Facts) []Finding {
		switch preset := fittingPresetInRows(f); {
		case !f.Mapping.ByShard() && isQueueTable(f):
			return presetMismatch(f, string(settings.PresetQueue), "has no status column", "")
		case f.Use.Preset == string(settings.PresetQueue) && preset != "" && !isMovedToShards(f, hasChosenRows):
			// The settings say Queue, but the columns fit a preset that claims in rows, and nothing
			// shows that the user has switched on purpose.
			return presetMismatch(f, preset, "keeps its claims in rows",
				`. To claim this table by shard on purpose, also set mapping.columns.status to ""`)
		}
		return nil
	}
}

func presetMismatch(f facts.Facts, preset, trait, alternative string) []Finding {
	return []Finding{{
		Code: problem.PresetMismatch, Severity: Blocking, Details: []string{preset},
		Message: fmt.Sprintf("the settings have preset %s, but table %s has the columns of preset %s, which %s",
			f.Use.Preset, f.Table.SQL(), preset, trait),
		Advice: "set mapping.preset to " + preset + " only if the table was created from that preset" + alternative,
	}}
}

// isQueueTable says whether the table looks like that of preset Queue. It is false if the mapped
// status or lease column exists, which suggests an incomplete table for claims in rows.
func isQueueTable(f facts.Facts) bool {
	_, missing := countColumns(f, settings.PresetQueue.Mapping())
	hasClaimColumn := f.HasColumn(f.Mapping.Status) || f.HasColumn(f.Mapping.LeaseUntil)
	return missing == 0 && !hasClaimColumn && fittingPresetInRows(f) == ""
}

// fittingPresetInRows returns the preset with claims in rows that best matches the table, or "".
// The table must have that preset's status, lease, and generation or token columns. A status column
// alone could be the application's.
func fittingPresetInRows(f facts.Facts) (best string) {
	var bestScore int
	for _, name := range settings.Presets() {
		m := settings.Preset(name).Mapping()
		canIdentifyClaim := f.HasColumn(m.Generation) || f.HasColumn(m.ClaimToken)
		if !f.HasColumn(m.Status) || !f.HasColumn(m.LeaseUntil) || !canIdentifyClaim {
			continue
		}
		if present, missing := countColumns(f, m); best == "" || present-missing > bestScore {
			best, bestScore = name, present-missing
		}
	}
	return best
}

func countColumns(f facts.Facts, m outbox.Mapping) (present, missing int) {
	for _, mapped := range m.MappedColumns() {
		if f.HasColumn(mapped.Column) {
			present++
		} else {
			missing++
		}
	}
	return present, missing
}

// isMovedToShards says whether the user has deliberately switched a table from claims in rows to
// claims by shard. Mapping the status to "" proves it. Weaker signs, such as an adoption record,
// may be stale, so they count only if the user has also altered the columns to pass StateColumns.
func isMovedToShards(f facts.Facts, hasChosenRows bool) bool {
	if f.Use.OmitsStatus {
		return true
	}
	hasTraceOfRelays := f.Adoption.State != "" || f.IsServed() || f.IsOfEarlierVersion()
	isAdopted := hasChosenRows || hasTraceOfRelays
	return isAdopted && len(StateColumns(f)) == 0
}
