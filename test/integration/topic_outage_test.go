package integration

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// failAtFirstRefusal makes any counted attempt show as a FAILED event.
func (f *fleet) failAtFirstRefusal() *fleet {
	f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt}
	f.Settings.Retry = settings.Retry{MaxAttempts: 1, MaxAgeSeconds: new(0)}
	return f.keepingRows()
}

// publishBeside inserts an event for another topic, waits until it is published, and removes it.
func (f *fleet) publishBeside(topic string) {
	f.t.Helper()
	f.exec(fmt.Sprintf(`INSERT INTO outbox (event_id, topic, key, payload) VALUES (gen_random_uuid(), '%s', 'beside', 'x')`, topic))
	require.Eventually(f.t, func() bool { return f.count("key = 'beside' AND status = 'SENT'") == 1 }, soon, often)
	f.exec(`DELETE FROM outbox WHERE key = 'beside'`)
}

// The circuit breaker is tripped when the first row for another topic arrives, behind several
// batches.
func TestMissingFleetTopicStopsNoOtherTopic(t *testing.T) {
	runParallelWith(t, byShardOrBoth, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset).failAtFirstRefusal()
		working := f.Name
		f.Name += "-late"
		f.Settings.Topic = f.Name
		f.produce(500)
		r := f.start()
		r.await("the only topic is missing", func(c report.Report) bool { return c.Broker.Code == problem.TopicMissing })
		require.Zero(t, f.count("last_error IS NOT NULL"))

		f.publishBeside(working)
		r.await("the topic is named", func(c report.Report) bool {
			return c.Broker.Code == problem.OK && reflect.DeepEqual(c.RefusingTopics, []report.RefusingTopic{{Name: f.Name, Code: problem.TopicMissing}})
		})
		r.awaitLog(`"topic":"` + f.Name + `","code":"TopicMissing"`)

		require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 1}))
		f.consume()
		f.requireOrdered(0)
		f.requireAttemptsAtMost(1)
		r.await("the topic is no longer named", func(c report.Report) bool { return len(c.RefusingTopics) == 0 })
	})
}

// A report names three topics. The wrong ones come first by name, and must not hide that the
// fleet's own topic is missing.
func TestReportPutsAnOutageBeforeWrongTopics(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.Topic = f.Name + "-late"
	f.exec(`INSERT INTO outbox (key, payload, topic) SELECT n, 'x', (ARRAY['a', 'b', 'c', NULL, '` + f.Name + `'])[n] FROM generate_series(1, 5) AS n`)
	f.start().await("the topics are named", func(c report.Report) bool {
		topics := c.RefusingTopics
		return c.Rates.Published == 1 && len(topics) == 3 && topics[0].Name == f.Settings.Topic && topics[1].IsWrong(f.Settings.Topic)
	})
}
