package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// applyAndWarn returns the warnings, which must precede every statement, and the notes.
func applyAndWarn(t *testing.T, d database.Database, use schema.Use, dryRun bool) (warnings []report.Publication, notes []string) {
	t.Helper()
	hasBegun := false
	use.Preset = "Queue"
	left, err := ownerChecker(t, d, use).Apply(t.Context(), schema.Changes{
		DryRun: dryRun, OwnSchema: true, Role: d.Role, Show: func(string) { hasBegun = true },
		Note: func(sentence string) { notes = append(notes, sentence) },
		Warn: func(p report.Publication) {
			require.False(t, hasBegun)
			warnings = append(warnings, p)
		},
	})
	require.NoError(t, err)
	require.True(t, dryRun || len(left.Findings) == 0, left.Findings)
	return warnings, notes
}

func TestApplyFirstNamesWhatSubscribersNeed(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, outbox.Table{Schema: "Shop 1", Name: `out"box`})
	d.Mapping = settings.PresetQueue.Mapping()
	database.Exec(t, d.Owner, `CREATE TABLE "Shop 1".orders ()`)
	execAsSuperuser(t, d, `CREATE PUBLICATION "all ""of"" it" FOR ALL TABLES; CREATE PUBLICATION shop FOR TABLES IN SCHEMA public, "Shop 1";
		CREATE PUBLICATION elsewhere FOR TABLES IN SCHEMA public; CREATE PUBLICATION orders FOR TABLE "Shop 1".orders`)
	const all, own = `"all ""of"" it"`, `"relayfleet"."relayfleet_`
	table := []string{d.Table.SQL()}
	for _, dryRun := range []bool{true, false} {
		warnings, _ := applyAndWarn(t, d, byShard, dryRun)
		require.Equal(t, []report.Publication{
			{Name: all, NewTables: []string{table[0], own + `crashes"`, own + `replay"`, own + `destination"`}}, {Name: `"shop"`, NewTables: table},
		}, warnings)
	}
	warnings, _ := applyAndWarn(t, d, byShard, false)
	require.Empty(t, warnings, "nothing is new")

	exactlyOnce := byShard
	exactlyOnce.ExactlyOnce = true
	warnings, _ = applyAndWarn(t, d, exactlyOnce, true)
	require.Equal(t, []report.Publication{{Name: all, NewTables: []string{own + `journal"`}}}, warnings)

	database.Exec(t, d.Owner, "ALTER TABLE "+table[0]+" DROP last_error; ALTER TABLE relayfleet.relayfleet_replay DROP discarded_row")
	warnings, _ = applyAndWarn(t, d, byShard, true)
	require.Equal(t, []report.Publication{
		{Name: all, AlteredTables: []string{table[0], own + `replay"`}}, {Name: `"shop"`, AlteredTables: table},
	}, warnings)
}

func TestApplyGoesOnIfPublicationsCannotBeRead(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	execAsSuperuser(t, d, `CREATE PUBLICATION everything FOR ALL TABLES; CREATE PUBLICATION shop FOR TABLES IN SCHEMA public;
		REVOKE ALL ON pg_publication_namespace FROM PUBLIC`)
	warnings, notes := applyAndWarn(t, d, byShard, true)
	require.Len(t, warnings, 1, "the publication of all tables is still known")
	require.Regexp(t, `could not be read: .*pg_publication_namespace.*"public"."outbox"`, notes)

	execAsSuperuser(t, d, "REVOKE ALL ON pg_publication, pg_publication_tables FROM PUBLIC")
	warnings, notes = applyAndWarn(t, d, byShard, false)
	require.Empty(t, warnings)
	require.Regexp(t, `could not be read: .*"public"."outbox"`, notes)

	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	require.NoError(t, checker.Check(t.Context()))
	database.Exec(t, d.Owner, "ALTER TABLE outbox REPLICA IDENTITY NOTHING")
	require.ErrorContains(t, checker.Check(t.Context()), "replica identity")
}
