package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// withPreset gives d the mapping of a preset, and returns the use that settings with only that
// preset have.
func withPreset(d *database.Database, preset settings.Preset) (use schema.Use) {
	d.Mapping = preset.Mapping()
	if d.Mapping.ByShard() {
		use = byShard
	}
	use.Preset = string(preset)
	return use
}

func requireMismatch(t *testing.T, d database.Database, use schema.Use, fits string) {
	t.Helper()
	relay := schema.New(d.Open(t), d.Table, d.Mapping, use)
	requireProblem(t, relay.Check(t.Context()), problem.PresetMismatch, fits)
	findings := checkAll(t, relay).Findings
	require.Len(t, findings, 1, "no fix may alter the table")
	require.Contains(t, findings[0].Advice, "set mapping.preset to "+fits)
	requireProblem(t, requireRefusal(t, d, use).Refusal(), problem.PresetMismatch, fits)
}

func TestTableOfAnotherPresetIsLeftAloneUnderQueue(t *testing.T) {
	t.Parallel()
	for _, preset := range effort.EveryNth(5, presets) {
		t.Run(preset, func(t *testing.T) {
			d := database.NewPreset(t, preset, publicOutbox)
			use := withPreset(&d, settings.PresetQueue)
			requireMismatch(t, d, use, preset)

			left, err := ownerChecker(t, d, use).Apply(t.Context(), schema.Changes{ExistingRows: schema.PublishRows})
			require.NoError(t, err)
			requireProblem(t, left.Refusal(), problem.PresetMismatch, preset)
		})
	}
}

func TestQueueTableIsLeftAloneUnderTheDefaultOfVersion1(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	requireMismatch(t, d, withPreset(&d, settings.PresetRelayfleet), "Queue")
}

// newPreparedForShards makes a Relayfleet table that no other rule keeps from being claimed by
// shard.
func newPreparedForShards(t *testing.T) (database.Database, schema.Use) {
	d := database.New(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox ALTER attempts DROP NOT NULL, ALTER attempts DROP DEFAULT,
		ALTER next_attempt_at DROP NOT NULL, ALTER next_attempt_at DROP DEFAULT, DROP CONSTRAINT outbox_check1; DROP INDEX outbox_failed`)
	use := withPreset(&d, settings.PresetQueue)
	requireMismatch(t, d, use, "Relayfleet")
	return d, use
}
