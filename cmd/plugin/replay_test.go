package plugin

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// playedOperator writes the status of the one replay in a namespace with a fleet named orders.
type playedOperator struct {
	t         *testing.T
	namespace string
}

func newPlayedOperator(t *testing.T) playedOperator {
	t.Helper()
	o := playedOperator{t, plugintest.Namespace(t)}
	plugintest.Fleet(t, o.namespace, "orders", makeFailed)
	return o
}

func (o playedOperator) args(flags ...string) []string {
	return append([]string{"replay", "orders", "-n", o.namespace, "--reason", "topic created"}, flags...)
}

func (o playedOperator) replays() []v1beta1.OutboxReplay {
	var list v1beta1.OutboxReplayList
	assert.NoError(o.t, plugintest.Admin.List(o.t.Context(), &list, client.InNamespace(o.namespace)))
	return list.Items
}

func (o playedOperator) await(execute bool) *v1beta1.OutboxReplay {
	o.t.Helper()
	var found []v1beta1.OutboxReplay
	require.Eventually(o.t, func() bool {
		found = o.replays()
		return len(found) == 1 && found[0].Spec.Execute == execute
	}, patience, glance)
	return &found[0]
}

func (o playedOperator) report(execute bool, reason string, status v1beta1.OutboxReplayStatus) *v1beta1.OutboxReplay {
	o.t.Helper()
	replay := o.await(execute)
	ready := metav1.Condition{Type: v1beta1.ConditionReady, Status: "False", Reason: reason, Message: "the operator's\x1b message"}
	switch reason {
	case "DryRun", "Replayed", "Discarded", "MarkedFailed", "FailedAgain", "EventsChanged":
		ready.Status = "True"
	case "AuditTableMissing":
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{Type: v1beta1.ConditionStalled, Status: "True", Reason: reason})
	}
	meta.SetStatusCondition(&status.Conditions, ready)
	status.ObservedGeneration = replay.Generation
	replay.Status = status
	require.NoError(o.t, plugintest.Admin.Status().Update(o.t.Context(), replay))
	return replay
}

func (o playedOperator) count(selected int64) *v1beta1.OutboxReplay {
	o.t.Helper()
	return o.report(false, "DryRun", v1beta1.OutboxReplayStatus{Selected: &selected, Sample: []string{"7", "8\x1b[2J"}})
}

func TestReplayCountsAndThenExecutes(t *testing.T) {
	o, started := newPlayedOperator(t), time.Now()
	c := startLive(t, nil, o.args("--execute", "--id=7,8", "--key=k", "--error=%large%", "--limit=2")...)
	spec := o.count(2).Spec
	assert.Equal(t, "alice", spec.RequestedBy)
	assert.Equal(t, "topic created", spec.Reason)
	assert.WithinRange(t, spec.Selection.Until.Time, started, time.Now().Add(time.Second))
	spec.Selection.Until = metav1.Time{}
	assert.Equal(t, v1beta1.ReplaySelection{IDs: []string{"7", "8"}, Keys: []string{"k"}, ErrorPattern: "%large%", Limit: 2}, spec.Selection)

	o.report(true, "Running", v1beta1.OutboxReplayStatus{Selected: new(int64(2)), Replayed: new(int64(1))})
	c.expect("(?s)Selected: 2\nFirst ids: 7, 8.*more events may match.*1 of 2")
	o.report(true, "FailedAgain", v1beta1.OutboxReplayStatus{Selected: new(int64(2)), Replayed: new(int64(2)), Skipped: new(int64(0)), FailedAgain: new(int64(1)), Pending: new(int64(0))})
	require.NoError(t, c.wait())
	assert.Contains(t, c.text(), "Queued for publication again: 2.")
	assert.Contains(t, c.text(), "Failed again: 1. Not published yet: 0.")
	assert.NotContains(t, c.text(), "\x1b")
	assert.Len(t, o.replays(), 1)
}

func TestDiscardCountsAndThenExecutes(t *testing.T) {
	o := newPlayedOperator(t)
	args := []string{"discard", "orders", "-n", o.namespace, "--id=7", "--reason", "not needed", "--execute"}
	c := startLive(t, nil, args...)
	require.True(t, o.count(1).Spec.Discard)
	o.report(true, "Discarded", v1beta1.OutboxReplayStatus{Selected: new(int64(1)), Discarded: new(int64(1)), Skipped: new(int64(0))})
	require.NoError(t, c.wait())
	assert.Contains(t, c.text(), "Discarded, and kept in relayfleet_replay: 1.")
	assert.NotContains(t, c.text(), "Warning")
}

func TestDiscardWarnsOfEventsThatHadChanged(t *testing.T) {
	o := newPlayedOperator(t)
	c := startLive(t, nil, "discard", "orders", "-n", o.namespace, "--reason", "not needed", "--execute")
	o.count(4)
	o.report(true, "EventsChanged", v1beta1.OutboxReplayStatus{Selected: new(int64(4)), Discarded: new(int64(3)), Skipped: new(int64(1))})
	require.NoError(t, c.wait())
	assert.Contains(t, c.text(), "Warning: 1 of the 4 selected events had changed since the dry run, so only 3 could be discarded.")
}

func TestMarkSelectsByTopic(t *testing.T) {
	o := newPlayedOperator(t)
	args := []string{"failed", "mark", "orders", "-n", o.namespace, "--reason", "mistyped", "--execute"}
	_, err := run(t, append(args, "--for-topic=")...)
	require.ErrorContains(t, err, "--for-topic is empty")

	c := startLive(t, nil, append(args, "--for-topic=ordres")...)
	spec := o.count(2).Spec
	require.True(t, spec.MarkFailed)
	require.Equal(t, []string{"ordres"}, spec.Selection.Topics)
	o.report(true, "MarkedFailed", v1beta1.OutboxReplayStatus{Selected: new(int64(2)), Marked: new(int64(2)), Skipped: new(int64(0))})
	require.NoError(t, c.wait())
	assert.Contains(t, c.text(), "Marked as FAILED: 2.")
}

func TestRepublishOfARangeSaysThatRowsAreNotKept(t *testing.T) {
	o := playedOperator{t, plugintest.Namespace(t)}
	plugintest.Fleet(t, o.namespace, "orders", func(r *v1beta1.OutboxRelay) { r.Spec.Mapping.Preset = "Queue" })
	c := startLive(t, nil, o.args("--republish", "--since=2026-12-01T09:00:00.5Z", "--until=2026-12-01T10:00:00Z")...)
	require.True(t, o.count(0).Spec.Republish)
	require.NoError(t, c.wait())
	assert.Regexp(t, "(?s)published since 2026-12-01T09:00:00Z and before 2026-12-01T10:00:00Z.*set retention.sentSeconds.*No published event matches", c.text())
}

func TestUnusedDryRunIsDeleted(t *testing.T) {
	o := newPlayedOperator(t)
	c := startLive(t, nil, o.args("--failed-before=2026-12-01T10:00:00.5Z")...)
	o.count(3)
	require.NoError(t, c.wait())
	assert.Regexp(t, "(?s)before 2026-12-01T10:00:01Z.*Selected: 3.*add --execute", c.text())
	require.Empty(t, o.replays())

	c = startLive(t, nil, o.args("--execute")...)
	o.count(0)
	require.NoError(t, c.wait())
	assert.Contains(t, c.text(), "No FAILED event matches.")
	assert.Contains(t, c.text(), "Warning: no event matches the selection")
	require.Empty(t, o.replays())

	c = startLive(t, nil, o.args("--execute")...)
	c.expect("waiting for the operator")
	c.interrupt()
	require.EqualError(t, c.wait(), "the dry run has not finished, and no event was replayed: interrupted")
	require.Empty(t, o.replays())

	_, err := run(t, o.args("--timeout=50ms")...)
	require.ErrorContains(t, err, "no result after 50ms")
	require.Empty(t, o.replays())
}

func TestInterruptLeavesTheReplayRunning(t *testing.T) {
	o := newPlayedOperator(t)
	c := startLive(t, nil, o.args("--execute")...)
	name := o.count(3).Name
	o.await(true)
	c.interrupt()
	require.ErrorContains(t, c.wait(), "interrupted\nThe replay continues in the cluster: kubectl get outboxreplay "+name+" -n "+o.namespace+" --kubeconfig ")
	assert.Len(t, o.replays(), 1)
}

func TestStalledReplaySaysWhatToDo(t *testing.T) {
	for _, execute := range []bool{false, true} {
		o := newPlayedOperator(t)
		c := startLive(t, nil, o.args("--execute")...)
		if execute {
			o.count(3)
		}
		o.report(execute, "AuditTableMissing", v1beta1.OutboxReplayStatus{})
		err := c.wait()
		require.ErrorContains(t, err, "is Stalled (AuditTableMissing): the operator's\uFFFD message\nRun `relayfleet schema apply`")
		assert.Equal(t, !execute, strings.Contains(err.Error(), "run this command again"), "a dry run goes no further by itself")
		assert.Len(t, o.replays(), 1)
	}
}

func TestDeletedReplayEndsTheCommand(t *testing.T) {
	o := newPlayedOperator(t)
	c := startLive(t, nil, o.args("--execute")...)
	o.count(3)
	require.NoError(t, plugintest.Admin.Delete(t.Context(), o.await(true)))
	require.ErrorIs(t, c.wait(), errReplayDeleted)
}

func TestDryRunOfAnotherTableIsNotExecuted(t *testing.T) {
	withTableRef := func(r *v1beta1.OutboxRelay) {
		makeFailed(r)
		r.Spec.Table, r.Spec.TableRef = "", &v1beta1.TableReference{Schema: "public", Name: "outbox"}
	}
	for _, change := range []string{"recreated", "database", "tableRef"} {
		o := playedOperator{t, plugintest.Namespace(t)}
		relay := plugintest.Fleet(t, o.namespace, "orders", withTableRef)
		c := startLive(t, nil, o.args("--execute", "--timeout=5s")...)
		o.await(false)
		switch change {
		case "recreated":
			require.NoError(t, plugintest.Admin.Delete(t.Context(), relay))
			plugintest.Fleet(t, o.namespace, "orders", withTableRef)
		case "database":
			relay.Spec.Database.URIFrom.SecretKeyRef.Name = "another"
			require.NoError(t, plugintest.Admin.Update(t.Context(), relay))
		case "tableRef":
			relay.Spec.TableRef.Name = "another"
			require.NoError(t, plugintest.Admin.Update(t.Context(), relay))
		}
		o.count(3)
		require.ErrorContains(t, c.wait(), "since the dry run", change)
		assert.Empty(t, o.replays())
	}
}
