//go:build verify

//verify:check manual/local

package integration

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// movingFleet follows docs/operations/move-kafka.md with two relays, and is its own consumer.
type movingFleet struct {
	*fleet
	running []*relay
	// isRead has the cluster, partition and offset of each record that the consumer has had.
	isRead map[string]bool
	// newest has the highest row-id of each key, and inbox the event ids.
	newest map[string]int64
	inbox  map[string]bool
	// late counts the new events that followed a newer event of their key.
	duplicates, late int
}

func TestMoveKafkaGuide(t *testing.T) {
	needServers(t)
	a, b := kafka.StartForTest(t, kafka.Options{}), broker
	f := &movingFleet{fleet: newProtectedFleet(t), isRead: map[string]bool{}, newest: map[string]int64{}, inbox: map[string]bool{}}
	require.NoError(t, a.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 1}))
	f.Settings.Delivery = settings.ExactlyOnce
	f.merge("move-kafka/keep")
	f.applySchema()
	stopWriting := f.writeSteadily()
	idOfA := f.startOn(a)

	t.Log("a planned move, and back")
	f.stopRelays()
	f.read(a)
	idOfB := f.startOn(b)
	require.NotEqual(t, idOfA, idOfB)
	f.stopRelays()
	f.read(b)
	require.Equal(t, idOfA, f.startOn(a))
	f.stopRelays()
	f.read(a)
	require.Zero(t, f.duplicates+f.late)
	require.True(t, f.becomesTrue("SELECT sum(in_doubt) = 0 FROM relayfleet_journal", 0))

	t.Log("a disaster, in which Kubernetes is lost too")
	since := f.now()
	f.startOn(a)
	require.NoError(t, a.KillBroker(t.Context(), 0))
	f.stopRelays()
	until := f.now()
	f.Settings.Fleet.UID = "rebuilt"
	f.merge("move-kafka/brokers", "kafka-b:9092", b.Addresses()[0])
	names := []string{"shop/orders", "shop/" + f.Name, idOfAInGuide, idOfA, "q1Sh9ISiaZwGINzRvyQwBg", idOfB}
	before := f.recordsIn(f.Name)
	output, err := f.runCommand("relay", "--drain", "--listen=", "--metrics-listen=")
	require.Error(t, err)
	require.Regexp(t, docs.Block{Code: f.block("move-kafka/refusal", names...)}.OutputPattern(), output)
	require.Equal(t, before, f.recordsIn(f.Name))
	f.merge("move-kafka/replaces", idOfAInGuide, `"`+idOfA+`"`)
	require.Equal(t, idOfB, f.startOn(b))
	f.Settings.Destination.Replaces = settings.Replaced{}
	output = f.bash(f.block("move-kafka/republish", "2026-12-01T09:00:00Z", since, "2026-12-01T10:00:00Z", until))
	require.Regexp(t, docs.Block{Code: f.block("move-kafka/republish-output")}.OutputPattern(), output)
	f.awaitNewEvents()
	f.stopRelays()
	f.read(b)
	require.Positive(t, f.late, "republished events follow newer events of their key")
	f.requireReadAllPublished()

	t.Log("back to the recovered cluster")
	late := f.late
	require.NoError(t, a.StartBroker(t.Context(), 0))
	require.Equal(t, idOfA, f.startOn(a))
	stopWriting()
	require.True(t, f.becomesTrue("SELECT bool_and(sent_at IS NOT NULL) FROM outbox", soon))
	f.read(a)
	require.Equal(t, late, f.late)
	require.Positive(t, f.duplicates, "the consumer reads the gap once more")
	f.requireReadAllPublished()
	t.Logf("%d events, %d of them late, and %d duplicates", len(f.inbox), f.late, f.duplicates)
}

const idOfAInGuide = "MkU3OEVBNTcwNTJENDM2Qk"

func (f *movingFleet) block(name string, replacements ...string) string {
	return strings.NewReplacer(replacements...).Replace(guideBlock(f.t, name))
}

func (f *movingFleet) merge(name string, replacements ...string) {
	require.NoError(f.t, yaml.UnmarshalStrict([]byte(f.block(name, replacements...)), &f.Settings))
}

func (f *movingFleet) bash(code string) string {
	config, err := settings.Render(f.Settings)
	require.NoError(f.t, err)
	f.write("relay.yaml", string(config))
	c := exec.CommandContext(f.t.Context(), "bash", "-ec", code)
	c.Dir, c.Env = f.Dir, append(os.Environ(), "DATABASE_URL="+f.uri(), "PATH="+filepath.Dir(f.Binary)+":"+os.Getenv("PATH"))
	output, err := c.CombinedOutput()
	require.NoError(f.t, err, string(output))
	return string(output)
}

func (f *movingFleet) now() string {
	var now time.Time
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT now()").Scan(&now))
	return now.UTC().Format(time.RFC3339Nano)
}

// writeSteadily is the application, which runs through all steps.
func (f *movingFleet) writeSteadily() (stop func()) {
	ended := make(chan struct{})
	var writer sync.WaitGroup
	writer.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-ended:
				return
			case <-time.After(20 * time.Millisecond):
			}
			_, err := f.Owner.Exec(context.Background(), "INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), $1, '{}')", fmt.Sprint("order-", n%10))
			assert.NoError(f.t, err)
		}
	})
	stop = sync.OnceFunc(func() { close(ended); writer.Wait() })
	f.t.Cleanup(stop)
	return stop
}

// startOn changes the brokers, starts the fleet, and returns the cluster id of the record.
func (f *movingFleet) startOn(cluster *kafka.Cluster) string {
	f.merge("move-kafka/brokers", "kafka-b:9092", cluster.Addresses()[0])
	f.running = []*relay{f.start(), f.start()}
	for _, r := range f.running {
		r.awaitRunning()
	}
	f.awaitNewEvents()
	record := strings.Split(strings.TrimSpace(f.bash(f.block("move-kafka/record"))), "|")
	require.Len(f.t, record, 3)
	return record[1]
}

// awaitNewEvents waits until the waiting events, and some that are still to come, are published.
func (f *movingFleet) awaitNewEvents() {
	var last int64
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT coalesce(max(id), 0) + 30 FROM outbox").Scan(&last))
	require.True(f.t, f.becomesTrue(fmt.Sprintf("SELECT coalesce(max(id) > %[1]d AND bool_and(sent_at IS NOT NULL OR id > %[1]d), false) FROM outbox", last), soon))
}

func (f *movingFleet) stopRelays() {
	for _, r := range f.running {
		require.NoError(f.t, r.Signal(syscall.SIGTERM))
	}
	for _, r := range f.running {
		require.Zero(f.t, r.awaitExit())
	}
}

// read continues where the consumer has left the cluster, and reads to the end. kcat finds
// that end only while no relay publishes.
func (f *movingFleet) read(cluster *kafka.Cluster) {
	address := cluster.Addresses()[0]
	for line := range strings.Lines(f.bash("timeout 60 kcat -C -q -e -b " + address + " -t " + f.Name + ` -f '%p/%o %k %h\n'`)) {
		var position, key string
		_, err := fmt.Sscan(line, &position, &key)
		require.NoError(f.t, err)
		if f.isRead[address+position] {
			continue
		}
		f.isRead[address+position] = true
		var row int64
		_, header, _ := strings.Cut(line, "row-id=")
		_, err = fmt.Sscanf(header, "%d", &row)
		require.NoError(f.t, err, line)
		_, header, _ = strings.Cut(line, "event-id=")
		id, _, _ := strings.Cut(strings.TrimSpace(header), ",")
		switch {
		case f.inbox[id]:
			f.duplicates++
		case row < f.newest[key]:
			f.late++
		}
		f.inbox[id], f.newest[key] = true, max(f.newest[key], row)
	}
}

func (f *movingFleet) requireReadAllPublished() {
	var published []string
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT array_agg(event_id::text) FROM outbox WHERE sent_at IS NOT NULL").Scan(&published))
	for _, id := range published {
		require.True(f.t, f.inbox[id], "event %s is lost", id)
	}
}
