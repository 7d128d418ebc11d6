//go:build verify

//verify:check exactly_once/journal

package integration

import (
	"bytes"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	largeEvent             = 100_000
	lowLimit, defaultLimit = 50_000, 1_000_000
)

// limitMessages waits until the broker follows the change.
func (f *onceFleet) limitMessages(limit int) {
	f.t.Helper()
	require.NoError(f.t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": strconv.Itoa(limit)}))
	for partition := range partitions {
		require.Eventually(f.t, func() bool {
			probe := exec.CommandContext(f.t.Context(), "kcat", "-P", "-b", broker.Addresses()[0], "-t", f.Name, "-p", strconv.Itoa(partition), "-k", probeKey)
			probe.Stdin = strings.NewReader(strings.Repeat("x", largeEvent))
			output, _ := probe.CombinedOutput()
			return bytes.Contains(output, []byte("too large")) == (limit < largeEvent)
		}, soon, often)
	}
}

func (f *onceFleet) runReplay(republish bool, keys ...string) {
	f.t.Helper()
	require.NoError(f.t, f.replay(settings.Replay{
		Name: "again", Selection: settings.ReplaySelection{FailedBefore: time.Now(), Keys: keys}, Republish: republish, Execute: true,
		Reason: "it is needed again", RequestedBy: "the test",
	})().Wait())
}

func (f *onceFleet) requireFailed(e *onceEvent) {
	f.t.Helper()
	f.awaitDrained()
	require.EqualValues(f.t, 1, f.count("status = 'FAILED'"))
	require.EqualValues(f.t, 1, f.count("status = 'FAILED' AND event_id = $1", e.id))
}

func (f *onceFleet) replayUnderDefaultLimit() {
	f.t.Helper()
	f.limitMessages(defaultLimit)
	f.runReplay(false)
	require.True(f.t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox)", soon))
}

// The second event of the key waits for the replay of the first.
func TestExactlyOnceBesideARefusedRecord(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	f.limitMessages(lowLimit)
	events := f.onAllShards()
	large := events[len(events)/4]
	large.padding = largeEvent
	r := f.start()
	f.commitEvents(events)
	f.requireFailed(large)
	require.EqualValues(t, 2, f.count("key = $1", large.key))
	r.kill()
	f.start()
	f.publishMore()
	f.replayUnderDefaultLimit()
	f.requireExactlyOnce()
}

// A broker checks the size before it looks for a duplicate, so its refusal hides that it has the
// part.
func TestExactlyOnceCountsARepeatThatALoweredLimitRefuses(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	events := f.onAllShards()
	large := events[len(events)/4]
	large.padding = largeEvent
	f.leaveEntry(answerLost, events)
	part := f.inPartitionOf(large, events)
	f.limitMessages(lowLimit)
	f.start()
	f.requireFailed(large)
	f.replayUnderDefaultLimit()
	f.publishMore()
	require.Len(t, part, f.requireInDoubt(part))
}

// leavePoisonEntry returns the poison event of an entry that is old enough to be given up. Its key
// has no later event.
func (f *onceFleet) leavePoisonEntry() (poison *onceEvent) {
	f.t.Helper()
	f.Settings.Retry = fewAttempts
	poison = &onceEvent{key: "poison", topic: f.Name}
	f.leaveEntry(answerLost, append(f.onAllShards()[:8], &onceEvent{key: poison.key, topic: f.Name}, poison))
	f.ageEntry("2 minutes")
	return poison
}

func (f *onceFleet) requirePoisonFailedAlone(poison *onceEvent) {
	f.t.Helper()
	f.requireFailed(poison)
	f.publishMore()
	duplicates, logged := f.requireDuplicatesCounted()
	require.Positive(f.t, duplicates)
	require.Contains(f.t, logged, poison.id)
	require.Len(f.t, logged, 10, "only the events of the entry are in doubt")
}

// The broker appends each request with the poison event, and its answer never arrives.
func TestExactlyOnceGivesUpAPartThatIsNeverAnswered(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	poison := f.leavePoisonEntry()
	f.SetLease(5 * time.Second) // The delay of a retry.
	f.startProducingVia(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		response, err := forward()
		if bytes.Contains(request.Raw, []byte(poison.name)) {
			return nil, net.ErrClosed
		}
		return response, err
	})
	f.requirePoisonFailedAlone(poison)
}

// Each relay that has sent the poison event is killed, and replaced as if minutes later.
func TestExactlyOnceGivesUpAnEventThatCrashesRelays(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	poison, sent := f.leavePoisonEntry(), make(chan struct{}, 1)
	handler := func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		response, err := forward()
		if bytes.Contains(request.Raw, []byte(poison.name)) {
			sent <- struct{}{}
			<-t.Context().Done()
		}
		return response, err
	}
	r, kills := f.startProducingVia(handler), 0
	for until := time.Now().Add(2 * soon); f.count("status = 'FAILED'") == 0 && time.Now().Before(until); {
		select {
		case <-sent:
			r.kill()
			kills++
			require.LessOrEqual(t, kills, 15)
			f.ageEntry("2 minutes")
			r = f.startProducingVia(handler)
		case <-time.After(often):
		}
	}
	require.GreaterOrEqual(t, kills, 3)
	f.requirePoisonFailedAlone(poison)
}

func TestExactlyOnceCountsAnEntryOlderThanTenMinutes(t *testing.T) {
	t.Parallel()
	for age, isOld := range map[string]bool{"8 minutes": false, "11 minutes": true} {
		t.Run(age, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			events := f.onAllShards()
			f.leaveEntry(answerLost, events)
			f.ageEntry(age)
			first := f.start()
			f.publishMore()
			if !isOld {
				events = nil
			}
			require.Zero(t, f.requireInDoubt(events), "this broker still knows the producer")

			first.kill()
			f.serveMetrics()
			f.start().await("the count of an earlier relay", func(c report.Report) bool {
				return c.Backlog != nil && c.Backlog.EventsInDoubt != nil && int(*c.Backlog.EventsInDoubt) == len(events)
			})
			f.awaitMetrics("relayfleet_events_in_doubt " + strconv.Itoa(len(events)))
		})
	}
}

// requireEntryInNewTopic follows the loss of the topic with all its records.
func (f *onceFleet) requireEntryInNewTopic(entry []*onceEvent) {
	f.t.Helper()
	for _, e := range f.events {
		e.isOptional = !slices.Contains(entry, e)
	}
	f.start()
	f.publishMore()
	require.Zero(f.t, f.requireInDoubt(entry))
}

// The new topic has fewer partitions than the entry names.
func TestExactlyOnceCountsAnEntryOfATopicMadeAnew(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	events := f.onAllShards()
	f.leaveEntry(answerLost, events)
	require.NoError(t, broker.Admin().DeleteTopic(t.Context(), f.Name))
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions / 2, Replicas: 1}))
	f.requireEntryInNewTopic(events)
}

// The entry names all shards, and half of its keys have the topic that is deleted.
func TestExactlyOnceLetsNoTopicWaitForADeletedOne(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t, addTopic)
	other := admin.Topic{Name: f.topics[1], Partitions: 3, Replicas: 1}
	events := f.onAllShards()
	f.leaveEntry(answerLost, events)
	require.NoError(t, broker.Admin().DeleteTopic(t.Context(), other.Name))
	for _, e := range f.events {
		e.isOptional = e.topic == other.Name
	}
	f.commitEvents(f.onAllShards())
	f.start().awaitRunning()
	began := time.Now()
	require.True(t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox WHERE topic IS NULL)", soon))
	t.Logf("the other topic was drained after %s", time.Since(began))
	require.Less(t, time.Since(began), 3*time.Second)

	require.NoError(t, broker.Admin().CreateTopic(t.Context(), other))
	require.True(t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox)", 2*soon))
	require.Zero(t, f.requireInDoubt(slices.DeleteFunc(events, func(e *onceEvent) bool { return e.topic != other.Name })))
}

func TestExactlyOnceCountsAnEntryOfAnotherCluster(t *testing.T) {
	t.Parallel()
	f, other := newOnceFleet(t), kafka.StartForTest(t, kafka.Options{})
	require.NoError(t, other.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 1}))
	events := f.onAllShards()
	f.leaveEntry(answerLost, events)
	f.Settings.Kafka.BootstrapServers = other.Addresses()
	f.requireEntryInNewTopic(events)
}

func TestExactlyOnceWithAddedPartitionsAndAnotherCompression(t *testing.T) {
	t.Parallel()
	for name, at := range map[string]step{"answer lost": answerLost, "request on its way": requestOnItsWay} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			f.Settings.Kafka.Compression = settings.Gzip
			events := f.onAllShards()
			release := f.leaveEntry(at, events)
			require.NoError(t, broker.Admin().AddPartitions(t.Context(), f.Name, 2*partitions))
			f.Settings.Kafka.Compression = settings.Zstd
			f.start()
			f.publishMore()
			release()
			f.requireExactlyOnce()
			records := f.readTopics()
			isInAdded := func(e *onceEvent) bool { return records[e][0].partition >= partitions }
			require.False(t, slices.ContainsFunc(events, isInAdded), "a repeat keeps its partitions")
			require.True(t, slices.ContainsFunc(f.events, isInAdded))
		})
	}
}
