//go:build verify

package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

// replayRecords is what replays leave in the cluster and in the database.
type replayRecords struct{ finished, openRequest, audit string }

// failEvents gives the replays "finished" and "open" ten FAILED events each.
func failEvents(t *testing.T, s *shop) {
	t.Helper()
	require.NoError(t, load.NewProducer(s.checker.Tables, load.Plan{}).Burst(t.Context(), 20))
	s.exec(t, `UPDATE outbox SET status = 'FAILED', failed_at = now() - interval '1 hour',
		last_error = CASE WHEN id <= 10 THEN 'finished' ELSE 'open' END`)
}

// runFirstReplays has the first version execute one replay, and only count the rows of another.
func (u *upgradeRun) runFirstReplays() {
	u.t.Helper()
	for name, execute := range map[string]bool{"finished": true, "open": false} {
		require.NoError(u.t, testStack.Kubectl.Apply(u.t.Context(), fmt.Sprintf(`
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxReplay
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  relay: {name: plain}
  selection: {failedBefore: %[3]q, errorPattern: %[1]s}
  execute: %[4]t
  reason: %[1]s
  requestedBy: the test
`, name, u.namespace, time.Now().UTC().Add(-time.Minute).Format(time.RFC3339), execute)))
	}
	u.kubectl("wait", "outboxreplays", "--all", "--for=condition=Ready", "--timeout=3m")
	u.replays = u.readReplays()
	require.Regexp(u.t, `^10 10 \w+ \S+Z True$`, u.replays.finished)
}

func (u *upgradeRun) readReplays() replayRecords {
	u.t.Helper()
	return replayRecords{
		finished: u.kubectl("get", "outboxreplay/finished", "-o",
			`jsonpath={.status.selected} {.status.replayed} {.status.request} {.status.finishedAt} {.status.conditions[?(@.type=="Complete")].status}`),
		openRequest: u.kubectl("get", "outboxreplay/open", "-o", "jsonpath={.status.request}"),
		audit:       u.shops["plain"].query(u.t, "SELECT array_agg(r::text ORDER BY r::text) FROM relayfleet_replay AS r WHERE reason = 'finished'"),
	}
}

// checkReplays executes the open replay with the present version, on the first version's audit
// table.
func (u *upgradeRun) checkReplays() {
	u.t.Helper()
	u.kubectl("patch", "outboxreplay/open", "--type=merge", `--patch={"spec": {"execute": true}}`)
	u.kubectl("wait", "outboxreplay/open", "--for=jsonpath={.status.replayed}=10", "--timeout=3m")
	require.Equal(u.t, u.replays, u.readReplays())
	require.Equal(u.t, "20", u.shops["plain"].query(u.t, "SELECT count(*) FROM relayfleet_replay"))
}
