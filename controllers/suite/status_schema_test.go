package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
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
	})
	f.startOperator()
	f.markDeployed(1)
	c := f.waitFor(v1alpha1.ConditionSchemaValid, metav1.ConditionTrue, conditions.ReasonValid)
	require.Equal(t, `table "public.outbox" can serve as an outbox; warnings: some claimed rows have no lease, so no relay picks them up (RowsWithoutLease), `+
		`an index is missing, perhaps dropped by an ORM whose model does not declare it (IndexMissing); relayfleet schema check prints the fix`, c.Message)
	f.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
}
