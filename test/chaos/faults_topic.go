package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/load"
	"github.com/relayfleet/relayfleet/test/network"
)

func topicFaults() []Fault {
	return []Fault{
		{Name: "topic forbidden", Strike: forbidTopic},
		{Name: "too few replicas in sync", Expensive: waitsForKafka, Strike: lackReplicas},
		{Name: "relays throttled by a quota", Expensive: waitsForKafka, Strike: throttleRelays},
		{Name: "one slow broker", Strike: slowLeader},
		{Name: "event larger than its topic takes", Strike: oversizeEvent},
		{Name: "topic deleted and made again", Expensive: waitsForKafka, Strike: replaceTopic},
		{Name: "partitions added", Expensive: waitsForKafka, Strike: addPartitions},
	}
}

// forbidTopic takes the right to write to a topic, or every right, from a fleet's
// relays.
func forbidTopic(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	fleet, brokers := pick(r, s.Fleets), s.Brokers.Admin()
	if err := brokers.Forbid(brokerUser, fleet.Name, pick(r, []sarama.AclOperation{sarama.AclOperationWrite, sarama.AclOperationAll})); err != nil {
		return 0, err
	}
	return mending(func() (int, error) {
		return allHurt(ctx, fleet.Pods, "a topic that is forbidden", func(c report.Report) bool { return c.Broker.Code == report.TopicForbidden })
	}, func() error { return brokers.AllowAgain(fleet.Name) })
}

// lackReplicas wants every replica of a topic in sync and takes one away. Either the
// broker comes back, or fewer are wanted.
func lackReplicas(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	fleet, broker, patient := pick(r, s.Fleets), r.IntN(Brokers), r.IntN(2) == 0
	if err := s.awaitInSync(ctx); err != nil {
		return 0, err
	}
	want := func(inSync string) error {
		return s.Brokers.Admin().ConfigureTopic(fleet.Name, map[string]string{"min.insync.replicas": inSync})
	}
	if err := want(fmt.Sprint(Brokers)); err != nil {
		return 0, err
	}
	return mending(func() (int, error) {
		if err := s.Brokers.StopBroker(ctx, broker); err != nil {
			return 0, err
		}
		hits, err := allHurt(ctx, fleet.Pods, "a topic that takes no records", func(c report.Report) bool { return c.Broker.Code == report.BrokerFailed })
		if err != nil || patient {
			return hits, err
		}
		if err := want(minInSync); err != nil {
			return 0, err
		}
		return hits, fleet.AwaitProgress(ctx, s)
	}, func() error { return errors.Join(s.Brokers.StartBroker(ctx, broker), want("")) })
}

const (
	// tight is a small part of what the relays of a site send to a broker in a second.
	tight = 1000
	// quota is less than what all relays send to it. A broker counts how much less, and
	// lets them wait for long when it is far less.
	quota = 3_000
	// longHeld is far longer than a relay holds a row when the broker is fast, and
	// shorter than a third of a lease, when it is renewed.
	longHeld = time.Second
)

func throttleRelays(ctx context.Context, s *Stage, r *rand.Rand) (hits int, err error) {
	if err := s.Brokers.Admin().Throttle(brokerUser, quota+r.IntN(quota)); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Brokers.Admin().Throttle(brokerUser, 0)) }()
	return s.awaitLongHeld(ctx)
}

// slowLeader makes the way from one site to one broker slow.
func slowLeader(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	slow := func(l *network.Link) error { return l.Delay(longHeld, 0) }
	if r.IntN(2) == 0 {
		slow = func(l *network.Link) error { return l.Narrow(tight) }
	}
	return disturbed(ctx, []*network.Link{pick(r, pick(r, s.Sites).Brokers)}, slow, func() (int, error) { return s.awaitLongHeld(ctx) })
}

// awaitLongHeld waits until relays of each fleet have waited long for the brokers, and
// counts the rows that they hold meanwhile.
func (s *Stage) awaitLongHeld(ctx context.Context) (rows int, err error) {
	for _, fleet := range s.Fleets {
		// The end of a lease tells when it began.
		where := fmt.Sprintf("status = 'INPROGRESS' AND lease_until < clock_timestamp() + interval '%d milliseconds'", (s.Lease - longHeld).Milliseconds())
		var held int64
		err := until(ctx, "rows that "+fleet.Name+" holds for long", func() bool {
			held, err = fleet.Count(ctx, s, where)
			return err == nil && held > 0
		})
		if err != nil {
			return 0, err
		}
		rows += int(held)
	}
	return rows, nil
}

const (
	// lowLimit is far below what ordinary batches need, and above an ordinary event.
	lowLimit = 5000
	oversize = 4 * lowLimit
)

// oversizeEvent lets a topic take only small batches, and has an event that is too
// large by itself. When that has FAILED the limit is raised, and a replay repairs it.
func oversizeEvent(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	fleet, large := pick(r, s.Fleets), load.NewEvent(fmt.Sprintf("large-%x", r.Uint64()), oversize)
	limit := func(bytes string) error {
		return s.Brokers.Admin().ConfigureTopic(fleet.Name, map[string]string{"max.message.bytes": bytes})
	}
	is := func(status string) bool {
		n, err := fleet.Count(ctx, s, fmt.Sprintf("event_id = '%s' AND status = '%s'", large.ID, status))
		return err == nil && n > 0
	}
	if err := limit(fmt.Sprint(lowLimit)); err != nil {
		return 0, err
	}
	hits, err := mending(func() (int, error) {
		for {
			if err := load.NewProducer(fleet.Tables, load.Plan{}).Commit(ctx, large); err != nil {
				return 0, err
			}
			err := until(ctx, "the end of a large event", func() bool { return is("FAILED") || is("SENT") })
			if err != nil || is("FAILED") {
				return 1, err
			}
			large = load.NewEvent(large.Key, oversize) // The leader had not heard of the limit yet.
		}
	}, func() error { return limit("") })
	if err != nil {
		return 0, err
	}
	if err := fleet.replay(ctx, s, large.Key); err != nil {
		return 0, err
	}
	return hits, until(ctx, "a large event that is sent again", func() bool { return is("SENT") })
}

// replay runs a replay of the FAILED events of one key to its end.
func (f *Fleet) replay(ctx context.Context, s *Stage, key string) error {
	var now time.Time
	if err := s.Owner.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&now); err != nil {
		return err
	}
	relay := f.Pods[0].options
	data, err := settings.RenderReplay(relay.Settings, settings.Replay{
		Name: "chaos", UID: key, Execute: true, Reason: "the limit is raised", RequestedBy: "chaos",
		Selection: settings.ReplaySelection{FailedBefore: now, Keys: []string{key}},
	})
	if err != nil {
		return err
	}
	config := s.path("replay-" + key + ".yaml")
	if err := os.WriteFile(config, data, 0o600); err != nil {
		return err
	}
	output, err := exec.CommandContext(ctx, relay.Binary, "replay", "--config", config, "--listen", "").CombinedOutput()
	if err != nil {
		return fmt.Errorf("replay: %w: %s", err, output)
	}
	return nil
}

// replaceTopic deletes a topic and makes it again when its relays have missed it. What
// nobody has read goes with a topic, so it is read to its end first, while no relay can
// add to it. The other fleet goes on meanwhile.
func replaceTopic(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	at := r.IntN(len(s.Fleets))
	fleet, other := s.Fleets[at], s.Fleets[1-at]
	var links []*network.Link
	for _, site := range s.Sites {
		links = append(links, site.Brokers...)
	}
	_, err := disturbed(ctx, links, (*network.Link).Cut, func() (int, error) { return 0, fleet.deleteTopic(ctx, s) })
	if err != nil {
		return 0, err
	}
	return mending(func() (int, error) {
		hits, err := allHurt(ctx, fleet.Pods, "a topic that is missing", func(c report.Report) bool { return c.Broker.Code == report.TopicMissing })
		if err != nil {
			return 0, err
		}
		return hits, other.AwaitProgress(ctx, s)
	}, func() error {
		defer fleet.consume(ctx, s)
		return fleet.createTopic(ctx, s)
	})
}

// deleteTopic ends the consumer when it has read everything, and deletes the topic.
func (f *Fleet) deleteTopic(ctx context.Context, s *Stage) error {
	if err := f.awaitAllRead(ctx, s); err != nil {
		return err
	}
	if err := f.stopConsumer(); err != nil {
		return err
	}
	return s.Brokers.Admin().DeleteTopic(ctx, f.Name)
}

// awaitAllRead waits until the consumer has read all that the topic holds.
func (f *Fleet) awaitAllRead(ctx context.Context, s *Stage) error {
	topic, err := s.Brokers.Admin().TopicID(f.Name)
	if err != nil {
		return err
	}
	return until(ctx, "the consumer of "+f.Name, func() bool {
		held, err := s.Brokers.Admin().Records(f.Name)
		if err != nil {
			return false
		}
		var read int64
		err = s.Owner.QueryRow(ctx, "SELECT COALESCE(sum(next_offset), 0)::bigint FROM "+f.Name+".consumed WHERE topic = $1", topic).Scan(&read)
		return err == nil && read == held
	})
}

// addPartitions adds some to the topic of the fleet that has an order, whose relays look
// for them often, and counts the events that the consumer found there.
func addPartitions(ctx context.Context, s *Stage, r *rand.Rand) (arrived int, err error) {
	fleet := s.Fleets[slices.IndexFunc(s.Fleets, func(f *Fleet) bool { return f.Ordered })]
	topic, err := s.Brokers.Admin().TopicID(fleet.Name)
	if err != nil {
		return 0, err
	}
	before, err := s.Brokers.Admin().DescribeTopic(fleet.Name)
	if err != nil {
		return 0, err
	}
	fleet.repartitioned++
	if err := s.Brokers.Admin().AddPartitions(ctx, fleet.Name, int32(len(before)+1+r.IntN(3))); err != nil {
		return 0, err
	}
	err = until(ctx, "events in an added partition", func() bool {
		err := s.Owner.QueryRow(ctx, "SELECT count(*) FROM "+fleet.Name+".receipts WHERE topic = $1 AND partition >= $2", topic, len(before)).Scan(&arrived)
		return err == nil && arrived > 0
	})
	return arrived, err
}
