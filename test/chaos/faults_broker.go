package chaos

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/hack/broker/admin"
	"github.com/relayfleet/relayfleet/hack/service"
	"github.com/relayfleet/relayfleet/relay/report"
)

func brokerFaults() []Fault {
	return []Fault{
		{Name: "broker killed", Expensive: restartsBrokers, Strike: killBroker},
		{Name: "broker restarted", Expensive: restartsBrokers, Strike: restartBroker},
		{Name: "broker frozen", Expensive: waitsForKafka, Strike: freezeBroker},
		{Name: "leaders moved", Strike: moveLeaders},
		{Name: "all brokers killed", Strike: loseBrokers(0)},
		{Name: "all brokers away for one to two minutes", Expensive: restartsBrokers, Strike: loseBrokers(time.Minute)},
	}
}

// killBroker kills the leader of a partition and starts it again when all relays
// publish without it.
func killBroker(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	return s.withoutLeader(ctx, r, s.Brokers.KillBroker, s.Brokers.StartBroker)
}

// restartBroker does it the clean way: the broker hands its partitions over first.
func restartBroker(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	return s.withoutLeader(ctx, r, s.Brokers.StopBroker, s.Brokers.StartBroker)
}

// freezeBroker stops a leader in the middle of its work: its connections stay, and
// nothing answers.
func freezeBroker(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	return s.withoutLeader(ctx, r,
		s.Brokers.PauseBroker,
		func(_ context.Context, broker int) error { return s.Brokers.ResumeBroker(broker) })
}

// withoutLeader takes the leader of a partition away until others lead all that it
// led, and both fleets publish. It returns how many partitions had to find another.
func (s *Stage) withoutLeader(ctx context.Context, r *rand.Rand, takeAway, bringBack func(context.Context, int) error) (int, error) {
	if err := s.awaitInSync(ctx); err != nil {
		return 0, err
	}
	partitions, err := s.Brokers.Admin().DescribeTopic(pick(r, s.Fleets).Name)
	if err != nil {
		return 0, err
	}
	leader := pick(r, partitions).Leader
	broker := int(leader) - 1
	led, err := s.led(s.Brokers.Admin(), leader)
	if err != nil {
		return 0, err
	}
	if err := takeAway(ctx, broker); err != nil {
		return 0, err
	}
	others := s.Brokers.Admin()
	others.Addresses = slices.Delete(others.Addresses, broker, broker+1)
	return mending(func() (int, error) {
		err := until(ctx, "other leaders", func() bool { still, err := s.led(others, leader); return err == nil && still == 0 })
		if err != nil {
			return 0, err
		}
		return led, s.awaitProgress(ctx)
	}, func() error { return bringBack(ctx, broker) })
}

// awaitInSync waits until every replica is in sync again: with one that still catches up
// after the last fault, the loss of another could be more than the cluster can bear.
func (s *Stage) awaitInSync(ctx context.Context) error {
	return until(ctx, "replicas in sync", func() bool {
		for _, fleet := range s.Fleets {
			partitions, err := s.Brokers.Admin().DescribeTopic(fleet.Name)
			if err != nil || slices.ContainsFunc(partitions, func(p admin.Partition) bool { return len(p.InSync) < Brokers }) {
				return false
			}
		}
		return true
	})
}

// led counts the partitions of all fleets that a broker leads.
func (s *Stage) led(cluster admin.Cluster, leader int32) (count int, err error) {
	for _, fleet := range s.Fleets {
		partitions, err := cluster.DescribeTopic(fleet.Name)
		if err != nil {
			return 0, err
		}
		for _, partition := range partitions {
			if partition.Leader == leader {
				count++
			}
		}
	}
	return count, nil
}

// moveLeaders gives each partition of a topic another leader, and counts those that
// have it.
func moveLeaders(ctx context.Context, s *Stage, r *rand.Rand) (moved int, err error) {
	fleet := pick(r, s.Fleets)
	before, err := s.Brokers.Admin().DescribeTopic(fleet.Name)
	if err != nil {
		return 0, err
	}
	if err := s.Brokers.Admin().MoveLeaders(fleet.Name); err != nil {
		return 0, err
	}
	err = until(ctx, "other leaders", func() bool {
		after, err := s.Brokers.Admin().DescribeTopic(fleet.Name)
		if err != nil {
			return false
		}
		moved = 0
		for i := range after {
			if after[i].Leader != before[i].Leader {
				moved++
			}
		}
		return moved > 0
	})
	if err != nil {
		return 0, err
	}
	return moved, fleet.AwaitProgress(ctx, s)
}

// loseBrokers kills all brokers, and starts them when all relays have noticed, and after
// so long or up to twice as long.
func loseBrokers(away time.Duration) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
		return mending(func() (int, error) {
			for broker := range Brokers {
				if err := s.Brokers.KillBroker(ctx, broker); err != nil {
					return 0, err
				}
			}
			hits, err := allHurt(ctx, s.Pods(), "brokers that are away", func(c report.Report) bool { return c.Broker.Code != report.OK })
			if err != nil {
				return 0, err
			}
			return hits, service.Sleep(ctx, time.Duration((1+r.Float64())*float64(away)))
		}, func() error {
			var errs []error
			for broker := range Brokers {
				errs = append(errs, s.Brokers.StartBroker(ctx, broker))
			}
			return errors.Join(errs...)
		})
	}
}
