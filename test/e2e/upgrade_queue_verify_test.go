//go:build verify

//verify:check upgrades/cluster

package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

const (
	queueImage = "localhost/relayfleet:" + releases.WithQueue

	// haltedKeys begin with an event that fails. The load uses other keys.
	haltedKeys = 4
	// eventsPerKey are committed for each of them before the upgrade, and as many again during it.
	eventsPerKey = 5
)

// TestUpgradeFromQueueVersion upgrades two fleets on Queue tables that have the DDL of that build,
// and get no other. In "running", relays of both versions share the shards. "paused" is suspended,
// so that its rows wait for the new relays.
func TestUpgradeFromQueueVersion(t *testing.T) {
	needCluster(t)
	source := buildVersion(t, releases.WithQueue, queueImage, "build -o bin/relayfleet-manager .; build -tags nomanager -o bin/relayfleet .")
	u := installVersion(t, source, queueImage, "queue")
	running, paused := u.startHaltedFleet(source, "running"), u.startHaltedFleet(source, "paused")
	shops := map[string]*shop{"running": running, "paused": paused}
	u.shops["running"] = running
	u.awaitFleets(queueImage)
	failedRows := map[string]string{}
	for name, s := range shops {
		s.awaitHalted(t, eventsPerKey)
		failedRows[name] = s.failedRows(t)
	}
	u.finishers = append(u.finishers, watchStatuses(t, u.namespace, u.shops))

	u.suspend("paused")
	require.NoError(t, load.NewProducer(paused.checker.Tables, load.Plan{}).Commit(t.Context(), eventsOfKeys("waiting", 50)...))
	for _, s := range shops {
		require.NoError(t, load.NewProducer(s.checker.Tables, load.Plan{}).Commit(t.Context(), eventsOfKeys("halted", haltedKeys)...))
	}
	u.expectOneRoll(releasedImage(t), "upgrade/stop", "upgrade/manifest")
	const waiting = "SELECT count(*) FROM outbox WHERE key LIKE 'waiting-%'"
	require.Equal(t, fmt.Sprint(50*eventsPerKey), paused.query(t, waiting), "the previous relays have left these rows")
	u.resume("paused")
	paused.awaitResult(t, waiting, "0")

	for name, s := range shops {
		s.awaitHalted(t, 2*eventsPerKey)
		require.Equal(t, failedRows[name], s.failedRows(t))
		s.exec(t, "UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
		u.replayAll(name)
		s.awaitResult(t, haltedReceipts, fmt.Sprint(haltedKeys*2*eventsPerKey))
	}
	u.moveToV1beta1("Queue")
	u.finish() // It checks that no event is lost, and the order of each key.
}

const haltedReceipts = "SELECT count(*) FROM receipts JOIN orders USING (event_id) WHERE key LIKE 'halted-%'"

func eventsOfKeys(prefix string, keys int) (events []load.Event) {
	for i := range keys * eventsPerKey {
		events = append(events, load.NewEvent(fmt.Sprintf("%s-%d", prefix, i%keys), 200))
	}
	return events
}

// startHaltedFleet leaves it to the relays to mark rows as FAILED and as blocked, so that the rows
// are as that version writes them.
func (u *upgradeRun) startHaltedFleet(source, name string) *shop {
	u.t.Helper()
	s := newShop(u.t, u.namespace+"_"+name, load.NewQueueTables)
	s.checker.Ordered = true
	s.exec(u.t, u.bash(fmt.Sprintf("'%s/bin/relayfleet' schema print --preset Queue --role %s", source, s.relayRole()), ""))
	require.NoError(u.t, load.NewProducer(s.checker.Tables, load.Plan{}).Commit(u.t.Context(), eventsOfKeys("halted", haltedKeys)...))
	s.exec(u.t, "UPDATE outbox SET topic = 'no such topic' WHERE id IN (SELECT min(id) FROM outbox GROUP BY key)")
	u.finishers = append(u.finishers, u.startFleet(name, s, "mapping: {preset: Queue}"))
	return s
}

// awaitHalted waits until each halted key has one FAILED row, with all its other rows blocked. None
// may have been published.
func (s *shop) awaitHalted(t *testing.T, rowsPerKey int) {
	t.Helper()
	s.awaitResult(t, `SELECT count(failed_at) || ' FAILED, ' || count(*) FILTER (WHERE failed_at IS NULL AND next_attempt_at = 'infinity') || ' blocked'
		FROM outbox WHERE key LIKE 'halted-%'`, fmt.Sprintf("%d FAILED, %d blocked", haltedKeys, haltedKeys*(rowsPerKey-1)))
	s.awaitPublishing(t)
	require.Equal(t, "0", s.query(t, haltedReceipts))
}

func (s *shop) failedRows(t *testing.T) string {
	t.Helper()
	return s.query(t, "SELECT array_agg(o ORDER BY id) FROM outbox AS o WHERE failed_at IS NOT NULL")
}

func (s *shop) awaitResult(t *testing.T, query, wanted string) {
	t.Helper()
	require.NoError(t, stack.Await(t.Context(), 3*time.Minute, s.name+": "+query+" is "+wanted, func(ctx context.Context) (bool, string, error) {
		var got string
		err := s.pool.QueryRow(ctx, "SELECT ("+query+")::text").Scan(&got)
		return got == wanted, "it is " + got, err
	}))
}

func (u *upgradeRun) suspend(name string) {
	u.t.Helper()
	u.kubectl("patch", "outboxrelay", name, "--type=merge", `--patch={"spec": {"suspend": true}}`)
	u.awaitFleet(name, "has no relay", func(f *observedFleet) bool { return f.pods == 0 })
}

// resume first waits for the new pod template. Otherwise relays of the previous version could
// publish the waiting rows.
func (u *upgradeRun) resume(name string) {
	u.t.Helper()
	image := releasedImage(u.t)
	u.kubectl("wait", "deployment/"+name+"-relay", "--timeout=3m", "--for=jsonpath={.spec.template.spec.containers[0].image}="+image)
	u.kubectl("patch", "outboxrelay", name, "--type=merge", `--patch={"spec": {"suspend": false}}`)
	u.awaitFleet(name, "runs "+image, func(f *observedFleet) bool { return f.isSettled() && f.Status.Image == image })
}

func (u *upgradeRun) replayAll(name string) {
	u.t.Helper()
	require.NoError(u.t, testStack.Kubectl.Apply(u.t.Context(), fmt.Sprintf(`
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxReplay
metadata: {name: %[1]s, namespace: %[2]s}
spec:
  relay: {name: %[1]s}
  selection: {failedBefore: %[3]q}
  execute: true
  reason: the topic is corrected
  requestedBy: the test
`, name, u.namespace, time.Now().UTC().Format(time.RFC3339))))
	u.kubectl("wait", "outboxreplay/"+name, fmt.Sprintf("--for=jsonpath={.status.replayed}=%d", haltedKeys), "--timeout=3m")
}
