//go:build verify

//verify:check operator/api_server

package suite

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestWaitingReplayPicksUpRelayChanges(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	o := f.outbox()
	f.create(o)
	f.startOperator()
	job := f.job("again-replay", "")
	pod := f.startJob(job, report.Replay{Replayed: new(int64(4))})
	f.waitFor(conditions.ReasonRunning)
	name := func(secret string) {
		require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(o), o))
		base := o.DeepCopy()
		o.Spec.Database.URIFrom.SecretKeyRef.Name = secret
		require.NoError(t, admin.Patch(t.Context(), o, client.MergeFrom(base)))
	}
	name("another")
	polled := f.relays.polled.Load()
	require.Eventually(t, func() bool { return f.relays.polled.Load() >= polled+3 }, waitTimeout, waitInterval)
	require.Equal(t, job.UID, f.job(job.Name, "").UID, "it is at work")

	f.setProgress(pod, report.Replay{Waiting: &report.Health{Code: problem.CredentialsMissing}})
	next := f.job(job.Name, job.UID)
	require.Contains(t, string(must(json.Marshal(next.Spec.Template.Spec.Volumes))), `"another"`)
	f.startJob(next, report.Replay{Waiting: &report.Health{Code: problem.CredentialsMissing}})
	f.waitFor("CredentialsMissing")
	require.Equal(t, next.UID, f.job(job.Name, "").UID, "nothing has changed since")
}

func TestReplayReportsWhyItWaits(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	f.create(f.outbox())
	f.startOperator()
	pod := f.startJob(f.job("again-replay", ""), report.Replay{Waiting: &report.Health{Code: problem.AuditTableMissing}})
	r := f.waitFor("AuditTableMissing")
	require.Equal(t, status.FailedStatus, f.kstatus())
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionStalled).Message, "relayfleet schema apply")
	f.setProgress(pod, report.Replay{Waiting: &report.Health{Code: problem.CredentialsMissing}})
	r = f.waitFor("CredentialsMissing")
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionReady).Message, `Secret "orders-db-app" with key "uri" is missing`)

	// Lengths, numbers and codes of a report are not trusted.
	f.setProgress(pod, report.Replay{
		Selected: new(int64(-5)), Replayed: new(int64(1 << 62)), Waiting: &report.Health{Code: "<script>"},
		Sample: append([]string{strings.Repeat("x", 201), "\x1b[2J", "7"}, make([]string, 30)...),
	})
	r = f.waitFor("Failed")
	require.Zero(t, *r.Status.Selected)
	require.EqualValues(t, 1_000_000_000, *r.Status.Replayed)
	require.Equal(t, "7", r.Status.Sample[0])
	require.NotContains(t, string(must(json.Marshal(r.Status))), "script")

	// An unchanged report causes no write.
	version, polled := f.get().ResourceVersion, f.relays.polled.Load()
	require.Eventually(t, func() bool { return f.relays.polled.Load() >= polled+3 }, waitTimeout, waitInterval)
	require.Equal(t, version, f.get().ResourceVersion)
}
