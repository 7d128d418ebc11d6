package selftest

import (
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
)

func TestVerdictFollowsFromTheRecords(t *testing.T) {
	// The events 1, 2 and 3 have the key a, and 4 has b. A record is its id, key and payload.
	for name, c := range map[string]struct {
		acknowledged, records string
		want                  Result
	}{
		"a dropped repeat":     {"1 2 2 3 4", "4b+ 1a+ 2a+ 3a+", Result{Verdict: Passed, Repeats: 1, RepeatsDropped: 1}},
		"no repeat":            {"1 2 3 4", "1a+ 2a+ 3a+ 4b+", Result{Verdict: Inconclusive}},
		"a record of others":   {"1 1 2 3 4", "1a+ 2a+ 1a? 3a+ 4b+", Result{Verdict: Passed, Repeats: 1, RepeatsDropped: 1}},
		"an appended repeat":   {"1 2 1 2 3 4", "1a+ 2a+ 1a+ 3a+ 4b+", Result{Verdict: Failed, Duplicated: 1, Repeats: 2, RepeatsDropped: 1}},
		"an unseen first send": {"1 2 3 4", "1a+ 1a+ 2a+ 3a+ 4b+", Result{Verdict: Failed, Duplicated: 1}},
		"a lost repeat":        {"1 2 2 3 4", "1a+ 3a+ 4b+", Result{Verdict: Failed, Lost: 1, Repeats: 1}},
		"altered records":      {"1 2 3 4", "1a+ 2a? 3c+ 4b+", Result{Verdict: Failed, Lost: 2}},
		"an overtaken event":   {"1 1 2 3 4", "1a+ 3a+ 2a+ 4b+", Result{Verdict: Failed, OutOfOrder: 1, Repeats: 1, RepeatsDropped: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			var h history
			for i, key := range "aaab" {
				h.written = append(h.written, writtenEvent{writtenRow: writtenRow{int64(i + 1), string(key)}})
			}
			h.acknowledged(strings.Fields(c.acknowledged), time.Time{})
			var records []event.Record
			for r := range strings.FieldsSeq(c.records) {
				records = append(records, record(r[:1], r[1:2], r[2:]))
			}
			c.want.Events = 4
			require.Equal(t, c.want, *h.judge(records, []byte("+")))
		})
	}
}

func record(id, key, payload string) event.Record {
	return event.Record{Key: []byte(key), Value: []byte(payload), Headers: []event.Header{{Key: publish.RowIDHeader, Value: []byte(id)}}}
}

func TestLatencyLeavesOutEventsThatWaitedForATakeover(t *testing.T) {
	now := time.Now()
	h := history{answers: map[string][]acknowledgement{}}
	var records []event.Record
	for id := range 200 { // The relay has been warm for the youngest 100 events.
		h.written = append(h.written, writtenEvent{writtenRow{int64(id), "a"}, now.Add(-time.Duration(id) * time.Millisecond)})
		h.answers[strconv.Itoa(id)] = []acknowledgement{{now, now.Add(-100 * time.Millisecond)}, {at: now.Add(time.Hour)}}
		records = append(records, record(strconv.Itoa(id), "a", "+"))
	}
	require.Equal(t, Latency{50, 99}, h.judge(records, []byte("+")).Latency)
}

func TestFetchThatStaysEmptyIsAnError(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "scratch"))
	require.NoError(t, err)
	defer cluster.Close()
	cluster.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return kafka.EmptyFetch(r, kafka.UnknownOffset), nil, true
	})
	s := settings.Settings{Topic: "scratch", Kafka: settings.Kafka{BootstrapServers: cluster.ListenAddrs()}}
	require.NoError(t, checkTopic(t.Context(), s), "the topic really is empty")

	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: s.Topic}).FirstErr())
	const seen = `read partition 0 of topic "scratch": the broker keeps returning no records for offset 0, ` +
		"which is below the partition's end; "
	require.ErrorContains(t, checkTopic(t.Context(), s), seen+"the topic may be in use")
	_, err = readTopic(t.Context(), s)
	require.ErrorContains(t, err, seen+"the test cannot tell whether events were lost")
}

func TestTemplatesNameTheTopicsThatFitThem(t *testing.T) {
	for template, fits := range map[string]bool{
		"outbox.event.{type}": true, "{tenant}.event.{type}": true, "outbox.event.order": true,
		"outbox.event": false, "event.{type}": false, "outbox.even..{type}": false, "{topic}": false, "": false,
	} {
		require.Equal(t, fits, fitsTemplate(template, "outbox.event.order"), template)
	}
}

func TestChildServesOnlyAScratchOutbox(t *testing.T) {
	for _, input := range []string{"", `{"Settings": {"table": {"schema": "public", "name": "outbox"}}}`} {
		require.ErrorContains(t, RunRelay(t.Context(), strings.NewReader(input), io.Discard), "itself starts this relay")
	}
}
