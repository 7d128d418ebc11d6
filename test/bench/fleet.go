package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// fleet is one or more equal relays on one table.
type fleet struct {
	// relayProcess is the first member, which stands for all in what they have in common.
	*relayProcess
	members []*relayProcess
}

// newFleet returns that many relays like o.
func newFleet(o *relayProcess, size int) *fleet {
	members := make([]*relayProcess, size)
	for i := range members {
		members[i] = new(*o)
		members[i].number, members[i].relay = i, nil
	}
	return &fleet{relayProcess: members[0], members: members}
}

func (f *fleet) processes() []service.Process { return processesOf(f.members) }

func (f *fleet) reset(ctx context.Context, s *services) error { return s.recreateTables(ctx, f) }

func (f *fleet) start(ctx context.Context, s *services) (err error) {
	for _, member := range f.members {
		err = errors.Join(err, member.start(ctx, s))
	}
	return err
}

func (f *fleet) stop(ctx context.Context) error { return stopAll(ctx, f.members) }

// pause kills the relays, because their table is dropped next and a handover would only take time.
func (f *fleet) pause(ctx context.Context, _ *services) (err error) {
	for _, member := range f.members {
		err = errors.Join(err, member.kill(ctx))
	}
	return err
}

func (f *fleet) killAndRestart(ctx context.Context, s *services) error {
	victim, err := f.largestOwner(ctx)
	if err != nil {
		return err
	}
	if err := victim.kill(ctx); err != nil {
		return err
	}
	return victim.start(ctx, s)
}

// largestOwner returns the member with the most shards. The loss of a spare would show nothing.
func (f *fleet) largestOwner(ctx context.Context) (largest *relayProcess, _ error) {
	err := retry(ctx, func() error {
		most, failures := 0, errors.New("no relay owns a shard")
		for _, member := range f.members {
			owned, err := member.ownedShards(ctx) // It fails until the relay listens.
			if owned > most {
				largest, most = member, owned
			}
			failures = errors.Join(failures, err)
		}
		if most == 0 {
			return failures
		}
		return nil
	})
	return largest, err
}

var ownedShardsLine = regexp.MustCompile(`(?m)^relayfleet_owned_shards\S* (\d+)$`)

func (o *relayProcess) ownedShards(ctx context.Context) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+o.metricsAddress+"/metrics", http.NoBody)
	if err != nil {
		return 0, err
	}
	response, err := (&http.Client{Timeout: 2 * time.Second}).Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	match := ownedShardsLine.FindSubmatch(metrics)
	if match == nil {
		return 0, fmt.Errorf("%s has no number of shards in its metrics", o.relay.Name)
	}
	return strconv.Atoi(string(match[1]))
}

func (o *relayProcess) awaitReady(ctx context.Context) error {
	return retry(ctx, func() error {
		if isReady, err := o.relay.Ready(ctx); !isReady {
			return errors.Join(fmt.Errorf("%s is not ready", o.relay.Name), err)
		}
		return nil
	})
}

func (f *fleet) awaitReady(ctx context.Context) error {
	for _, member := range f.members {
		if err := member.awaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitDivision waits until every shard has an owner that keeps it. On a calm table the division
// may be even, or leave some relays without shards.
func (f *fleet) awaitDivision(ctx context.Context, s *services) error {
	const steadyFor = 2 * time.Second // A relay notices a newcomer within 1.5 s.
	var last []int
	changed := time.Now()
	return retry(ctx, func() error {
		shares, err := f.shares(ctx, s)
		if err != nil {
			return err
		}
		if !slices.Equal(shares, last) {
			last, changed = shares, time.Now()
		}
		owned := 0
		for _, share := range shares {
			owned += share
		}
		if f.isEven(shares) || owned == owner.Count && time.Since(changed) >= steadyFor {
			return nil
		}
		return fmt.Errorf("the division of the shards does not come to rest: %v", shares)
	})
}

const sharesSQL = `SELECT ARRAY(SELECT count(*) FROM pg_locks
	WHERE locktype = 'advisory' AND classid = $1::int4::oid AND mode = 'ExclusiveLock' AND granted GROUP BY pid ORDER BY pid)`

// shares returns the number of shards of each relay that has some. Asking costs the relays nothing.
func (f *fleet) shares(ctx context.Context, s *services) (shares []int, _ error) {
	if err := s.pool.QueryRow(ctx, sharesSQL, owner.KeysOf(f.table).Shard).Scan(&shares); err != nil {
		return nil, fmt.Errorf("read the owners of the shards: %w", err)
	}
	return shares, nil
}

func (f *fleet) isEven(shares []int) bool {
	return slices.Equal(shares, slices.Repeat([]int{owner.Count / len(f.members)}, len(f.members)))
}

func (f *fleet) checkEvenShares(ctx context.Context, s *services) error {
	shares, err := f.shares(ctx, s)
	if err != nil || f.isEven(shares) {
		return err
	}
	return fmt.Errorf("%d relays have uneven numbers of shards: %v", len(f.members), shares)
}
