package integration

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// commitGap is long enough for the relay's polling to back off before each commit.
const commitGap = 400 * time.Millisecond

// documentedTrigger returns the NOTIFY trigger from the guide.
func documentedTrigger(t *testing.T) string {
	t.Helper()
	_, rest, found := strings.Cut(read(t, "../../docs/guides/tables.md"), "\n### Your own trigger\n")
	require.True(t, found)
	_, rest, _ = strings.Cut(rest, "```sql\n")
	statements, _, found := strings.Cut(rest, "```")
	require.True(t, found)
	return statements
}

func newNotifiedFleet(t *testing.T, preset settings.Preset) *fleet {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset)
	f.Settings.WakeUp = settings.WakeUp{Mode: settings.WakeUpNotify, Channel: "outbox"}
	f.exec(documentedTrigger(t))
	return f
}

// commit commits one event and waits until it is published.
func (f *fleet) commit() {
	f.t.Helper()
	time.Sleep(commitGap)
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{}).Burst(f.t.Context(), 1))
	f.awaitSent()
}

func (f *fleet) awaitSent() {
	f.t.Helper()
	require.True(f.t, f.becomesTrue("SELECT NOT EXISTS (SELECT 1 FROM "+f.Tables.WithStatus()+" AS o WHERE status <> 'SENT')", soon))
}

func (r *relay) awaitNotifications(want problem.Code) {
	r.f.t.Helper()
	r.await("notifications "+string(want), func(c report.Report) bool { return c.Notifications == want })
}

// Rates.Hinted counts the waits that a notification ended early.
func TestNotificationsWakeARelay(t *testing.T) {
	runParallelWith(t, byShardOrBoth, testNotificationsWakeARelay)
}

func testNotificationsWakeARelay(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newNotifiedFleet(t, preset)
	f.consume()
	r := f.start()
	r.awaitNotifications(problem.OK)
	const commits = 20
	for range commits {
		f.commit()
	}
	hinted := r.report().Rates.Hinted
	require.GreaterOrEqual(t, hinted, int64(commits/2), "a timer may be faster now and then")
	require.LessOrEqual(t, hinted, int64(commits))
	require.Contains(t, r.log(), "listening for notifications")
	f.requireDelivered()

	// A relay in polling mode ignores notifications and reports no state for them.
	g := newFleetOf(t, sharedDatabase(t), preset)
	g.Settings.WakeUp.Mode = settings.WakeUpPoll
	g.exec(documentedTrigger(t))
	g.consume()
	poller := g.start()
	poller.awaitRunning()
	for range 5 {
		g.commit()
	}
	require.Zero(t, poller.report().Rates.Hinted)
	require.Empty(t, poller.report().Notifications)
	g.requireDelivered()
}

func testDroppedNotifyTriggerIsReportedAndFallsBackToPolling(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newNotifiedFleet(t, preset)
	f.consume()
	r := f.start()
	r.awaitNotifications(problem.OK)
	f.exec("DROP TRIGGER outbox_notify ON outbox; DROP FUNCTION outbox_notify")
	f.commitUntil(r, problem.NotAnnounced)
	require.Contains(t, r.log(), "new rows arrive without a notification")
	require.Equal(t, report.Running, r.report().State)
	f.exec(documentedTrigger(t))
	f.commitUntil(r, problem.OK)
	f.requireDelivered()
}

func (f *fleet) commitUntil(r *relay, want problem.Code) {
	f.t.Helper()
	for until := time.Now().Add(2 * soon); time.Now().Before(until); {
		f.commit()
		if r.report().Notifications == want {
			return
		}
	}
	require.Fail(f.t, "waited too long for "+string(want))
}

// The spare is frozen, so the stopping relay goes on publishing for a second.
func TestStoppingRelayListensWhileItHasShards(t *testing.T) {
	t.Parallel()
	f := newNotifiedFleet(t, settings.PresetQueue)
	f.useLongLease()
	r := f.start()
	r.awaitShards(settings.Shards)
	r.awaitNotifications(problem.OK)
	require.NoError(t, f.startSpare().Freeze(t.Context()))
	require.NoError(t, r.Signal(syscall.SIGTERM))
	isListening := f.staysTrue(`SELECT EXISTS (SELECT FROM pg_stat_activity
		WHERE application_name LIKE '%`+r.Name+`' AND query LIKE '/* relayfleet:listen */%')`, inFlight)
	require.True(t, isListening || r.ownedShards() == 0)
	require.Zero(t, r.awaitExit())
}

// A pooler in transaction mode does not forward notifications.
func TestNotificationsThroughAPoolerAreRefused(t *testing.T) {
	t.Parallel()
	f := newNotifiedFleet(t, settings.PresetRelayfleet)
	f.Settings.Fleet.UID = "" // Without an operator to report to, the relay exits.
	f.Settings.Database.Pooling = settings.PoolingTransaction
	r := f.start()
	require.Equal(t, 1, r.awaitExit())
	require.Contains(t, r.log(), "such a pooler does not forward notifications")
}
