package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// withFleet runs that many relays like o on an empty table, and calls use when they have divided the shards evenly.
func (s *services) withFleet(ctx context.Context, o *relayProcess, size int, use func([]*relayProcess) error) (err error) {
	if err := o.reset(ctx, s); err != nil {
		return err
	}
	var fleet []*relayProcess
	defer func() { err = errors.Join(err, stopAll(context.WithoutCancel(ctx), fleet)) }()
	for i := range size {
		member := *o
		member.number, member.relay = i, nil
		fleet = append(fleet, &member)
		if err := member.start(ctx, s); err != nil {
			return err
		}
	}
	for deadline := time.Now().Add(progressTimeout); ; {
		err := s.checkEvenShares(ctx, fleet)
		if err == nil {
			return use(fleet)
		}
		if time.Now().After(deadline) {
			return err
		}
		if err := service.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// wholeFleet is the first relay of a running fleet, measured with the CPU time of all members.
type wholeFleet struct {
	*relayProcess
	members []*relayProcess
}

func (f wholeFleet) processes() []service.Process { return processesOf(f.members) }

const sharesSQL = `SELECT ARRAY(SELECT count(*) FROM pg_locks
	WHERE locktype = 'advisory' AND classid = $1::int4::oid AND mode = 'ExclusiveLock' AND granted GROUP BY pid)`

// checkEvenShares fails unless each relay has the same number of shards.
func (s *services) checkEvenShares(ctx context.Context, fleet []*relayProcess) error {
	var shares []int
	if err := s.pool.QueryRow(ctx, sharesSQL, owner.KeysOf(fleet[0].table).Shard).Scan(&shares); err != nil {
		return fmt.Errorf("read the owners of the shards: %w", err)
	}
	if !slices.Equal(shares, slices.Repeat([]int{owner.Count / len(fleet)}, len(fleet))) {
		return fmt.Errorf("%d relays have uneven numbers of shards: %v", len(fleet), shares)
	}
	return nil
}
