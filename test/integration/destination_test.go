package integration

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// newProtectedFleet has a second topic, with the suffix "-copy". Its database has no table of
// destinations yet.
func newProtectedFleet(t *testing.T) *fleet {
	t.Helper()
	f := newFleet(t)
	f.Settings.Destination.Protect = new(true)
	f.write("owner-uri", f.server.URL(f.Name, "postgres"))
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name + "-copy", Partitions: 1, Replicas: 1}))
	return f
}

// runCommand runs the binary with the fleet's settings.
func (f *fleet) runCommand(args ...string) (output string, err error) {
	f.t.Helper()
	config, err := settings.Render(f.Settings)
	require.NoError(f.t, err)
	f.write("settings.yaml", string(config))
	data, err := exec.CommandContext(f.t.Context(), f.Binary, append(args, "--config", filepath.Join(f.Dir, "settings.yaml"))...).CombinedOutput()
	f.requireNoSecret(string(data))
	return string(data), err
}

func (f *fleet) applySchema() {
	f.t.Helper()
	output, err := f.runCommand("schema", "apply", "--uri-file", filepath.Join(f.Dir, "owner-uri"), "--role", f.Role)
	require.NoError(f.t, err, output)
}

// publishOne commits an event, and runs a relay until the table is drained.
func (f *fleet) publishOne() (output string, err error) {
	f.t.Helper()
	f.exec(`INSERT INTO ` + f.Settings.Table.Name + ` (event_id, key, payload) VALUES (gen_random_uuid(), 'k', '{}')`)
	return f.runCommand("relay", "--drain", "--listen=", "--metrics-listen=")
}

func (f *fleet) requireDrains() {
	f.t.Helper()
	output, err := f.publishOne()
	require.NoError(f.t, err, output)
}

// record has the recorded fleets and topics.
func (f *fleet) record() (text string) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT coalesce(string_agg(fleet_uid || ' ' || topic, ', '), '') FROM relayfleet_destination").Scan(&text))
	return text
}

func (f *fleet) recordsIn(topic string) int64 {
	f.t.Helper()
	n, err := broker.Admin().Records(topic)
	require.NoError(f.t, err)
	return n
}

func TestCopyWithAnotherTopicNeverTakesAProtectedTable(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.applySchema()
	f.consume()
	original := f.Settings
	owner := f.start()
	owner.awaitRunning()
	require.Equal(t, original.Fleet.UID+" "+f.Name, f.record(), "the record precedes the first claim")

	// The copy has the same name, is not protected itself, and has a role that was granted only what
	// an earlier version needed.
	f.Settings.Fleet.UID, f.Settings.Topic, f.Settings.Destination = "uid-of-the-copy", f.Name+"-copy", settings.Destination{Protect: new(false)}
	f.Settings.Fleet.Namespace = "staging"
	require.NoError(t, f.server.CreateRole(t.Context(), f.Role+"_copy"))
	f.exec("GRANT CONNECT ON DATABASE " + f.Name + " TO " + f.Role + "_copy; " + f.Tables.Grants(f.Role+"_copy"))
	f.write("copy-uri", f.server.URL(f.Name, f.Role+"_copy"))
	f.Settings.Database.URIFile = filepath.Join(f.Dir, "copy-uri")
	rival := f.start()
	rival.awaitTable(problem.DestinationProtected)
	require.Equal(t, "shop/"+f.Name, rival.report().Ownership.Refusing.Fleet)
	owner.await("the rival's name", func(c report.Report) bool {
		return c.Ownership.OtherFleet != nil && *c.Ownership.OtherFleet == "staging/"+f.Name
	})
	owner.awaitLog("another fleet waits for the table")

	require.NoError(t, owner.Signal(syscall.SIGTERM))
	require.Zero(t, owner.awaitExit())
	f.produce(500)
	fresh := f.start() // It has never seen the owner, so no delay of a takeover keeps it from the table.
	fresh.awaitTable(problem.DestinationProtected)
	time.Sleep(3 * time.Second)
	require.Zero(t, f.recordsIn(f.Name+"-copy"))

	f.Settings = original
	f.start()
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Zero(t, f.recordsIn(f.Name+"-copy"))
}

// The address leads to the next cluster at once, so no health check fails in between.
func TestRecordDecidesBeforeTheFirstEventToAReplacedCluster(t *testing.T) {
	t.Parallel()
	for name, isRecorded := range map[string]bool{"the recorded fleet has no name": true, "the record is another fleet's": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newProtectedFleet(t)
			f.Settings.Delivery = settings.ExactlyOnce
			f.applySchema()
			var requests, unrecorded atomic.Int64
			startCluster := func(id string) string {
				cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), kfake.SeedTopics(1, f.Name))
				require.NoError(t, err)
				t.Cleanup(cluster.Close)
				cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
					var recorded string
					if f.Owner.QueryRow(t.Context(), "SELECT cluster_id FROM relayfleet_destination").Scan(&recorded) != nil || recorded != id {
						unrecorded.Add(1)
					}
					requests.Add(1)
					return nil, nil, false
				})
				return cluster.ListenAddrs()[0]
			}
			address := testnet.NewKafkaProxy(t, startCluster("first"))
			f.Settings.Kafka.BootstrapServers = []string{address.Address()}
			if !isRecorded {
				f.requireDrains()
				f.Settings.Destination.Protect = new(false)
			}
			f.Settings.Fleet = settings.Fleet{}
			r := f.start()
			const isDrained = "SELECT count(*) = 0 FROM outbox"
			f.produce(10)
			require.True(t, f.becomesTrue(isDrained, soon))

			before := requests.Load()
			require.NoError(t, address.SetUpstream(startCluster("second")))
			f.produce(10)
			if isRecorded {
				require.True(t, f.becomesTrue(isDrained, soon))
				require.NoError(t, r.Signal(syscall.SIGTERM))
				require.Zero(t, r.awaitExit())
				f.requireDrains()
				require.Greater(t, requests.Load(), before)
			} else {
				r.awaitTable(problem.DestinationProtected)
				require.Equal(t, before, requests.Load())
				require.True(t, f.becomesTrue("SELECT bool_and(failed_at IS NULL AND coalesce(attempts, 0) = 0) AND count(*) > 0 FROM outbox", 0))
			}
			require.Zero(t, unrecorded.Load(), "requests to a cluster that the record did not name")
		})
	}
}

func TestTableChangesItsDestinationOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.applySchema()
	f.requireDrains()
	f.Settings.Topic = f.Name + "-copy"
	f.requireDrains()
	require.Equal(t, "uid-of-"+f.Name+" "+f.Name+"-copy", f.record(), "the recorded fleet may change the record")

	f.Settings.Fleet.UID = "made-again"
	f.requireDrains()
	require.Equal(t, "made-again "+f.Name+"-copy", f.record())
	f.Settings.Fleet.UID, f.Settings.Destination.Protect = "unprotected", new(false)
	f.requireDrains()
	require.Equal(t, "made-again "+f.Name+"-copy", f.record(), "a fleet without protection leaves the record of another")

	// The database is a copy, whose record names another cluster. The advice of the refusal is all
	// that the user needs.
	f.exec("UPDATE relayfleet_destination SET cluster_id = 'production'")
	f.Settings.Fleet.UID, f.Settings.Destination.Protect = "staging", new(true)
	output, err := f.publishOne()
	require.Error(t, err)
	require.EqualValues(t, 1, f.count("true"))
	require.Regexp(t, `with another uid, .* Kafka cluster "production", but this fleet has Kafka cluster "[\w-]+"; if this fleet is a copy, give it its own table.* rebuilt`, output)
	advice := regexp.MustCompile(`set destination\.replaces: (\{clusterID: "production".*\})`).FindStringSubmatch(output)
	require.NotNil(t, advice, output)
	require.NoError(t, yaml.UnmarshalStrict([]byte(advice[1]), &f.Settings.Destination.Replaces))
	f.requireDrains()
	require.Equal(t, "staging "+f.Name+"-copy", f.record())

	f.Settings.Destination = settings.Destination{Protect: new(false)}
	f.requireDrains()
	require.Empty(t, f.record(), "the recorded fleet has turned its protection off")
}

func TestCopiedSettingsFileTakesNoEventsAlthoughItHasTheName(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.Settings.Fleet.UID = ""
	f.applySchema()
	f.requireDrains()
	original := f.Settings
	staging, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("staging"), kfake.SeedTopics(1, f.Name))
	require.NoError(t, err)
	t.Cleanup(staging.Close)

	for _, change := range []func(){
		func() { f.Settings.Topic = f.Name + "-copy" },
		func() { f.Settings.Topic, f.Settings.Kafka.BootstrapServers = f.Name, staging.ListenAddrs() },
	} {
		before := f.Settings
		change()
		changed := f.Settings
		output, err := f.publishOne()
		require.Error(t, err, output)
		require.EqualValues(t, 1, f.count("true"))
		require.Contains(t, output, `belongs to fleet "shop/`+f.Name+`", and is protected for another destination`)
		f.Settings = before
		f.requireDrains()

		// The line that the refusal names is all that an intended change needs, and only once.
		advice := regexp.MustCompile(`set destination\.replaces: (\{clusterID: ".*\})`).FindStringSubmatch(output)
		require.NotNil(t, advice, output)
		f.Settings = changed
		require.NoError(t, yaml.UnmarshalStrict([]byte(advice[1]), &f.Settings.Destination.Replaces))
		f.requireDrains()
		f.Settings = changed
		f.requireDrains()
	}

	f.Settings = original
	output, err := f.publishOne()
	require.Error(t, err, "the original file has been replaced: %s", output)
}
