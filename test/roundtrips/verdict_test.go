package roundtrips

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// judge compares the topic with the committed events. The relays have stopped.
func (f *fleet) judge(ctx context.Context) error {
	records, err := f.readTopic(ctx)
	if err != nil {
		return fmt.Errorf("read the topic: %w", err)
	}
	if f.mode.delivery != settings.ExactlyOnce {
		return compare(f.events, records, true)
	}
	if f.mode == wholeTable {
		err = compareAcrossKeys(f.events, records)
	}
	return errors.Join(err, compare(f.events, records, false), f.judgeDoubts(ctx))
}

// compare requires that the events of each key first appear in the order of their commits, and all
// of them.
func compare(committed, records []event, mayRepeat bool) error {
	var problems []error
	times, newest := map[string]int{}, map[string]int{}
	for _, r := range records {
		number := slices.IndexFunc(committed, func(e event) bool { return e.id == r.id && e.key == r.key })
		times[r.id]++
		switch {
		case number < 0:
			problems = append(problems, fmt.Errorf("%s of %s was never committed", r.id, r.key))
		case times[r.id] > 1 && !mayRepeat:
			problems = append(problems, fmt.Errorf("event %d of %s is a duplicate", number, r.key))
		case times[r.id] == 1 && number < newest[r.key]:
			problems = append(problems, fmt.Errorf("event %d of %s is out of order: it follows event %d", number, r.key, newest[r.key]))
		}
		newest[r.key] = max(newest[r.key], number)
	}
	for number, e := range committed {
		if times[e.id] == 0 {
			problems = append(problems, fmt.Errorf("event %d of %s is lost", number, e.key))
		}
	}
	return errors.Join(problems...)
}

// compareAcrossKeys requires that the records of each partition are in the order of their commits.
func compareAcrossKeys(committed, records []event) error {
	newest := map[int32]int{}
	for _, r := range records {
		number := slices.IndexFunc(committed, func(e event) bool { return e.id == r.id })
		if number < newest[r.partition] {
			return fmt.Errorf("event %d is out of order: it follows event %d in partition %d", number, newest[r.partition], r.partition)
		}
		newest[r.partition] = number
	}
	return nil
}

func TestCompareNamesEachViolation(t *testing.T) {
	first, second, other := event{id: "1", key: "a"}, event{id: "2", key: "a"}, event{id: "3", key: "b"}
	committed := []event{first, second, other}
	require.NoError(t, compare(committed, []event{other, first, second}, false))
	require.NoError(t, compare(committed, []event{first, second, first, second, other}, true))
	require.ErrorContains(t, compare(committed, []event{first, first, second, other}, false), "duplicate")
	require.ErrorContains(t, compare(committed, []event{second, first, other}, true), "out of order")
	require.ErrorContains(t, compare(committed, []event{first, other}, true), "lost")
	require.ErrorContains(t, compare(committed[:2], committed, true), "never committed")
	require.ErrorContains(t, compareAcrossKeys(committed, []event{other, first, second}), "out of order")
	other.partition = 1
	require.NoError(t, compareAcrossKeys(committed, []event{other, first, second}))
}

// judgeDoubts allows only the part of the refused event, and only after a fault: the refusal of a
// repeat does not tell whether the broker has the first request.
func (f *fleet) judgeDoubts(ctx context.Context) error {
	var counted, logged int
	if err := f.Owner.QueryRow(ctx, "SELECT sum(in_doubt) FROM relayfleet_journal").Scan(&counted); err != nil {
		return err
	}
	doubts, err := f.Faults.Doubts()
	if err != nil {
		return err
	}
	for _, d := range doubts {
		if !f.hasStruck() || slices.ContainsFunc(d.EventIDs, func(id string) bool { return !f.refusedPart[id] }) {
			return fmt.Errorf("%d events are in doubt: %s", len(d.EventIDs), d.Cause)
		}
		logged += len(d.EventIDs)
	}
	if counted > logged {
		return fmt.Errorf("the journal counts %d events in doubt, and the logs name %d", counted, logged)
	}
	return nil
}

func (f *fleet) countRecords(ctx context.Context) (count int, err error) {
	const end = -1
	topic := kmsg.ListOffsetsRequestTopic{Topic: f.Name}
	for partition := range int32(partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: partition, CurrentLeaderEpoch: -1, Timestamp: end})
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, f.broker.SeedBrokers()[0])
	if err != nil {
		return 0, err
	}
	for _, p := range response.Topics[0].Partitions {
		count, err = count+int(p.Offset), errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
	}
	return count, err
}

func (f *fleet) readTopic(ctx context.Context) (records []event, err error) {
	ctx, cancel := context.WithTimeout(ctx, giveUpAfter)
	defer cancel()
	count, err := f.countRecords(ctx)
	if err != nil {
		return nil, err
	}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(f.brokerAddress), kgo.ConsumeTopics(f.Name), kgo.FetchMaxWait(100*time.Millisecond), kgo.DisableClientMetrics())
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	for len(records) < count {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		for _, r := range fetches.Records() {
			isID := func(h kgo.RecordHeader) bool { return h.Key == "event-id" && bytes.Equal(h.Value, r.Value) }
			if !slices.ContainsFunc(r.Headers, isID) {
				return nil, fmt.Errorf("the record of %s lacks its header event-id", r.Value)
			}
			records = append(records, event{id: string(r.Value), key: string(r.Key), partition: r.Partition})
		}
	}
	return records, nil
}

// describe returns what explains a failure: the open transactions, the round trips around the
// fault, and the relays' logs.
func (f *fleet) describe(ctx context.Context) string {
	var text strings.Builder
	var transactions string
	_ = f.admin.QueryRow(ctx, `SELECT coalesce(string_agg(concat_ws(' | ', application_name, state, wait_event, now() - xact_start,
		substring(query FROM 'relayfleet:\w+')), E'\n'), 'none') FROM pg_stat_activity WHERE datname = $1 AND xact_start IS NOT NULL`, f.Name).Scan(&transactions)
	fmt.Fprintf(&text, "open transactions:\n%s\nround trips, without those that a relay repeats:\n", transactions)

	f.mu.Lock()
	defer f.mu.Unlock()
	const linesBefore = 5
	struck := slices.IndexFunc(f.trace, func(p passage) bool { return p.isStruck })
	isShown := map[passage]bool{}
	for _, p := range f.trace[max(0, struck-linesBefore):] {
		if p.isStruck {
			clear(isShown)
			fmt.Fprintf(&text, "%s %s %s/%s <== %s\n", p.at.Format("15:04:05.000"), p.relay, p.phase, p.name, f.target.fault.name)
		} else if same := (passage{roundTrip: p.roundTrip, relay: p.relay}); !isShown[same] {
			isShown[same] = true
			fmt.Fprintf(&text, "%s %s %s/%s\n", p.at.Format("15:04:05.000"), p.relay, p.phase, p.name)
		}
	}
	for _, r := range f.relays {
		output, _ := r.Output()
		fmt.Fprintf(&text, "log of %s:\n%s", r.Name, output)
	}
	return text.String()
}
