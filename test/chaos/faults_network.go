package chaos

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/network"
)

// Loss and disorder of packets are TCP's to hide: what a program sees of them are
// delays, which change, and connections that end in the middle of a message.
func networkFaults() []Fault {
	late := func(l *network.Link) error { return l.Delay(150*time.Millisecond, 50*time.Millisecond) }
	reset := func(l *network.Link) error { return l.Reset(20 * time.Millisecond) }
	tear := func(l *network.Link) error { return l.Break(3000) }
	return []Fault{
		{Name: "network between a relay and the database cut", Strike: disturbDatabase((*network.Link).Cut)},
		{Name: "network between a relay and the database frozen", Strike: disturbDatabase((*network.Link).Freeze)},
		{Name: "network between a relay and the database resets connections", Strike: disturbDatabase(reset)},
		{Name: "network between a relay and the database tears answers", Strike: disturbDatabase(tear)},
		{Name: "network between a relay and the database slow", Strike: slowDatabase(late)},
		{Name: "network between a relay and the brokers cut", Strike: disturbBrokers((*network.Link).Cut)},
		{Name: "network between a relay and the brokers frozen", Expensive: waitsForTimeouts, Strike: disturbBrokers((*network.Link).Freeze)},
		{Name: "network between a relay and the brokers resets connections", Expensive: waitsForTimeouts, Strike: disturbBrokers(reset)},
		{Name: "network between a relay and the brokers slow", Strike: slowBrokers(late)},
		{Name: "network of a site cut", Strike: cutSite},
		{Name: "network between the brokers cut", Expensive: waitsForKafka, Strike: isolateBroker((*network.Link).Cut)},
		{Name: "network between the brokers frozen", Expensive: waitsForKafka, Strike: isolateBroker((*network.Link).Freeze)},
		{Name: "network between the brokers slow", Expensive: waitsForKafka, Strike: slowBetweenBrokers(late)},
	}
}

// disturbDatabase disturbs one site's way to the database until its relays say so.
func disturbDatabase(disturb func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
		site := pick(r, s.Sites)
		return disturbed(ctx, []*network.Link{site.Database}, disturb, func() (int, error) {
			return s.awaitHurt(ctx, site, "a database that is away", func(c report.Report) bool { return c.Database.Code != report.OK })
		})
	}
}

// disturbBrokers does the same to its ways to all brokers.
func disturbBrokers(disturb func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
		site := pick(r, s.Sites)
		return disturbed(ctx, site.Brokers, disturb, func() (int, error) {
			return s.awaitHurt(ctx, site, "brokers that are away", func(c report.Report) bool { return c.Broker.Code != report.OK })
		})
	}
}

// slowDatabase delays one site's way to the database until its relays have seen claims
// take longer than the delay.
func slowDatabase(delay func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
		site := pick(r, s.Sites)
		return disturbed(ctx, []*network.Link{site.Database}, delay, func() (int, error) {
			return s.awaitHurt(ctx, site, "slow claims", func(c report.Report) bool { return isSlow(c.Latencies.ClaimMillis) })
		})
	}
}

// slowBrokers does the same to its ways to all brokers, until sends take longer.
func slowBrokers(delay func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
		site := pick(r, s.Sites)
		return disturbed(ctx, site.Brokers, delay, func() (int, error) {
			return s.awaitHurt(ctx, site, "slow sends", func(c report.Report) bool { return isSlow(c.Latencies.SendMillis) })
		})
	}
}

// cutSite takes everything from one site's relays, whose work is the other site's then.
func cutSite(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	site := pick(r, s.Sites)
	return disturbed(ctx, site.Links(), (*network.Link).Cut, func() (int, error) {
		if err := s.awaitProgress(ctx); err != nil {
			return 0, err
		}
		return s.awaitHurt(ctx, site, "a database that is away", func(c report.Report) bool { return c.Database.Code != report.OK })
	})
}

// isolateBroker keeps the others away from a broker, which goes on as the leader of its
// partitions: until one of them has no replica left that would make a record safe.
func isolateBroker(disturb func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, r *rand.Rand) (alone int, err error) {
		broker := r.IntN(Brokers)
		return disturbed(ctx, s.Between[broker:broker+1], disturb, func() (int, error) {
			err := until(ctx, "a leader without replicas", func() bool { alone = s.alone(broker); return alone > 0 })
			return alone, err
		})
	}
}

// alone counts the partitions of which nobody but their leader, this broker, has all records.
func (s *Stage) alone(broker int) (count int) {
	for _, fleet := range s.Fleets {
		partitions, err := s.Brokers.Admin().DescribeTopic(fleet.Name)
		if err != nil {
			return 0
		}
		for _, partition := range partitions {
			if int(partition.Leader) == broker+1 && len(partition.InSync) == 1 {
				count++
			}
		}
	}
	return count
}

// slowBetweenBrokers lets replicas be late, until every relay has waited for them.
func slowBetweenBrokers(delay func(*network.Link) error) func(context.Context, *Stage, *rand.Rand) (int, error) {
	return func(ctx context.Context, s *Stage, _ *rand.Rand) (int, error) {
		return disturbed(ctx, s.Between, delay, func() (int, error) {
			return allHurt(ctx, s.Pods(), "slow sends", func(c report.Report) bool { return isSlow(c.Latencies.SendMillis) })
		})
	}
}

// isSlow tells whether something has taken as long as only a disturbed link makes it.
func isSlow(latency *report.Latency) bool { return latency != nil && latency.Max >= 200 }

// disturbed disturbs links until felt returns, and mends them.
func disturbed(ctx context.Context, links []*network.Link, disturb func(*network.Link) error, felt func() (int, error)) (hits int, err error) {
	for _, link := range links {
		if err := disturb(link); err != nil {
			return 0, err
		}
		defer func() { err = errors.Join(err, link.Mend(ctx)) }()
	}
	return felt()
}

// awaitHurt waits until every relay of the site has felt a fault, and counts them.
func (s *Stage) awaitHurt(ctx context.Context, site *Site, what string, hurt func(report.Report) bool) (relays int, err error) {
	there := slices.DeleteFunc(s.Pods(), func(pod *Pod) bool { return pod.Site != site })
	return allHurt(ctx, there, what, hurt)
}

func allHurt(ctx context.Context, pods []*Pod, what string, hurt func(report.Report) bool) (relays int, err error) {
	for _, pod := range pods {
		if err := pod.Await(ctx, what, hurt); err != nil {
			return relays, err
		}
		relays++
	}
	return relays, nil
}
