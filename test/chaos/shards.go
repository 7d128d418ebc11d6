package chaos

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

// shardPods returns the relays at these sites that claim by shard.
func (s *System) shardPods(sites ...*Site) []*Pod {
	return slices.DeleteFunc(s.Pods(), func(p *Pod) bool { return !p.Fleet.Way.hasShards() || !slices.Contains(sites, p.Site) })
}

// shardHolders is a FROM item with the columns number and client. load.Tables.Watch creates its function.
func (f *Fleet) shardHolders() string {
	key, _ := shards.LockKeys(f.Tables.Outbox())
	return fmt.Sprintf("%s.holders(%d)", f.Name, key)
}

// countShards returns how many shards a relay holds, and how many the other relays hold.
func (s *System) countShards(ctx context.Context, pod *Pod) (own, others int, err error) {
	err = s.Owner.QueryRow(ctx, "SELECT count(*) FILTER (WHERE client = $1), count(*) FILTER (WHERE client <> $1) FROM "+
		pod.Fleet.shardHolders(), pod.client()).Scan(&own, &others)
	return own, others, err
}

// awaitEvenShares makes sure that the next fault finds shards at either site.
func (s *System) awaitEvenShares(ctx context.Context) error {
	for _, pod := range s.shardPods(s.Sites...) {
		err := waitFor(ctx, pod.Name+" to hold its share of the shards", func() bool {
			own, _, err := s.countShards(ctx, pod)
			return err == nil && own == shards.Count/len(pod.Fleet.Pods)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitTakeover waits until other relays have taken the rows or shards of these.
func (s *System) awaitTakeover(ctx context.Context, pods ...*Pod) error {
	return forEach(pods, func(pod *Pod) error {
		return waitFor(ctx, "other relays to take over from "+pod.Name, func() bool {
			if pod.Fleet.Way.hasShards() {
				_, others, err := s.countShards(ctx, pod)
				return err == nil && others == shards.Count
			}
			still, err := s.claimedRows(ctx, pod)
			return err == nil && still == 0
		})
	})
}
