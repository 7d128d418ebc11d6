package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// replay is a valid OutboxReplay.
func replay(t *testing.T, namespace string) *unstructured.Unstructured {
	t.Helper()
	object := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte(`
metadata: {name: after-the-outage}
spec:
  relay: {name: orders}
  selection: {failedBefore: "2026-12-01T10:00:00Z"}
  reason: the consumer's bug is fixed
  requestedBy: the payments team
`), &object.Object))
	object.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind("OutboxReplay"))
	object.SetNamespace(namespace)
	return object
}

func invalidReplays(t *testing.T) []invalid {
	t.Helper()
	spec := func(value any, path ...string) func(map[string]any) {
		return set(t, value, append([]string{"spec"}, path...)...)
	}
	return []invalid{
		{name: "name too long", change: set(t, strings.Repeat("a", 51), "metadata", "name"), want: "use at most 50 characters"},
		{name: "name with a dot", change: set(t, "a.b", "metadata", "name"), want: "'-' in place of '.'"},
		{name: "no relay", change: spec(nil, "relay"), want: "spec.relay: Required value"},
		{name: "relay elsewhere", change: spec("other/orders", "relay", "name"), want: "write the name of an object in this namespace"},
		{name: "no selection", change: spec(nil, "selection"), want: "spec.selection: Required value"},
		{name: "no failedBefore", change: spec(object(), "selection"), want: "write one of failedBefore and until"},
		{name: "two ends", change: spec("2026-12-01T10:00:00Z", "selection", "until"), want: "write one of failedBefore and until"},
		// An older CRD or operator would drop these fields, and be left with a valid, wider selection.
		{name: "topics with failedBefore", change: spec([]any{"ordres"}, "selection", "topics"), want: "write until in place of failedBefore"},
		{name: "since with failedBefore", change: spec("2026-12-01T09:00:00Z", "selection", "since"), want: "write until in place of failedBefore"},
		{name: "markFailed without topics", change: spec(true, "markFailed"), want: "markFailed needs selection.topics"},
		{name: "markFailed and discard", change: both(spec(true, "markFailed"), spec(true, "discard")), want: "write one of markFailed, discard and republish"},
		{name: "an empty range", change: spec(map[string]any{"since": "2026-12-01T10:00:00Z", "until": "2026-12-01T10:00:00Z"}, "selection"), want: "since must be before until"},
		{name: "failedBefore is not a time", change: spec("yesterday", "selection", "failedBefore"), want: "must be of type date-time"},
		// The format of the schema takes these two. The operator could not read them, and with them no
		// list that they are in.
		{name: "a time in small letters", change: spec("2026-12-01t10:00:00z", "selection", "failedBefore"), want: "write a time as 2026-12-01T10:00:00Z"},
		{name: "invalid time zone", change: spec("2026-12-01T10:00:00+99:99", "selection", "failedBefore"), want: "write a time as 2026-12-01T10:00:00Z"},
		{name: "no ids", change: spec([]any{}, "selection", "ids"), want: "should have at least 1 items"},
		{name: "an id twice", change: spec([]any{"1", "1"}, "selection", "ids"), want: "Duplicate value"},
		{name: "an id as a number", change: spec([]any{int64(1)}, "selection", "ids"), want: "must be of type string"},
		{name: "an empty key", change: spec([]any{""}, "selection", "keys"), want: "should be at least 1 chars long"},
		{name: "an empty pattern", change: spec("", "selection", "errorPattern"), want: "should be at least 1 chars long"},
		{name: "zero limit", change: spec(int64(0), "selection", "limit"), want: "greater than or equal to 1"},
		{name: "no reason", change: spec(nil, "reason"), want: "spec.reason: Required value"},
		{name: "an empty reason", change: spec("", "reason"), want: "should be at least 1 chars long"},
		{name: "no requester", change: spec(nil, "requestedBy"), want: "spec.requestedBy: Required value"},
		{name: "discard of published events", change: both(spec(true, "discard"), spec(true, "republish")), want: "only FAILED events can be discarded"},
		{name: "zero rate", change: spec(int64(0), "rowsPerSecond"), want: "greater than or equal to 1"},
		{name: "deadline too short", change: spec(int64(59), "activeDeadlineSeconds"), want: "greater than or equal to 60"},
		{name: "execute as a string", change: spec("yes", "execute"), want: "must be of type boolean"},
		{name: "unknown field", change: spec(true, "force"), want: `unknown field "spec.force"`},
	}
}

// invalidReplayChanges are invalid updates of a replay with execute: true.
func invalidReplayChanges(t *testing.T) []invalid {
	t.Helper()
	spec := func(value any, path ...string) func(map[string]any) {
		return set(t, value, append([]string{"spec"}, path...)...)
	}
	return []invalid{
		{name: "another relay", change: spec("payments", "relay", "name"), want: "write another OutboxReplay"},
		{name: "another selection", change: spec(int64(5), "selection", "limit"), want: "write another OutboxReplay"},
		{name: "another reason", change: spec("b", "reason"), want: "write another OutboxReplay"},
		{name: "another requester", change: spec("b", "requestedBy"), want: "write another OutboxReplay"},
		{name: "republish added", change: spec(true, "republish"), want: "write another OutboxReplay"},
		{name: "discard added", change: spec(true, "discard"), want: "write another OutboxReplay"},
		{name: "markFailed added", change: spec(true, "markFailed"), want: "markFailed is immutable"},
		{name: "execute reverted", change: spec(false, "execute"), want: "execute cannot be turned off: write suspend: true"},
		{name: "execute left out", change: spec(nil, "execute"), want: "execute cannot be turned off: write suspend: true"},
	}
}
