package integration

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// forEachWay gives test a prepared table and topic, and a function that starts a drain.
func forEachWay(t *testing.T, test func(l *laptop, drain func(...string) *program)) {
	t.Helper()
	t.Parallel()
	for _, preset := range byShardOrBoth {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			l := newLaptop(t)
			config := filepath.Join(t.TempDir(), "relay.yaml")
			require.NoError(t, os.WriteFile(config, []byte(`{version: 2, destination: {protect: false}, table: {schema: public, name: outbox}, mapping: {preset: `+string(preset)+`},
  ordering: {mode: Key}, leaseDurationSeconds: 5, retry: {backoffSeconds: 1, maxBackoffSeconds: 1}}`), 0o600))
			drain := func(flags ...string) *program {
				return l.relay(append([]string{"--config", config, "--drain"}, flags...)...)
			}
			drain("--create").requireExit(0)
			test(l, drain)
		})
	}
}

const insertEvent = "INSERT INTO outbox (event_id, key, topic, payload) "

func TestDrainPublishesAllAndReportsFailedEvents(t *testing.T) {
	forEachWay(t, func(l *laptop, drain func(...string) *program) {
		t := l.t
		l.exec(insertEvent + "SELECT gen_random_uuid(), 'k' || n % 500, NULL, '{}' FROM generate_series(1, 3000) AS n")
		l.exec("INSERT INTO outbox (event_id, key, payload, next_attempt_at) VALUES (gen_random_uuid(), 'later', '{}', now() + interval '1 hour')")
		drain().requireExit(0, "not due yet")
		require.EqualValues(t, 3000, l.records())

		l.exec(insertEvent + `VALUES (gen_random_uuid(), 'a', 'no topic!', '1'), (gen_random_uuid(), 'a', NULL, '2'), (gen_random_uuid(), 'b', NULL, '3')`)
		drain().requireExit(1, "events are FAILED (1, and 1 blocked)")
		require.EqualValues(t, 3001, l.records())

		l.exec("DELETE FROM outbox WHERE failed_at IS NOT NULL")
		drain().requireExit(0)
		require.EqualValues(t, 3002, l.records(), "the event behind the deleted one")
	})
}

func TestDrainWaitsForTheShardsOfAFrozenRelay(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	other := l.relay("--create")
	other.awaitLog("relay ready")
	l.exec(insertEvent + "SELECT gen_random_uuid(), 'k' || n, NULL, '{}' FROM generate_series(1, 200) AS n")
	require.Eventually(t, func() bool { return l.value("SELECT count(*) FROM outbox") == "0" }, soon, often)
	require.NoError(t, other.process.Signal(syscall.SIGSTOP))
	l.exec(insertEvent + "SELECT gen_random_uuid(), 'k' || n, NULL, '{}' FROM generate_series(1, 200) AS n")

	drain := l.relay("--drain")
	drain.awaitLog("relay ready")
	drain.requireRunningFor(time.Second)
	require.NoError(t, other.process.Kill())
	drain.requireExit(0)
	require.EqualValues(t, 400, l.records())
}

func TestDrainFailsWhenItCannotWork(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.relay("--drain").requireExit(1, "the outbox is not drained")

	interrupted := l.relay("--create", "--drain", "--brokers", l.freeAddress())
	interrupted.awaitLog(`"dependency":"broker"`)
	interrupted.terminate()
	interrupted.requireExit(143, "interrupted")
}
