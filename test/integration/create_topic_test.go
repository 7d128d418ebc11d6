package integration

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

const (
	noProtection         = "destination: {protect: false}"
	singleReplicaRefusal = "already exists with a single replica"
	singleReplicaWarning = `"level":"WARN","msg":"topic already exists".*losing a broker would lose events`
)

// topicFleet is a bareFleet with its own embedded cluster.
type topicFleet struct {
	bareFleet
	cluster *kfake.Cluster
}

func newTopicFleet(t *testing.T, brokers int, lines ...string) topicFleet {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(brokers))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	f := topicFleet{newBareFleet(t, false), cluster}
	f.Brokers = admin.Cluster{Addresses: cluster.ListenAddrs()}
	f.configure(append(lines, publicOutbox)...)
	f.write("relay.yaml", strings.Replace(read(t, f.config), broker.Addresses()[0], cluster.ListenAddrs()[0], 1))
	return f
}

// subscribe creates the topic as the brokers do for a consumer.
func (f topicFleet) subscribe(topic string) {
	require.NoError(f.t, f.Brokers.CreateTopic(f.t.Context(), admin.Topic{Name: topic, Partitions: 1, Replicas: 1}))
}

func (f topicFleet) insert(topic *string) {
	_, err := f.Owner.Exec(f.t.Context(), `INSERT INTO outbox (topic, payload) VALUES ($1, '{}')`, topic)
	require.NoError(f.t, err)
}

// log runs a command that must succeed, and returns its log.
func (f topicFleet) log(command string) string {
	f.t.Helper()
	out, err := exec.CommandContext(f.t.Context(), f.Binary, append(strings.Fields(command), "--config", f.config)...).CombinedOutput()
	require.NoError(f.t, err, string(out))
	return string(out)
}

func (f topicFleet) requireRefused() {
	f.t.Helper()
	result := filepath.Join(f.Dir, "result.json")
	_, err := f.try("provision --create-table --create-topic", "--result", result)
	require.Regexp(f.t, singleReplicaRefusal+".*delete it.*add replicas.*object storage.*accept.*replicationFactor: 1", fmt.Sprint(err))
	require.Contains(f.t, read(f.t, result), `{"step":"Replicas"`)
	_, err = f.try(createAndExit)
	require.Regexp(f.t, singleReplicaRefusal+".*delete it.*add replicas.*object storage.*accept.*start without --create", fmt.Sprint(err))
}

const drainOnly = "relay --drain --listen= --metrics-listen="

func TestTopicOfAnEarlyConsumerIsRefusedUntilItIsFixed(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{"protected": "", "unprotected": noProtection} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTopicFleet(t, 3, line)
			f.subscribe(f.Name)
			_, err := f.try(createAndExit)
			require.ErrorContains(t, err, singleReplicaRefusal, "there is no table yet")
			f.requireRefused()
			f.insert(nil)
			f.requireRefused()

			accepted := f.log("provision --create-topic --replication-factor 1 --partitions 12")
			require.Regexp(t, `"level":"WARN","msg":"topic already exists".*only 1 of the 12 partitions`, accepted)
			require.NotContains(t, accepted, "single replica")

			require.NoError(t, f.Brokers.DeleteTopic(t.Context(), f.Name))
			require.Regexp(t, `"level":"INFO","msg":"topic created".*"replicas":3`, f.log(createAndExit))
			require.NotContains(t, f.log("provision --create-topic --partitions 1"), "WARN")
		})
	}
}

func TestSingleReplicaStopsNoFleetThatHasPublished(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		line string
		// before runs on an empty table and an unused topic. Each leaves one kind of evidence.
		before func(topicFleet)
	}{
		"the topic has a record": {noProtection, func(f topicFleet) {
			f.insert(nil)
			f.log(drainOnly)
			f.insert(nil)
		}},
		"rows for another topic are gone": {noProtection, func(f topicFleet) {
			f.subscribe("other")
			f.insert(new("other"))
			f.log(drainOnly)
		}},
		"rows for another topic are waiting": {noProtection, func(f topicFleet) {
			f.subscribe("other")
			f.insert(new("other"))
		}},
		"the database has a record": {"", func(f topicFleet) {
			f.insert(nil)
			f.log(drainOnly)
			require.NoError(f.t, f.Brokers.DeleteTopic(f.t.Context(), f.Name))
			f.subscribe(f.Name)
			f.insert(nil)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTopicFleet(t, 3, test.line)
			f.subscribe(f.Name)
			f.run("provision --create-table")
			test.before(f)
			require.Regexp(t, singleReplicaWarning, f.log("provision --create-table --create-topic"))
			require.Regexp(t, singleReplicaWarning, f.log(createAndExit))
		})
	}
}

func TestSingleReplicaIsRefusedAsTheNextTopic(t *testing.T) {
	t.Parallel()
	for name, fleet := range map[string]string{"named in replaces": "fleet: {name: orders}", "of one resource": "fleet: {namespace: shop, name: orders, uid: one}"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTopicFleet(t, 3, fleet)
			f.log(createAndExit)
			f.insert(nil)
			f.log(drainOnly)
			moved := strings.Replace(read(t, f.config), "topic: "+f.Name, "topic: next", 1)
			if !strings.Contains(fleet, "uid") {
				moved += "\ndestination: {replaces: {topic: " + f.Name + "}}"
			}
			f.write("relay.yaml", moved)
			f.subscribe("next")
			f.requireRefused()

			// Once a relay has recorded the new topic, the fleet may be publishing, if only to the
			// rows' own.
			f.insert(&f.Name)
			f.log(drainOnly)
			require.Regexp(t, singleReplicaWarning, f.log(createAndExit))
		})
	}
}

func TestJobWithoutADatabaseLoginJudgesByTheTopic(t *testing.T) {
	t.Parallel()
	f := newTopicFleet(t, 3, noProtection)
	f.subscribe(f.Name)
	require.NoError(t, os.Remove(filepath.Join(f.Dir, "uri")))
	_, err := f.try("provision --create-topic")
	require.ErrorContains(t, err, singleReplicaRefusal)
}

func TestSingleReplicaIsAcceptedInASmallCluster(t *testing.T) {
	t.Parallel()
	one, two := newTopicFleet(t, 1), newTopicFleet(t, 2)
	one.subscribe(one.Name)
	require.NotContains(t, one.log("provision --create-topic"), "WARN")
	two.subscribe(two.Name)
	require.Regexp(t, singleReplicaWarning, two.log("provision --create-topic"))
}

// KRaft places replicas on brokers that are gone but still registered. They are not in sync.
func TestNewTopicWithTooFewReplicasInSyncIsAWarning(t *testing.T) {
	t.Parallel()
	f := newTopicFleet(t, 3)
	var isCreated bool
	f.cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.cluster.KeepControl()
		isCreated = isCreated || !r.(*kmsg.CreateTopicsRequest).ValidateOnly
		return nil, nil, false
	})
	first := netip.MustParseAddrPort(f.cluster.ListenAddrs()[0])
	f.cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		response.ClusterID = new("kfake")
		response.Brokers = []kmsg.MetadataResponseBroker{{Host: first.Addr().String(), Port: int32(first.Port())}}
		response.Topics = []kmsg.MetadataResponseTopic{{
			Topic: &f.Name, Partitions: []kmsg.MetadataResponseTopicPartition{{Replicas: []int32{0, 1, 2}, ISR: []int32{0}}},
		}}
		return response, nil, isCreated
	})
	require.Regexp(t, `"level":"WARN","msg":"topic created".*too few replicas in sync.*gone but still registered`, f.log("provision --create-topic"))
}
