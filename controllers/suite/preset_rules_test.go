package suite

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/admission"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestMistakesThatDependOnAPresetAreReportedAndNotRolledOut(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	before, settings := f.deployment(), f.settings()

	mistakes := presetMistakes(t)
	for i, mistake := range mistakes {
		written := unstructuredOf(t, f.outbox())
		mistake.change(written.Object)
		_, err := admission.Check(t.Context(), must(yaml.Marshal(written)))
		require.ErrorContains(t, err, mistake.want, mistake.name)
		// A quick run gives the operator a sample. The last mistake is the one that is corrected below.
		if !effort.Full() && i%8 != 0 && i != len(mistakes)-1 {
			continue
		}

		patch := must(json.Marshal([]any{object("op", "replace", "path", "/spec", "value", written.Object["spec"])}))
		require.NoError(t, admin.Patch(t.Context(), written, client.RawPatch(types.JSONPatchType, patch)), mistake.name)
		stalled := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonSettingsInvalid)
		require.Contains(t, stalled.Message, mistake.want, mistake.name)
		require.Equal(t, before.Spec, f.deployment().Spec, mistake.name)
	}
	require.Equal(t, settings, f.settings())
	f.waitForText(v1beta1.ConditionReady, conditions.ReasonSettingsInvalid, "the previous relays still publish")

	// The relays are still scaled and suspended, but the previous settings do not start again.
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MinReplicas = 3 })
	require.EqualValues(t, 3, *f.deployment().Spec.Replicas)
	for _, suspend := range []bool{true, false} {
		f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Suspend = suspend })
		require.Zero(t, *f.deployment().Spec.Replicas)
	}

	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Mapping.Columns = v1beta1.Columns{} })
	require.Nil(t, f.conditionOf(f.get(), v1beta1.ConditionStalled))
	f.waitForReplicas(3)
	require.Equal(t, before.Spec.Template, f.deployment().Spec.Template)
}

// presetMistakes are accepted by the API server, and refused by the rules of relay/settings.
func presetMistakes(t *testing.T) []invalid {
	t.Helper()
	spec := func(value any, path ...string) func(map[string]any) {
		return set(t, value, append([]string{"spec"}, path...)...)
	}
	queue, noStatus := spec("Queue", "mapping", "preset"), spec("", "mapping", "columns", "status")
	return []invalid{
		{name: "no fence", change: spec(object("generation", "", "claimToken", ""), "mapping", "columns"), want: "mapping.columns: map generation or claimToken"},
		{name: "filter on a written column", change: spec(object("column", "attempts", "values", []any{"0"}), "mapping", "filter"), want: "mapping.filter.column: "},
		{name: "onFailed without order", change: spec(object("mode", "None", "onFailed", "Skip"), "ordering"), want: "ordering.onFailed: is only for ordering.mode Key"},
		{name: "priority without a column", change: both(spec("Lab", "mapping", "preset"), spec(object("enabled", true), "priority")), want: "priority.enabled: needs a column"},
		{name: "order without a sequence", change: both(spec(object("mode", "Key"), "ordering"), spec("Token", "mapping", "preset")), want: "ordering.mode: Key needs a number that rises"},
		{name: "window without delete", change: spec(object("sentSeconds", int64(3600)), "retention"), want: "retention: sentSeconds and statuses are only for policy Delete"},
		{name: "delete failed rows", change: spec(object("policy", "Delete", "statuses", []any{"FAILED"}), "retention"), want: "are not done and must not be deleted"},
		{name: "delete codes unconsumed", change: both(spec("StatusCodes", "mapping", "preset"), spec(object("policy", "Delete"), "retention")), want: "retention.statuses: is required with preset StatusCodes"},
		{name: "delete codes that wait", change: both(spec("StatusCodes", "mapping", "preset"), spec(object("policy", "Delete", "statuses", []any{"0"}), "retention")), want: "are not done and must not be deleted"},
		{name: "no fence with preset Lab", change: spec(object("preset", "Lab", "columns", object("generation", "")), "mapping"), want: "mapping.columns: map generation or claimToken"},
		{name: "no fence with preset Token", change: spec(object("preset", "Token", "columns", object("claimToken", "")), "mapping"), want: "mapping.columns: map generation or claimToken"},
		{name: "claims not recognizable", change: spec(object("preset", "Lab", "statuses", object("inProgress", "")), "mapping"), want: "mapping.columns.claimToken: must be mapped where"},
		{name: "status of two states", change: spec(object("sent", "READY"), "mapping", "statuses"), want: "each state needs its own value"},
		{name: "code of two states", change: spec(object("preset", "StatusCodes", "statuses", object("failed", "2")), "mapping"), want: "each state needs its own value"},
		{name: "columns of one name", change: spec(object("attempts", "lease_until"), "mapping", "columns"), want: "a column that relays write cannot have a second role"},
		{name: "id that a claim writes", change: spec(object("id", "status"), "mapping", "columns"), want: "a column that relays write cannot have a second role"},
		{name: "order that a claim writes", change: spec(object("preset", "Lab", "columns", object("sequence", "generation")), "mapping"), want: "a column that relays write cannot have a second role"},
		{name: "age that a claim writes", change: spec(object("preset", "Debezium", "columns", object("createdAt", "next_attempt_at")), "mapping"), want: "a column that relays write cannot have a second role"},
		{name: "delete a renamed failed status", change: both(spec(object("failed", "DEAD"), "mapping", "statuses"), spec(object("policy", "Delete", "statuses", []any{"SENT", "DEAD"}), "retention")), want: "are not done and must not be deleted"},
		{name: "delete rows that are pending", change: both(spec("Token", "mapping", "preset"), spec(object("policy", "Delete", "statuses", []any{"PENDING"}), "retention")), want: "are not done and must not be deleted"},
		{name: "delete rows that are claimed", change: spec(object("policy", "Delete", "statuses", []any{"INPROGRESS"}), "retention"), want: "are not done and must not be deleted"},
		{name: "statuses with policy Keep", change: spec(object("policy", "Keep", "statuses", []any{"SENT"}), "retention"), want: "retention: sentSeconds and statuses are only for policy Delete"},
		{name: "order of a random id", change: both(spec(object("mode", "Key"), "ordering"), spec(object("preset", "Debezium", "columns", object("sequence", "")), "mapping")), want: "ordering.mode: Key needs a number that rises"},
		{name: "order of no sequence", change: both(spec(object("mode", "Key"), "ordering"), spec(object("preset", "Token", "columns", object("sequence", "")), "mapping")), want: "ordering.mode: Key needs a number that rises"},
		{name: "shards through a pooler", change: both(queue, spec("Transaction", "database", "pooling")), want: "connect directly or through a pooler in session mode, or use a preset with a status column"},
		{name: "no status through a pooler", change: both(noStatus, spec("Transaction", "database", "pooling")), want: "database.pooling: Transaction cannot hold the session locks"},
		{name: "exactly once in rows", change: spec("ExactlyOnce", "delivery"), want: "delivery: ExactlyOnce needs claims by shard"},
		{name: "shards and priority", change: both(queue, spec(true, "priority", "enabled")), want: "priority.enabled: is not available with claims by shard"},
		{name: "shards and a status column", change: both(queue, spec("state", "mapping", "columns", "status")), want: "mapping.columns.status: is not used with preset Queue"},
		{name: "shards and status values", change: both(queue, spec("DONE", "mapping", "statuses", "sent")), want: "mapping.statuses: are not used with claims by shard"},
		{name: "shards and deleted statuses", change: both(queue, spec([]any{"SENT"}, "retention", "statuses")), want: "retention.statuses: are not used with claims by shard"},
		{name: "shards without failedAt", change: both(queue, spec("", "mapping", "columns", "failedAt")), want: "mapping.columns.failedAt: must not be empty"},
		{name: "shards of a random id", change: both(noStatus, spec("Token", "mapping", "preset")), want: "mapping.columns.sequence: is required"},
		{name: "onFailed without a key", change: both(queue, spec("", "mapping", "columns", "key"), spec("Skip", "ordering", "onFailed")), want: "ordering.onFailed: is only for ordering.mode Key"},
		{name: "rows without a lease", change: spec("", "mapping", "columns", "leaseUntil"), want: "mapping.columns.leaseUntil: must not be empty"},
	}
}
