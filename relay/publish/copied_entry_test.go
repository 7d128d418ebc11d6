package publish_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
)

// A copy of a database's disk has the open entries of its original, whose relay goes on with the
// same producer id.

const stagingTopic, namedTopic = "staging.events", "named.events"

func newClusterOfCopies(t *testing.T) *kfake.Cluster {
	t.Helper()
	return newCluster(t, kfake.SeedTopics(1, journalTopic, stagingTopic, namedTopic))
}

func orderedByKey(c *publish.Config) { c.Ordered = true }

// copyOf returns the first entry that j has written. Without rows, its parts are those of rows that
// have changed in the copy.
func copyOf(j *recordingJournal, hasRows bool) *recordingJournal {
	entry := j.writes[0].Entry
	entry.Parts = slices.Clone(entry.Parts)
	for i := range entry.Parts {
		if !hasRows {
			entry.Parts[i].Events = nil
		}
	}
	return &recordingJournal{repeat: &entry}
}

func TestPartIsRepeatedOnlyToTheTopicThatTheSettingsName(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ofFleet string
		// topics are those that the rows name now, and keys are theirs. In the entry, the last two rows
		// named namedTopic.
		topics, keys []string
		// repeated are published, and the others are in doubt.
		repeated []int
	}{
		"nothing has changed":       {journalTopic, []string{"", "", namedTopic, namedTopic}, []string{"a", "b", "a", "b"}, []int{0, 1, 2, 3}},
		"the rows name the topic":   {"", []string{journalTopic, journalTopic, namedTopic, namedTopic}, []string{"a", "b", "a", "b"}, []int{0, 1, 2, 3}},
		"another topic of a fleet":  {stagingTopic, []string{"", "", namedTopic, namedTopic}, []string{"a", "b", "a", "b"}, []int{2, 3}},
		"no topic of the fleet":     {"", []string{"", "", namedTopic, namedTopic}, []string{"a", "b", "a", "b"}, []int{2, 3}},
		"no topic column":           {journalTopic, []string{"", "", "", ""}, []string{"a", "b", "a", "b"}, []int{0, 1}},
		"one row of a part":         {journalTopic, []string{"", "", namedTopic, stagingTopic}, []string{"a", "b", "a", "b"}, []int{0, 1}},
		"a prefix":                  {stagingTopic, []string{"", "", "staging." + namedTopic, "staging." + namedTopic}, []string{"a", "b", "a", "b"}, nil},
		"other keys join a topic":   {namedTopic, []string{"", "", namedTopic, namedTopic}, []string{"a", "b", "c", "d"}, []int{2, 3}},
		"earlier events of its key": {namedTopic, []string{"", "", namedTopic, namedTopic}, []string{"a", "b", "c", "a"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servers, events := newClusterOfCopies(t).ListenAddrs(), numbered(4).Events
			inTopic(namedTopic, events[2:])
			j := &recordingJournal{repeat: unsentEntry(t, servers, events)}
			for i := range events {
				events[i].Topic, events[i].Key = c.topics[i], []byte(c.keys[i])
			}
			outcomes, err := publishBatch(t, newProducer(t, servers, to(c.ofFleet), orderedByKey), j.of(events))
			require.NoError(t, err)
			var appended []string
			for _, topic := range []string{journalTopic, stagingTopic, namedTopic} {
				appended = append(appended, ids(consume(t, servers, topic))...)
			}
			for i, o := range outcomes {
				isRepeated := slices.Contains(c.repeated, i)
				require.Equal(t, map[bool]event.OutcomeKind{true: event.Published, false: event.Unsent}[isRepeated], o.Kind, "event %d", i)
				require.Equal(t, isRepeated, slices.Contains(appended, events[i].ID), "event %d", i)
				require.Equal(t, !isRepeated, slices.Contains(j.doubted(), i), "event %d", i)
			}
			require.Empty(t, j.writes, "no event gets new numbers")
			require.Empty(t, j.end.Parts)
		})
	}
}

func TestCopyWithItsOwnTopicNeverUsesTheProducerIDOfItsOriginal(t *testing.T) {
	t.Parallel()
	for _, hasRows := range []bool{true, false} {
		t.Run(fmt.Sprint("unchanged rows ", hasRows), func(t *testing.T) {
			t.Parallel()
			servers, events := newClusterOfCopies(t).ListenAddrs(), numbered(6).Events
			original, first, next := newProducer(t, servers, to(journalTopic)), &recordingJournal{}, &recordingJournal{}
			requirePublished(t, original, first.of(events[:3]))

			staging := newProducer(t, servers, to(stagingTopic))
			outcomes, err := publishBatch(t, staging, copyOf(first, hasRows).of(events[:3]))
			require.NoError(t, err)
			requireAll(t, event.Unsent, outcomes)
			requirePublished(t, staging, (&recordingJournal{}).of(events[:3]))
			records := consume(t, servers, stagingTopic)
			require.Len(t, records, 3)
			require.NotEqual(t, first.end.Producer.ID, records[0].ProducerID)

			requirePublished(t, original, next.of(events[3:]))
			require.Equal(t, first.end.Producer, next.end.Producer, "the original is not fenced")
			requireTopic(t, servers, events...)
		})
	}
}

// The broker remembers five batches, so it answers the repeat with OUT_OF_ORDER_SEQUENCE_NUMBER.
func TestCopyThatIsBehindItsOriginalDoesNotFenceIt(t *testing.T) {
	t.Parallel()
	servers, events := newOnePartition(t), numbered(8).Events
	original, first, last := newProducer(t, servers, to(journalTopic)), &recordingJournal{}, &recordingJournal{}
	requirePublished(t, original, first.of(events[:1]))
	for i := 1; i < 7; i++ {
		requirePublished(t, original, (&recordingJournal{}).of(events[i:i+1]))
	}
	copied := copyOf(first, true)
	requirePublished(t, newProducer(t, servers, to(journalTopic)), copied.of(events[:1]))
	require.Equal(t, []int{0}, copied.doubted())
	require.NotEqual(t, first.end.Producer.ID, copied.end.Producer.ID)

	requirePublished(t, original, last.of(events[7:]))
	require.Equal(t, first.end.Producer, last.end.Producer, "the original is not fenced")
	requireTopic(t, servers, slices.Concat(events[:7], events[:1], events[7:])...)
}

// The copy and the original write to one topic, and both raise the epoch. The test sets the epoch
// and age of the copy's entry so that its next epoch would be the one that the original has just
// used.
func TestCopyAndOriginalNeverShareAnEpoch(t *testing.T) {
	t.Parallel()
	cluster, events := newClusterOfCopies(t), numbered(20).Events
	servers, first := cluster.ListenAddrs(), &recordingJournal{}
	original, other := newProducer(t, servers, to(journalTopic)), newProducer(t, servers, to(journalTopic))
	requirePublished(t, original, first.of(events[:1]))
	for i := 1; i < 9; i++ {
		cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.InvalidRecord, Count: 1})
		refused, raised := &recordingJournal{}, &recordingJournal{}
		_, err := publishBatch(t, original, refused.of(numbered(1).Events))
		require.NoError(t, err)
		requirePublished(t, original, raised.of(events[i:i+1]))

		copied := copyOf(raised, false)
		copied.repeat.Producer.Epoch, copied.repeat.ProducerSince = max(0, raised.end.Producer.Epoch-1), time.Now()
		requirePublished(t, other, copied.of(events[10+i:11+i]))
		require.Equal(t, raised.end.Producer.ID, copied.end.Producer.ID, "the copy must keep the producer id")
		require.NotEqual(t, raised.end.Producer, copied.end.Producer, "the copy must not publish in the epoch of the original")
	}
	require.ElementsMatch(t, eventIDs(event.Batch{Events: slices.Concat(events[:9], events[11:19])}), ids(consume(t, servers, journalTopic)))
}

// A relay cannot tell a row that has changed in a copy of the database from one that has changed
// before a takeover, so it fences the part with a higher epoch. The original's relay must then take
// a new producer id.
func TestFencedOriginalTakesANewIDWithoutLossOrDuplicate(t *testing.T) {
	t.Parallel()
	servers, events := newOnePartition(t), numbered(3).Events
	original, first, next := newProducer(t, servers, to(journalTopic)), &recordingJournal{}, &recordingJournal{}
	requirePublished(t, original, first.of(events[:1]))
	requirePublished(t, newProducer(t, servers, to(journalTopic)), copyOf(first, false).of(events[1:2]))
	requirePublished(t, original, next.of(events[2:]))
	require.NotEqual(t, first.end.Producer.ID, next.end.Producer.ID, "the fenced original must take a new producer id")
	require.Empty(t, next.doubted())
	requireTopic(t, servers, events...)
}
