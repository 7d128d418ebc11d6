package rules

import (
	"fmt"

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
		switch preset := facts.FittingPresetInRows(f.HasColumn); {
		case !f.Mapping.ByShard() && isQueueTable(f):
			return presetMismatch(f, string(settings.PresetQueue), "has no status column", "")
		case f.Use.Preset == string(settings.PresetQueue) && preset != "" && !isMovedToShards(f, hasChosenRows):
			// The settings say Queue, but the columns fit a preset that claims in rows, and nothing
			// shows that the user has switched on purpose.
			return presetMismatch(f, string(preset), "keeps its claims in rows",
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
	_, missing := facts.CountColumns(f.HasColumn, settings.PresetQueue.Mapping())
	hasClaimColumn := f.HasColumn(f.Mapping.Status) || f.HasColumn(f.Mapping.LeaseUntil)
	return missing == 0 && !hasClaimColumn && facts.FittingPresetInRows(f.HasColumn) == ""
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
