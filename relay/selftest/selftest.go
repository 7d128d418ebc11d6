// Package selftest tries exactly-once delivery on a user's own database and brokers.
//
// It creates a temporary outbox (scratch.go) and keeps writing events to it. One relay after
// another publishes them, and is killed after Kafka has acknowledged a batch but before the
// database records that (process.go). So each successor must resend a batch, and the broker must
// deduplicate it. A last relay publishes the rest, and the topic is then compared with the events
// that were written and acknowledged (result.go).
package selftest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Options are the inputs of a test besides the fleet's settings.
type Options struct {
	// Topic is the scratch topic, which must exist and be empty. It keeps the records of the test.
	Topic string
	// OwnerURIFile is a file with the database URI of the login that creates the schema. By default,
	// the fleet's login is used.
	OwnerURIFile string
	// IgnorePublications runs the test although logical replication publishes all tables.
	IgnorePublications bool
	Kills              int
	// Command starts a process that calls RunRelay with its standard input and output.
	Command []string
	Log     *slog.Logger
}

const (
	// clientName appears in pg_stat_activity and in the Kafka client ID.
	clientName = "selftest"
	// writeEvery is the interval between the test's commits. It stays well below the 100 commits a
	// second at which relays begin to poll.
	writeEvery = 50 * time.Millisecond
)

// test holds the state of one run of the self-test.
type test struct {
	Options
	*scratch
	history history
}

// Run performs the self-test. It returns a result if it gets as far as reading the topic back. It
// returns both a result and an error if the scratch outbox could not be removed.
func Run(ctx context.Context, fleet settings.Settings, options Options) (_ *Result, err error) {
	s, err := openScratch(fleet, options) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return nil, err
	}
	defer s.owner.Close()
	role, err := s.checkDatabase(ctx, options.IgnorePublications)
	if err := errors.Join(err, checkTopic(ctx, s.settings)); err != nil {
		return nil, fmt.Errorf("nothing was made:\n%w", err)
	}
	options.Log.Info("creating the scratch outbox", "schema", s.table.Schema)
	defer func() { err = errors.Join(err, s.remove(context.WithoutCancel(ctx))) }()
	if err := s.create(context.WithoutCancel(ctx), role); err != nil {
		return nil, err
	}
	t := &test{Options: options, scratch: s}
	return t.run(ctx)
}

func (t *test) run(ctx context.Context) (*Result, error) {
	if err := t.writeEvents(ctx); err != nil {
		return nil, err
	}
	// Publish once without kills, to get a clear error if relays cannot publish here at all.
	if _, err := t.drain(ctx); err != nil {
		return nil, err
	}
	t.Log.Info("writing events and killing relays", "kills", t.Kills)
	if err := t.writeAndKill(ctx); err != nil {
		return nil, err
	}
	left, err := t.drain(ctx)
	if err != nil {
		return nil, err
	}
	records, err := readTopic(ctx, t.settings)
	if err != nil {
		return nil, err
	}
	result := t.history.judge(records, t.payload())
	isLossTheOnlyFault := result.Lost > 0 && result.Duplicated+result.OutOfOrder == 0
	if isLossTheOnlyFault && hasGaps(records) {
		return nil, fmt.Errorf("the broker has removed records from topic %q, so the test cannot tell whether events were lost: "+
			"create a scratch topic without compaction", t.Topic)
	}
	result.InDoubt = left.InDoubt
	return result, nil
}

// hasGaps reports whether offsets are missing within a partition. This detects compaction without
// the right to read the topic's configuration. An event that was never appended leaves no gap
// between the offsets.
func hasGaps(records []event.Record) bool {
	for i := 1; i < len(records); i++ {
		if records[i].Partition == records[i-1].Partition && records[i].Offset > records[i-1].Offset+1 {
			return true
		}
	}
	return false
}

func (t *test) writeEvents(ctx context.Context) error {
	began := time.Now()
	rows, err := t.insert(ctx)
	for _, row := range rows {
		t.history.written = append(t.history.written, writtenEvent{row, began})
	}
	return err
}

func (t *test) writeAndKill(ctx context.Context) error {
	killing, stopKilling := context.WithCancel(ctx)
	defer stopKilling()
	var writeErr error
	stopWriting := job.Start(ctx, func(writing context.Context) {
		defer stopKilling()
		for writeErr == nil && job.Sleep(writing, writeEvery) == nil {
			writeErr = t.writeEvents(ctx) // A cancelled commit would have an unknown outcome.
		}
	})
	for t.history.kills < t.Kills && killing.Err() == nil {
		err := t.startAndKill(killing)
		if err == nil {
			t.history.kills++
		} else if killing.Err() == nil { // If this is an outage, the final drain reports its cause.
			t.Log.Warn("no further relay is killed", "error", err)
			break
		}
	}
	stopWriting()
	return errors.Join(writeErr, ctx.Err())
}

// drain runs a relay in this process, until the scratch outbox is empty.
func (t *test) drain(ctx context.Context) (event.Backlog, error) {
	drain := relay.NewDrain()
	var refusal atomic.Pointer[string]
	record := func(notice pipeline.Notice) {
		if n, ok := notice.(pipeline.Published); ok {
			t.history.acknowledged(acknowledgedRows(n), time.Time{})
			if i := slices.IndexFunc(n.Outcomes, func(o event.Outcome) bool { return o.Kind == event.PermanentError }); i >= 0 {
				refusal.Store(new(n.Outcomes[i].Reason))
			}
		}
	}
	r, err := openRelay(t.settings, pipeline.Observers(drain.Observe, record)) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return event.Backlog{}, err
	}
	defer r.Close()
	left, err := drain.Run(ctx, r, func(ctx context.Context) error { r.Run(ctx); return nil })
	switch reason := refusal.Load(); {
	case err == nil:
		return left, nil
	case reason != nil: // err points to FAILED rows, which are dropped with the scratch schema.
		return left, fmt.Errorf("the broker refuses the events of the test: %s", *reason)
	default:
		return left, fmt.Errorf("publish the scratch outbox: %w", err)
	}
}

func openRelay(s settings.Settings, observer pipeline.Observer) (*relay.Relay, error) {
	return relay.Open(s, relay.Options{Name: clientName, Grace: time.Second, Observer: observer})
}

// checkTopic checks that the scratch topic exists, is accessible and is empty. It reads at most one
// record per partition, because a topic that is named by mistake may be huge.
func checkTopic(ctx context.Context, s settings.Settings) error {
	reader, err := relay.OpenReader(s, clientName)
	if err != nil {
		return err
	}
	defer reader.Close()
	partitions, err := reader.Partitions(ctx, s.Topic)
	switch code := relay.Diagnose(pipeline.Broker, err).Code; {
	case code == problem.TopicMissing:
		return fmt.Errorf("the scratch topic %q does not exist: create it, and delete it after the test", s.Topic)
	case code == problem.TopicForbidden:
		return fmt.Errorf("the Kafka login lacks Describe on topic %q: it needs Describe, Read and Write", s.Topic)
	case err != nil:
		return err
	}
	switch missing, err := reader.MissingRights(ctx, s.Topic, partitions); {
	case err != nil:
		return err
	case len(missing) > 0:
		return fmt.Errorf("the Kafka login lacks %s on topic %q", strings.Join(missing, " and "), s.Topic)
	}
	for _, partition := range partitions {
		switch found, err := reader.NewestWithoutSkipping(ctx, s.Topic, partition, 1); {
		case errors.Is(err, publish.ErrEmptyFetch):
			return fmt.Errorf("%w; the topic may be in use: create an empty topic for each run", err)
		case err != nil:
			return err
		case len(found) > 0:
			return fmt.Errorf("topic %q has records, so it may be in use: create an empty topic for each run", s.Topic)
		}
	}
	return nil
}

// readTopic returns all records, those of each partition in their order. It skips no offset,
// because the events there would count as lost.
func readTopic(ctx context.Context, s settings.Settings) (all []event.Record, _ error) {
	reader, err := relay.OpenReader(s, clientName)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	partitions, err := reader.Partitions(ctx, s.Topic)
	if err != nil {
		return nil, err
	}
	for _, partition := range partitions {
		records, err := reader.NewestWithoutSkipping(ctx, s.Topic, partition, math.MaxInt32)
		if errors.Is(err, publish.ErrEmptyFetch) {
			return nil, fmt.Errorf("%w; the test cannot tell whether events were lost, and gives no verdict: "+
				"run it again on a new scratch topic without compaction", err)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, records...)
	}
	return all, nil
}
