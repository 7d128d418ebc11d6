package integration

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// addPoison commits one event, due before all that come later, and returns its id.
func (f *fleet) addPoison() string {
	f.t.Helper()
	poison := load.NewEvent("poison", 100)
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{}).Commit(f.t.Context(), poison))
	return poison.ID.String()
}

// Every relay that claims the poison event gets SIGKILL.
func TestPoisonEventThatCrashesRelaysFailsAlone(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.Settings.Retry = settings.Retry{MaxAttempts: 3}
	half := effort.Pick(200, 2500)
	f.produce(half)
	poison := f.addPoison()
	f.produce(half)
	// The trigger keeps the relay from settling the poison event before the kill.
	f.exec(`CREATE FUNCTION deadly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'deadly'; END $$`)
	f.exec(`CREATE TRIGGER deadly BEFORE UPDATE ON outbox FOR EACH ROW
		WHEN (NEW.status = 'SENT' AND NEW.event_id = '` + poison + `') EXECUTE FUNCTION deadly()`)
	holds := "event_id = $1 AND status = 'INPROGRESS' AND generation > $2"

	kills := 0
	for r := f.start(); f.count("status IN ('READY', 'INPROGRESS')") > 0; time.Sleep(often) {
		if f.count(holds, poison, kills) > 0 {
			require.NoError(t, r.Signal(syscall.SIGKILL))
			require.Equal(t, 137, r.awaitExit())
			kills++
			require.LessOrEqual(t, kills, 10)
			r = f.start()
		}
	}
	require.GreaterOrEqual(t, kills, 3)
	require.EqualValues(t, 2*half, f.count("status = 'SENT'"))
	require.EqualValues(t, 1, f.count("status = 'FAILED' AND event_id = $1 AND last_error LIKE '%may have been published%'", poison))
}

// The broker drops every connection that carries the record.
func TestNeverAcknowledgedRecordFailsAlone(t *testing.T) {
	runParallelWith(t, byShardOrBoth, testNeverAcknowledgedRecordFailsAlone)
}

func testNeverAcknowledgedRecordFailsAlone(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
	half := effort.Pick(60, 1000)
	f.Settings.BatchSize = effort.Pick(20, 100) // Each halving of the batch waits for a timeout.
	// The broker's health check has to end within the lease. The shortest lease leaves it as little as
	// two seconds, which is too short while the tests of a quick run compete for the machine.
	f.SetLease(effort.Pick(2*settings.MinLease, settings.MinLease))
	f.produce(half)
	poison := f.addPoison()
	f.produce(half)
	f.consume()
	sends := &produceFaults{poison: []byte(poison)}
	f.Settings.Kafka.BootstrapServers = []string{newFaultProxy(t, broker.Addresses()[0], sends).Address()}
	f.Settings.Kafka.Compression = settings.CompressionNone // The link has to find the event.
	f.Settings.Retry = settings.Retry{MaxAttempts: 3, BackoffSeconds: 1, MaxBackoffSeconds: 60}
	defer f.Faults.Begin("a record that the broker does not answer", "broker")()
	r := f.start()

	v := f.awaitVerdict(1)
	require.NoError(t, v.Err())
	require.EqualValues(t, 2*half, f.count("status = 'SENT'"))
	require.EqualValues(t, 1, f.count("status = 'FAILED' AND event_id = $1 AND last_error LIKE '%may have been published%'", poison))
	require.GreaterOrEqual(t, sends.count(requestLost), 3)
	require.NotContains(t, r.log(), "dependency failed, claiming stopped", "the circuit breaker must stay closed")
}
