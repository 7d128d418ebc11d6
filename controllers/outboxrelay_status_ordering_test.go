package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestSequenceThatDoesNotRiseIsInBothConditions(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Ordering.Mode = v1alpha1.OrderingKey })
	w.create(o)
	settings, err := resources.RenderSettings(o)
	require.NoError(t, err)
	pod := w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	for code, text := range map[report.Code]string{report.SequenceBehind: "below the numbers", report.ColumnsMistyped: "NO CYCLE"} {
		w.says(o, pod, schema(code, "sequence"))
		require.Contains(t, w.waitFor(v1alpha1.ConditionSchemaValid, metav1.ConditionFalse, string(code)).Message, text)
		require.Contains(t, w.waitFor(v1alpha1.ConditionKeyOrderKept, metav1.ConditionFalse, reasonSequenceNotRising).Message, "claim nothing")
	}
	w.says(o, pod, func(r *report.Report) {
		r.Settings, r.Partitions, r.Findings = settings.Hash, 4, []report.Code{report.SequenceUnverified}
	})
	require.Contains(t, w.waitFor(v1alpha1.ConditionKeyOrderKept, metav1.ConditionUnknown, reasonSequenceUnverified).Message, "grant SELECT")
}
