package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// Events fail as too large, and the topic's limit is raised. The replay is killed, stopped and run
// again.
func TestInterruptedReplayDeliversEachEventOnce(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	require.NoError(t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": "20000"}))
	f.produce(100)
	f.consume()
	f.start()
	// The broker takes a moment to follow a change.
	for f.count("status = 'FAILED'") < 30 {
		f.isRefused(f.commitLarge())
	}
	require.NoError(t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": "1000000"}))
	for f.isRefused(f.commitLarge()) {
	}
	failed := f.count("status = 'FAILED'")

	var before time.Time
	require.NoError(t, f.Owner.QueryRow(t.Context(), "SELECT now()").Scan(&before))
	replay := f.replay(settings.Replay{
		Name: "again", Selection: settings.ReplaySelection{FailedBefore: before}, Execute: true, Reason: "the topic takes them now",
		RequestedBy: "the test", RowsPerSecond: 5,
	})
	died := replay()
	require.True(t, f.becomesTrue("SELECT count(*) > 5 FROM relayfleet_replay", soon))
	require.NoError(t, died.Process.Kill())
	require.Error(t, died.Wait())
	ended := replay()
	require.True(t, f.becomesTrue("SELECT count(*) > 15 FROM relayfleet_replay", soon))
	require.NoError(t, ended.Process.Signal(syscall.SIGTERM))
	require.Error(t, ended.Wait())
	require.Equal(t, 143, ended.ProcessState.ExitCode(), "the Job must not count as complete")
	require.False(t, f.result().Done)
	require.NoError(t, replay().Wait())

	result := f.result()
	require.True(t, result.Done)
	require.Equal(t, failed, *result.Replayed)
	f.requireDelivered()
	var received, distinct int64
	require.NoError(t, f.Owner.QueryRow(t.Context(), "SELECT count(*), count(DISTINCT event_id) FROM receipts JOIN relayfleet_replay ON event = event_id::text").Scan(&received, &distinct))
	require.Equal(t, failed, distinct)
	require.Equal(t, failed, received)
	require.Zero(t, f.count("status = 'FAILED'"))
}

// commitLarge commits an event over the topic's initial size limit.
func (f *fleet) commitLarge() (id string) {
	f.t.Helper()
	large := load.NewEvent("order-large", 100_000)
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{}).Commit(f.t.Context(), large))
	return large.ID.String()
}

// isRefused waits until an event is SENT or FAILED.
func (f *fleet) isRefused(id string) bool {
	f.t.Helper()
	require.True(f.t, f.becomesTrue("SELECT status IN ('SENT', 'FAILED') FROM outbox WHERE event_id = '"+id+"'", soon))
	return f.count("status = 'FAILED' AND event_id = $1", id) > 0
}

// replay writes a replay's settings and returns a function that starts its process.
func (f *fleet) replay(r settings.Replay) (start func() *exec.Cmd) {
	f.t.Helper()
	data, err := settings.RenderReplay(f.Settings, r)
	require.NoError(f.t, err)
	config := filepath.Join(f.Dir, "replay.yaml")
	require.NoError(f.t, os.WriteFile(config, data, 0o600))
	output, err := os.Create(filepath.Join(f.Dir, "replay.log"))
	require.NoError(f.t, err)
	f.t.Cleanup(func() {
		printed := read(f.t, output.Name())
		if f.t.Failed() {
			f.t.Logf("log of the replays:\n%s", printed)
		}
		f.requireNoSecret(printed)
		_ = output.Close()
	})
	return func() *exec.Cmd {
		f.t.Helper()
		cmd := exec.CommandContext(f.t.Context(), f.Binary, "replay", "--config", config, "--listen", "127.0.0.1:0", "--result", filepath.Join(f.Dir, "result"))
		cmd.Stderr = output
		require.NoError(f.t, cmd.Start())
		return cmd
	}
}

func (f *fleet) result() report.Replay {
	f.t.Helper()
	result, err := report.DecodeReplay(read(f.t, filepath.Join(f.Dir, "result")))
	require.NoError(f.t, err)
	return result
}
