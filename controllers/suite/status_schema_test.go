package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestSchemaValidListsWarnings(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, func(r *report.Report) {
		r.Findings = []problem.Code{problem.IndexMissing, "<b>", problem.RowsWithoutLease}
		r.MissingIndexes = []string{"outbox_shards", "<b>"}
	})
	f.startOperator()
	f.markDeployed(1)
	c := f.waitFor(v1beta1.ConditionSchemaValid, metav1.ConditionTrue, conditions.ReasonIndexesMissing)
	require.Contains(t, c.Message, `table "public.outbox" can serve as an outbox, but the relays lack indexes that they need (outbox_shards); `+
		`warnings: some claimed rows have no lease, so no relay picks them up (RowsWithoutLease), `+
		`an index is missing, perhaps dropped by an ORM whose model does not declare it (IndexMissing); relayfleet schema check prints the fix`)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
}
