package cost

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// binaryVariable names a program to test in place of this checkout's, such as an earlier release.
const binaryVariable = "COST_BINARY"

func program(t *testing.T) string {
	t.Helper()
	if binary := os.Getenv(binaryVariable); binary != "" {
		return binary
	}
	service.Need(t)
	binary, err := relays.Build(t.Context(), t.TempDir(), relays.WithoutManager)
	require.NoError(t, err)
	return binary
}

// fleet is a fixture whose relays are processes with default settings. It uses only what a user
// can: the command line, the table, the topics, the report and the metrics.
type fleet struct {
	*fixture
	binary, dir, settingsFile string
	relays                    []process
	started                   int
	// spreadAt is when spreadShards last made a backlog.
	spreadAt time.Time

	topics []string
	// isExpected says for each event whether it must be in Kafka. The index is the event's number,
	// with which its payload begins.
	isExpected []bool
	expected   int
	// blocked is how many rows wait behind a FAILED row.
	blocked int
}

type process struct {
	*relays.Relay
	metricsAddress string
}

// newFleet creates the table, and starts no relay.
func newFleet(t *testing.T, server *pgserver.Server, binary string, b budget, retention settings.RetentionPolicy) *fleet {
	t.Helper()
	f := &fleet{fixture: newFixtureWithoutTable(t, server, b), binary: binary, dir: t.TempDir(), topics: []string{topic}}
	f.settings.LeaseDurationSeconds, f.settings.Retention.Policy = 0, retention
	// A fleet has the defaults, from which the fixture differs in these two settings.
	f.settings.Destination.Protect, f.settings.Kafka.Compression = new(true), settings.CompressionNone
	f.settingsFile = f.writeSettings("settings", f.settings)
	database.Exec(t, f.Owner, f.command("schema", "print", "--role", f.Role, "--payload", "json"))
	// An index scan of the test would mark dead entries, and spare the relays that work.
	database.Exec(t, f.Owner, "SET enable_indexscan = off; SET enable_bitmapscan = off")
	t.Cleanup(func() {
		if t.Failed() {
			f.logWarnings()
		}
		f.stopRelays(syscall.SIGKILL, len(f.relays))
	})
	return f
}

func (f *fleet) writeSettings(name string, s settings.Settings) (file string) {
	text, err := settings.Render(s)
	require.NoError(f.t, err)
	file = filepath.Join(f.dir, name+".yaml")
	require.NoError(f.t, os.WriteFile(file, text, 0o600))
	return file
}

// command runs the program with the fleet's settings, and returns its standard output.
func (f *fleet) command(args ...string) string {
	var complaints strings.Builder
	cmd := exec.CommandContext(f.t.Context(), f.binary, append(args, "--config", f.settingsFile)...)
	cmd.Stderr = &complaints
	output, err := cmd.Output()
	require.NoError(f.t, err, "%s%s", output, &complaints)
	return string(output)
}

func (f *fleet) startTwoRelays() {
	f.startRelay(f.settingsFile)
	f.startRelay(f.settingsFile)
}

func (f *fleet) startRelay(settingsFile string) {
	port, err := service.FreePorts(1)
	require.NoError(f.t, err)
	f.started++
	p := process{metricsAddress: net.JoinHostPort(service.Loopback, strconv.Itoa(port))}
	p.Relay, err = relays.Start(relays.Options{
		Binary: f.binary, Dir: f.dir, Name: "relay" + strconv.Itoa(f.started), Config: settingsFile, MetricsAddress: p.metricsAddress,
	})
	require.NoError(f.t, err)
	f.relays = append(f.relays, p)
}

// killOwner kills a relay that is no spare.
func (f *fleet) killOwner() {
	if f.relays[0].ownedShards() == 0 {
		slices.Reverse(f.relays)
	}
	f.stopRelays(syscall.SIGKILL, 1)
}

// stopRelays ends that many of the oldest relays.
func (f *fleet) stopRelays(signal syscall.Signal, count int) {
	ctx, cancel := context.WithTimeout(context.Background(), patience) // It also runs as a cleanup.
	defer cancel()
	for _, p := range f.relays[:count] {
		require.NoError(f.t, p.Signal(signal))
	}
	for _, p := range f.relays[:count] {
		_, err := p.Wait(ctx)
		require.NoError(f.t, err)
	}
	f.relays = f.relays[count:]
}

func (f *fleet) logWarnings() {
	for _, p := range f.relays {
		output, _ := p.Output()
		lines := slices.DeleteFunc(strings.Split(output, "\n"), func(line string) bool {
			return !strings.Contains(line, `"WARN"`) && !strings.Contains(line, `"ERROR"`)
		})
		for _, line := range lines[max(0, len(lines)-3):] {
			f.t.Logf("%s of %s: %.300s", p.Name, f.Name, line)
		}
	}
}

// awaitRelays waits until each relay is ready, and the shards are with one of them or spread
// evenly.
func (f *fleet) awaitRelays() {
	for _, p := range f.relays {
		f.awaitEvery(200*time.Millisecond, p.Name+" is ready", func() bool {
			require.True(f.t, p.Running(), "%s has exited", p.Name)
			isReady, _ := p.Ready(f.t.Context())
			return isReady
		})
	}
	f.awaitEvery(200*time.Millisecond, "the relays have all shards", func() bool {
		return f.isSpread() || slices.ContainsFunc(f.relays, func(p process) bool { return p.ownedShards() == shards.Count })
	})
}

// isSpread says whether all relays work. With claims in rows they always do.
func (f *fleet) isSpread() bool {
	lacksShare := func(p process) bool { return p.ownedShards() != shards.Count/len(f.relays) }
	return !f.settings.Mapping.ByShard() || !slices.ContainsFunc(f.relays, lacksShare)
}

// spreadShards makes sure that all relays have shards for the next minute. Shards stay spread for
// three minutes after a backlog.
func spreadShards(fleets ...*fleet) {
	for round := 0; ; round++ {
		fleets = slices.DeleteFunc(slices.Clone(fleets), func(f *fleet) bool {
			return !f.settings.Mapping.ByShard() || time.Since(f.spreadAt) < 2*time.Minute && f.isSpread()
		})
		if len(fleets) == 0 {
			return
		}
		for _, f := range fleets {
			f.fallBehind()
		}
		for _, f := range fleets {
			f.awaitEvents()
			for end := time.Now().Add(5 * time.Second); !f.isSpread() && time.Now().Before(end); {
				time.Sleep(100 * time.Millisecond)
			}
			require.Less(f.t, round, 10, "backlogs do not spread the shards")
		}
	}
}

// fallBehind gives each working relay more batches than it has workers, and delays the broker for
// longer than the second after which a relay asks for help.
func (f *fleet) fallBehind() {
	backlog := 6_000
	if f.isSpread() {
		backlog *= len(f.relays)
	}
	f.broker.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		f.broker.DropControl()
		time.Sleep(1200 * time.Millisecond)
		return nil, nil, false
	})
	f.spreadAt = time.Now()
	f.commit(backlog)
}

// warmUp gives each shard its first batch, which takes a longer path than later ones.
func (f *fleet) warmUp() {
	f.awaitRelays()
	f.await("the schema check has tried its statements", func() bool {
		f.resetUsage()
		f.commit(1000)
		f.awaitEvents()
		used := f.usage()
		// PostgreSQL 18 drops both names of a trial, which leaves the statement's first word.
		return used["check_trial"].calls+used["WITH"].calls+used["UPDATE"].calls+used["DELETE"].calls == 0
	})
}

// ownedShards is -1 if the relay does not tell.
func (p process) ownedShards() int {
	response, err := (&http.Client{Timeout: patience}).Get("http://" + p.metricsAddress + "/metrics")
	if err != nil {
		return -1
	}
	defer response.Body.Close()
	metrics, _ := io.ReadAll(response.Body)
	for line := range strings.Lines(string(metrics)) {
		if strings.HasPrefix(line, "relayfleet_owned_shards") {
			if count, err := strconv.Atoi(strings.TrimSpace(line[strings.LastIndex(line, " "):])); err == nil {
				return count
			}
		}
	}
	return -1
}

// awaitSample waits for a sample of the backlog that is newer than since, and agrees with the
// table.
func (f *fleet) awaitSample(since time.Time) {
	isRight := func(b *report.Backlog) bool {
		return b != nil && b.SampledAt.After(since) && b.Eligible == 0 && b.Blocked >= min(int64(f.blocked), b.Cap) && b.Blocked <= int64(f.blocked)
	}
	f.awaitEvery(200*time.Millisecond, "a relay samples the backlog, and finds only the blocked rows", func() bool {
		return slices.ContainsFunc(f.relays, func(p process) bool {
			status, err := p.Report(f.t.Context())
			return err == nil && isRight(status.Backlog)
		})
	})
}

// events are the rows of one INSERT.
type events struct {
	count int
	// The keys are the prefix with a number below keys.
	prefix string
	keys   int
	// An empty topic is the fleet's.
	topic    string
	isFailed bool
	// isOverdue gives the rows a due time in the past.
	isOverdue bool
}

// numbers is a range of the numbers of events.
type numbers struct{ first, count int }

// write inserts rows that are so wide that those of one shard rarely share a page.
func (f *fleet) write(conn *pgx.Conn, e events) numbers {
	written := numbers{len(f.isExpected), e.count}
	f.isExpected = append(f.isExpected, make([]bool, e.count)...)
	columns, values := "", ""
	if e.isFailed {
		columns, values = ", attempts, next_attempt_at, failed_at, last_error", ", 1, now(), now(), 'refused'"
	}
	if e.isOverdue {
		columns, values = ", next_attempt_at", ", now() - interval '10 min'"
	}
	database.Exec(f.t, conn, `INSERT INTO outbox (event_id, topic, key, payload`+columns+`)
		SELECT md5(n::text)::uuid, nullif($1, ''), $2::text || n % $3::int, rpad(n::text, 200)::json`+values+`
		FROM generate_series($4::int, $5::int) AS n`, e.topic, e.prefix, e.keys, written.first, written.first+e.count-1)
	return written
}

// expect notes that the relays now have to publish these events.
func (f *fleet) expect(n numbers) {
	for i := range n.count {
		f.isExpected[n.first+i] = true
	}
	f.expected += n.count
}

// commit inserts ordinary events.
func (f *fleet) commit(count int) {
	f.expect(f.write(f.Owner, events{count: count, prefix: "order", keys: 1000}))
}

func (f *fleet) records() (count int) {
	for _, name := range f.topics {
		for _, partition := range f.broker.PartitionInfos(name) {
			count += int(partition.HighWatermark)
		}
	}
	return count
}

// awaitEvents asks the broker, so that it leaves the table alone. It waits for as long as records
// arrive.
func (f *fleet) awaitEvents() {
	for arrived := f.records(); arrived < f.expected; arrived = f.records() {
		interval := min(5*time.Millisecond*time.Duration(f.expected-arrived), 100*time.Millisecond)
		f.awaitEvery(interval, fmt.Sprintf("more than %d of %d events arrive", arrived, f.expected), func() bool { return f.records() > arrived })
	}
}

// requireExpectedEvents reads the topics, which must have the expected events and no others.
func (f *fleet) requireExpectedEvents() {
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(f.broker.ListenAddrs()...), kgo.ConsumeTopics(f.topics...), kgo.FetchMaxWait(100*time.Millisecond))
	require.NoError(f.t, err)
	defer consumer.Close()
	copies := make([]int, len(f.isExpected))
	for left := f.records(); left > 0; {
		fetches := consumer.PollFetches(ctx)
		require.NoError(f.t, fetches.Err())
		for _, record := range fetches.Records() {
			number, err := strconv.Atoi(strings.TrimSpace(string(record.Value)))
			require.NoError(f.t, err)
			copies[number]++
			left--
		}
	}
	for number, count := range copies {
		if f.isExpected[number] != (count > 0) || count > 1 && f.settings.Delivery == settings.ExactlyOnce {
			require.Failf(f.t, "wrong events in Kafka", "event %d has %d copies; expected: %t", number, count, f.isExpected[number])
		}
	}
}
