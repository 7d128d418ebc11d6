package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEveryMappingMismatchLeadsToSuggest(t *testing.T) {
	t.Parallel()
	commandFor := func(code problem.Code, details ...string) string {
		s := scopeWith(outbox(), reporting(func(r *report.Report) { r.Schema = report.Health{Code: code, Details: details} }))
		s.relay.Namespace, s.observation.CurrentPod = "shop", "current"
		return resources.FindExecCommand(meta.FindStatusCondition(s.status(s.relay.Status).Conditions, "Ready").Message)
	}
	for _, code := range []problem.Code{
		problem.PresetMismatch, problem.ColumnsMissing, problem.ColumnsMistyped, problem.ColumnsUnwritable,
		problem.StatusUnmapped, problem.StatusNotAllowed, problem.IDNotUnique,
	} {
		assert.Contains(t, commandFor(code), "current -c relay -- /relayfleet schema suggest --spec", code)
	}
	assert.Contains(t, commandFor(problem.ColumnsMissing, problem.DetailMarkLost), "schema check")
	assert.Contains(t, commandFor(problem.ColumnsMissing, problem.DetailMarkUnfinished), "schema check")
	assert.Contains(t, commandFor(problem.ColumnsMissing, problem.DetailServed, "topic"), "schema check")
	assert.Contains(t, commandFor(problem.StatusUnmapped, problem.DetailServed), "schema check")
	assert.Contains(t, commandFor(problem.PermissionDenied), "schema check")
}
