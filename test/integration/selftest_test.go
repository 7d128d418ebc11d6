package integration

import (
	"bytes"
	byteorder "encoding/binary"
	"encoding/json"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/selftest"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// testedFleet is a protected fleet that delivers exactly once, with a scratch topic. Its own tables
// are in the schema relayfleet, and its role may create nothing.
type testedFleet struct {
	*fleet

	scratch string
	// objects is the result of allObjects before the test.
	objects string
}

const allObjects = `SELECT (SELECT string_agg(nspname, ' ' ORDER BY oid) FROM pg_namespace) || (SELECT count(*) FROM pg_class)`

func newTestedFleet(t *testing.T) *testedFleet {
	t.Helper()
	f := &testedFleet{fleet: newFleet(t).deliveringExactlyOnce()}
	f.scratch, f.Settings.Fleet.UID, f.Settings.Destination.Protect = "scratch-of-"+f.Name, "", new(true)
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.scratch, Partitions: partitions, Replicas: 1}))
	ownerURI, _, _ := strings.Cut(database.URL(f.Name, "postgres"), "?")
	f.write("owner-uri", ownerURI)
	f.secrets = append(f.secrets, database.Password("postgres"))
	f.applySchema()
	f.exec("CREATE SCHEMA relayfleet; GRANT USAGE ON SCHEMA relayfleet TO " + f.Role)
	for _, table := range []string{"journal", "crashes", "replay", "destination"} {
		f.exec("ALTER TABLE relayfleet_" + table + " SET SCHEMA relayfleet")
	}
	require.NoError(t, f.Owner.QueryRow(t.Context(), allObjects).Scan(&f.objects))
	return f
}

// selftestRun is the command in a process group of its own, as a shell starts it.
type selftestRun struct {
	f              *testedFleet
	command        *exec.Cmd
	stdout, stderr bytes.Buffer
	// ended is closed when the command has exited.
	ended chan struct{}
}

// startSelftest lets later flags replace its own.
func (f *testedFleet) startSelftest(flags ...string) *selftestRun {
	f.t.Helper()
	config, err := settings.Render(f.Settings)
	require.NoError(f.t, err)
	f.write("relay.yaml", string(config))
	r := &selftestRun{f: f, ended: make(chan struct{}), command: exec.CommandContext(f.t.Context(), f.Binary, append([]string{
		"selftest", "--config", "relay.yaml", "--owner-uri-file", "owner-uri", "--scratch-topic", f.scratch,
	}, flags...)...)}
	r.command.Dir, r.command.Stdout, r.command.Stderr = f.Dir, &r.stdout, &r.stderr
	r.command.Env, r.command.SysProcAttr = append([]string{"TMPDIR=/missing"}, f.environment...), &syscall.SysProcAttr{Setpgid: true}
	require.NoError(f.t, r.command.Start())
	go func() {
		defer close(r.ended)
		_ = r.command.Wait()
	}()
	return r
}

// runSelftestInTime runs the command again if one of its own time limits has ended it. On a starved
// machine that can happen before a server has given the refusal that the test is about.
func (f *testedFleet) runSelftestInTime(flags ...string) *selftestRun {
	f.t.Helper()
	for until := time.Now().Add(soon); ; {
		run := f.startSelftest(flags...)
		<-run.ended
		said := run.stderr.String()
		timedOut := strings.Contains(said, "deadline exceeded") || strings.Contains(said, "i/o timeout")
		if !timedOut || time.Now().After(until) {
			return run
		}
		run.requireExit(1)
	}
}

func (r *selftestRun) isRunning() bool {
	select {
	case <-r.ended:
		return false
	default:
		return true
	}
}

// requireExit also demands that the command has shown no secret, and has left nothing behind.
func (r *selftestRun) requireExit(status int, parts ...string) *selftestRun {
	t := r.f.t
	t.Helper()
	<-r.ended
	output := r.stdout.String() + r.stderr.String()
	require.Equal(t, status, r.command.ProcessState.ExitCode(), output)
	for _, part := range parts {
		require.Contains(t, output, part)
	}
	r.f.requireNoSecret(output)
	require.ErrorIs(t, syscall.Kill(-r.command.Process.Pid, 0), syscall.ESRCH, "a relay is left")
	var objects string
	require.NoError(t, r.f.Owner.QueryRow(t.Context(), allObjects).Scan(&objects))
	require.Equal(t, r.f.objects, objects)
	return r
}

func (r *selftestRun) result() (result selftest.Result) {
	r.f.t.Helper()
	require.NoError(r.f.t, json.Unmarshal(r.stdout.Bytes(), &result))
	r.f.t.Logf("%+v", result)
	return result
}

func (f *testedFleet) scratchRecords() int {
	count, err := broker.Admin().Records(f.scratch)
	require.NoError(f.t, err)
	return int(count)
}

func (f *testedFleet) proxyBroker() *testnet.KafkaProxy {
	proxy := testnet.NewKafkaProxy(f.t, broker.Addresses()[0])
	f.Settings.Kafka.BootstrapServers = []string{proxy.Address()}
	return proxy
}

// These are positions in a record batch. Producer id, epoch and first sequence number are adjacent.
const checksumAt, checkedFrom, producerAt, recordCountAt = 17, 21, 43, 57

// onBatches passes on each request after visit has seen its batches, which visit may change.
func onBatches(proxy *testnet.KafkaProxy, visit func(partition int32, batch []byte)) {
	var mu sync.Mutex
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		mu.Lock()
		for _, p := range request.Body.(*kmsg.ProduceRequest).Topics[0].Partitions {
			visit(p.Partition, p.Records) // Records is a part of the bytes that are forwarded.
		}
		mu.Unlock()
		return forward()
	})
}

func refuseBatches(proxy *testnet.KafkaProxy, refusal *kerr.Error) {
	proxy.OnProduce(func(request testnet.KafkaRequest, _ func() ([]byte, error)) ([]byte, error) {
		response := request.Body.ResponseKind().(*kmsg.ProduceResponse)
		for _, topic := range request.Body.(*kmsg.ProduceRequest).Topics {
			refused := kmsg.ProduceResponseTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				refused.Partitions = append(refused.Partitions, kmsg.ProduceResponseTopicPartition{Partition: p.Partition, ErrorCode: refusal.Code})
			}
			response.Topics = append(response.Topics, refused)
		}
		return request.EncodeResponse(response), nil
	})
}

func TestSelftestPassesWithoutOpeningTheFleetsTables(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	type numbers struct {
		partition int32
		producer  string
	}
	var repeated atomic.Int64
	isSent := map[numbers]bool{}
	onBatches(f.proxyBroker(), func(partition int32, batch []byte) {
		n := numbers{partition, string(batch[producerAt:recordCountAt])}
		if isSent[n] {
			repeated.Add(int64(byteorder.BigEndian.Uint32(batch[recordCountAt:])))
		}
		isSent[n] = true
	})
	// None of these settings fits the scratch table, and the registry has no schema.
	f.useRegistry()
	f.Settings.Mapping, f.Settings.Ordering.Mode = settings.Mapping{Preset: settings.PresetDebezium}, settings.OrderNone
	f.Settings.Delivery, f.Settings.MaxEventsPerSecond = settings.AtLeastOnce, 1
	f.Settings.Encoding = settings.Encoding{Key: settings.KeyAvro, Value: settings.ValueAvroString}
	f.Settings.WakeUp = settings.WakeUp{Mode: settings.WakeUpNotify, Channel: "orders"}
	locker, err := f.Owner.Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = locker.Rollback(t.Context()) }()
	_, err = locker.Exec(t.Context(), `LOCK outbox, relayfleet.relayfleet_journal, relayfleet.relayfleet_crashes,
		relayfleet.relayfleet_replay, relayfleet.relayfleet_destination`)
	require.NoError(t, err)

	run := f.startSelftest("--kills=2", "-o", "json")
	for run.isRunning() {
		require.False(t, f.staysTrue(`SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND relation IN
			(SELECT oid FROM pg_class WHERE relnamespace IN ('public'::regnamespace, 'relayfleet'::regnamespace))
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))`, 4*often), "a session waits for a table of the fleet")
	}
	r := run.requireExit(0).result()
	require.Equal(t, selftest.Passed, r.Verdict)
	require.Equal(t, [5]int{f.scratchRecords(), 0, 0, 0, 2}, [5]int{r.Events, r.Lost, r.Duplicated, r.OutOfOrder, r.Kills})
	require.GreaterOrEqual(t, r.Repeats, r.Kills)
	require.Equal(t, r.Repeats, r.RepeatsDropped)
	require.GreaterOrEqual(t, int(repeated.Load()), r.Repeats, "the repeats were on the wire")
	require.Positive(t, r.WakeUp.Batches)
	for field := range strings.FieldsSeq("verdict events lost duplicated outOfOrder inDoubt kills repeats repeatsDropped wakeUp woken") {
		require.Contains(t, run.stdout.String(), `"`+field+`":`)
	}
	f.startSelftest().requireExit(1, "nothing was made", "has records")
}

func TestSelftestWithoutARepeatProvesNothing(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: l.topic, Partitions: 1, Replicas: 1}))
	l.start(nil, binary, "selftest", "--database-url", l.url, "--brokers", broker.Addresses()[0], "--scratch-topic", l.topic, "--kills=0").
		requireExit(3, "events        10\nlost          0\n", "Inconclusive: no relay has repeated an event, so this run proves nothing.")
	require.EqualValues(t, 10, l.records())
	require.Equal(t, "0", l.value("SELECT count(*) FROM pg_namespace WHERE nspname ~ 'relayfleet'"))
}

func TestSelftestGivesNoVerdictIfFetchesStayEmpty(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, f.scratch))
	require.NoError(t, err)
	defer cluster.Close()
	cluster.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return kafka.EmptyFetch(r, kafka.UnknownOffset), nil, true
	})
	f.Settings.Kafka.BootstrapServers = cluster.ListenAddrs()
	require.Empty(t, f.startSelftest("--kills=0").requireExit(1, "keeps returning no records", "gives no verdict").stdout.String())
}

func TestSelftestCleansUpAfterASignal(t *testing.T) {
	t.Parallel()
	hangUps := make(chan os.Signal, 1)
	signal.Notify(hangUps, syscall.SIGHUP) // Under nohup, the command would otherwise ignore it too.
	t.Cleanup(func() { signal.Stop(hangUps) })
	for name, send := range sampleOf(map[string]func(pid int) error{
		"hang-up": func(pid int) error { return syscall.Kill(-pid, syscall.SIGHUP) },
		"Ctrl-C":  func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"SIGTERM": func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
	}, "Ctrl-C") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTestedFleet(t)
			run := f.startSelftest()
			require.Eventually(t, func() bool { return f.scratchRecords() > 10 }, soon, often, "a child process should publish")
			// This lock holds up only the removal, so that a second signal arrives during it.
			var table string
			require.NoError(t, f.Owner.QueryRow(t.Context(), "SELECT oid::regclass::text FROM pg_class WHERE relname = 'scratch_outbox'").Scan(&table))
			reader, err := f.Owner.Begin(t.Context())
			require.NoError(t, err)
			defer func() { _ = reader.Rollback(t.Context()) }()
			_, err = reader.Exec(t.Context(), "LOCK "+table+" IN ACCESS SHARE MODE")
			require.NoError(t, err)
			require.NoError(t, send(run.command.Process.Pid))
			require.True(t, f.becomesTrue(`SELECT EXISTS (SELECT FROM pg_stat_activity
				WHERE datname = current_database() AND query ~ 'selftest_[r]emove')`, soon), "the removal should begin")
			require.NoError(t, send(run.command.Process.Pid))
			time.Sleep(often)
			require.NoError(t, reader.Rollback(t.Context()))
			require.Empty(t, run.requireExit(143, "interrupted").stdout.String())
		})
	}
}
