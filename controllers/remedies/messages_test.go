package remedies

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEveryRowGivesAMessage(t *testing.T) {
	t.Parallel()
	for _, row := range problem.Rows() {
		if row.Severity == problem.Info {
			continue
		}
		if row.Severity == problem.Warning {
			require.NotRegexp(t, placeholder, row.Message, "the message of the warning %s is not filled in", row.Code)
			continue
		}
		for _, variant := range append([]problem.Variant{{}}, row.Variants...) {
			message := Message(row, &v1beta1.OutboxRelaySpec{}, []string{variant.Detail})
			require.NotEmpty(t, message, row.Code)
			require.NotRegexp(t, placeholder, message, "%s has a placeholder that fill does not know", row.Code)
		}
	}
}

func TestSchemaWarningsAreTruncated(t *testing.T) {
	t.Parallel()
	require.Empty(t, WarningsNote(nil))
	require.Equal(t, "; warnings: an index is missing, perhaps dropped by an ORM whose model does not declare it (IndexMissing); relayfleet schema check prints the fix", WarningsNote([]problem.Code{problem.IndexMissing}))
	require.Contains(t, WarningsNote(problem.WarningCodes()), fmt.Sprintf("and %d more", len(problem.WarningCodes())-4))
}

func TestSchemaRemediesOfClaimsByShardNameTheObject(t *testing.T) {
	t.Parallel()
	message := func(code problem.Code, detail string) string {
		return Message(problem.Schema.Row(code), &v1beta1.OutboxRelaySpec{}, []string{detail})
	}
	require.Contains(t, message(problem.TableMissing, "crashes"), "relayfleet_crashes")
	require.Regexp(t, "an ORM's migration .* --own-schema", message(problem.TableMissing, "crashes"))
	require.Contains(t, message(problem.PermissionDenied, "crashes"), "relayfleet_crashes")
	require.Regexp(t, "schema apply --delivery ExactlyOnce .* a retention .* --config", message(problem.TableMissing, "journal"))
	for _, code := range []problem.Code{
		problem.TableMissing, problem.PermissionDenied, problem.RowSecurity, problem.Unlogged, problem.ReplicaIdentityMissing, problem.StatementRefused,
	} {
		require.Contains(t, message(code, "journal"), "relayfleet_journal", code)
	}
	require.Contains(t, message(problem.PermissionDenied, "delete"), "grant DELETE")
	require.Contains(t, message(problem.StatusNotAllowed, "constraint"), "a CHECK or a rule")
}

func TestPresetMismatchNamesOnlyAKnownPreset(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{}
	require.Contains(t, Message(problem.Schema.Row(problem.PresetMismatch), spec, backlog.ClampDetails([]string{"Lab"})), "the columns of preset Lab,")
	require.NotContains(t, Message(problem.Schema.Row(problem.PresetMismatch), spec, []string{"Forged"}), "Forged")
	remedy := Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: problem.PresetMismatch, Details: []string{"Token"}})
	require.Equal(t, "PresetMismatch", remedy.Reason)
	require.Contains(t, remedy.Message, "preset Token")
}

func TestProvisionSaysWhyATableIsNotCreated(t *testing.T) {
	t.Parallel()
	failure := report.ProvisionFailure{Step: report.StepTable, Code: problem.TableMissing, Details: []string{"partition_key"}}
	require.Contains(t, Provision(&v1beta1.OutboxRelaySpec{}, failure).Message, "but spec.mapping changes partition_key")
}

func TestRemediesByShard(t *testing.T) {
	t.Parallel()
	o := &v1beta1.OutboxRelay{}
	byShard(o)
	message := func(d problem.Dependency, code problem.Code, details ...string) string {
		return Message(d.Row(code), &o.Spec, details)
	}
	require.Contains(t, message(problem.Database, problem.PoolingMismatch), "connect directly")
	require.NotContains(t, message(problem.Database, problem.PoolingMismatch, problem.DetailOpenTransaction), "transaction mode")
	require.Contains(t, message(problem.Database, problem.CredentialsInvalid, "parameter_pgbouncer"), "connect directly")
	require.Contains(t, message(problem.Schema, problem.ColumnsMistyped, "sequence"), "ordering by key needs")
	o.Spec.Ordering.Mode = v1beta1.OrderingNone
	require.Contains(t, message(problem.Schema, problem.ColumnsMistyped, "sequence"), "claims by shard need")
}

func byShard(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetQueue }

func TestFullDiskIsNamedInBothConditions(t *testing.T) {
	t.Parallel()
	spec, details := &v1beta1.OutboxRelaySpec{}, []string{problem.DetailDiskFull}
	require.Contains(t, Message(problem.Database.Row(problem.DatabaseFailed), spec, details), "disk is full")
	_, message := NotPublishing(spec, report.Publishing{
		Code: problem.RowsNotServed, Cause: problem.DatabaseFailed, Dependency: string(problem.Database), Details: details,
	})
	require.Contains(t, message, "enlarge it or free space")
}

func TestJobThatRefusesToInventColumnsNamesTheCandidates(t *testing.T) {
	t.Parallel()
	details := backlog.ClampDetails([]string{problem.DetailRecordUnmapped, "key", "content_type", "candidate_AggregateId", "candidate_mime_type"})
	remedy := Provision(&v1beta1.OutboxRelaySpec{}, report.ProvisionFailure{Step: report.StepTable, Code: problem.ColumnsMissing, Details: details})
	require.Equal(t, "ColumnsMissing", remedy.Reason)
	require.Regexp(t, `its columns AggregateId, mime_type may hold .* set contentType, key to the right column, or to ""`, remedy.Message)
}

func TestRefusedRepairsNameWhatWasRenamed(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{}
	spec.Mapping.Preset = v1beta1.PresetLab
	message := func(code problem.Code, details ...string) string {
		return Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: code, Details: backlog.ClampDetails(details)}).Message
	}
	require.Regexp(t, "lacks columns aggregate_key, .* its columns record_key .* set key .* by hand",
		message(problem.ColumnsMissing, problem.DetailRecordUnmapped, "key", "candidate_record_key"))
	require.Regexp(t, `moved to "shop.events", .*: correct spec.table$`, message(problem.TableMissing, problem.MovedTableDetails("shop", "events")...))
	require.Contains(t, message(problem.TableMissing, problem.MovedTableDetails("shop", "my events")...), "renamed or moved, so")
}

func TestMissingColumnsHaveTheirMappedNames(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{}
	spec.Mapping.Preset = v1beta1.PresetLab
	require.Contains(t, Message(problem.Schema.Row(problem.ColumnsMissing), spec, []string{"key"}), "lacks columns aggregate_key:")
}

func TestPublishIsNamedOnlyWithItsEffect(t *testing.T) {
	t.Parallel()
	for effect, retention := range map[string]v1beta1.Retention{
		"deletes them at once": {}, "keeps them": {Policy: "Keep"}, "deletes them .* 600 seconds": {SentSeconds: 600},
	} {
		spec := &v1beta1.OutboxRelaySpec{Retention: retention}
		failure := report.ProvisionFailure{Step: report.StepTable, Code: problem.StatusUnmapped}
		require.Regexp(t, "suggested fields first.*Publish sends.*"+effect, Provision(spec, failure).Message)
		failure.Details = []string{"candidate_processed_at", "status"}
		require.Regexp(t, `"processed_at".*suggested fields first.*Publish sends.*`+effect, Provision(spec, failure).Message)
	}
}

func TestProvisionIsNotAdvisedIfItIsSet(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{Provision: v1beta1.Provision{Table: &v1beta1.ProvisionTable{}}}
	message := Message(problem.Schema.Row(problem.ColumnsMissing), spec, []string{"event_id"})
	require.Contains(t, message, "lacks columns event_id:")
	require.NotContains(t, message, "set spec.provision.table")
}

func TestDroppedColumnLeadsToTheRecoveryPageFirst(t *testing.T) {
	t.Parallel()
	for _, provision := range []v1beta1.Provision{{}, {Table: &v1beta1.ProvisionTable{}}} {
		for _, details := range [][]string{{"id"}, {problem.DetailServed, "id"}, {problem.DetailRecordUnmapped, "topic", "candidate_note"}} {
			message := Message(problem.Schema.Row(problem.ColumnsMissing), &v1beta1.OutboxRelaySpec{Provision: provision}, details)
			require.Regexp(t, "leave the mapping alone and follow docs/guides/migrations-recovery.md; otherwise.* spec.mapping", message)
		}
	}
	require.FileExists(t, "../../docs/guides/migrations-recovery.md")
}

func TestServedTableGetsNoSuggestionAndNoFalseColumn(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{Provision: v1beta1.Provision{Table: &v1beta1.ProvisionTable{}}}
	message := func(code problem.Code, details ...string) string {
		return Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: code, Details: backlog.ClampDetails(details)}).Message
	}
	for _, code := range []problem.Code{problem.ColumnsMissing, problem.ColumnsMistyped, problem.ColumnsUnwritable} {
		for _, details := range [][]string{nil, {"sequence"}, {"filter"}, {problem.DetailRecordUnmapped, "topic", "candidate_stream"}} {
			require.Equal(t, message(code, details...), message(code, append(details, problem.DetailServed)...))
		}
	}
	for _, details := range [][]string{nil, {"status", "candidate_processed_at"}} {
		text := message(problem.StatusUnmapped, append(details, problem.DetailServed)...)
		require.Regexp(t, "set spec.provision.table.existingRows.*Publish sends.*deletes them at once", text)
		require.NotContains(t, text, "suggest")
	}
}
