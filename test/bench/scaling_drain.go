package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// storeBacklog keeps events outside the outbox. Copying them is faster than sending them for each
// drain.
func (s *site) storeBacklog(ctx context.Context, events int) error {
	if err := s.exec(ctx, "CREATE SCHEMA stock", "CREATE UNLOGGED TABLE stock.events (event_id uuid, key text, payload bytea)"); err != nil {
		return err
	}
	return s.fill(ctx, "INSERT INTO stock.events SELECT * FROM unnest($1::uuid[], $2::text[], $3::bytea[])", events)
}

// copyBacklog is one transaction, so relays see all events at once.
const copyBacklog = `INSERT INTO outbox (event_id, key, payload) SELECT * FROM stock.events LIMIT %d; ANALYZE outbox (id, key)`

// drain takes the rate once the shards have spread over all relays.
func (f limitedFleet) drain(ctx context.Context, s *site, events int) (r fleetRun, err error) {
	relays := newFleet(f.relay, f.size)
	err = entrant{relays, s}.whileRunning(ctx, func() error {
		if err := relays.awaitDivision(ctx, s.services); err != nil {
			return err
		}
		for i, limit := range f.limits[:min(len(f.limits), f.size)] {
			if err := limit.add(relays.members[i].relay.PID()); err != nil {
				return err
			}
		}
		published, committed, err := s.spreadShards(ctx, relays, events)
		if err != nil {
			return err
		}
		// Before this range relays wake up, and after it some have run out of events.
		backlog := committed - published
		first, err := s.awaitProgress(ctx, relays, published+backlog*5/100)
		if err != nil {
			return err
		}
		last, err := s.awaitProgress(ctx, relays, max(published+backlog*90/100, first.records+1))
		if err != nil {
			return err
		}
		r = last.since(first)
		_, _, err = s.reader.awaitRecords(ctx, committed)
		return err
	})
	return r, err
}

// spreadShards keeps a backlog of at least half of events until all relays have equal shares: spare
// relays may get shards only when the owner falls behind. It returns the records in the topic then,
// and the records that the topic will have after the drain.
func (s *site) spreadShards(ctx context.Context, relays *fleet, events int) (published, committed int, err error) {
	committed, err = s.reader.count()
	if err != nil {
		return 0, 0, err
	}
	for deadline := time.Now().Add(progressTimeout); ; {
		uneven := relays.checkEvenShares(ctx, s.services)
		published, err = s.reader.count()
		if err != nil {
			return 0, 0, err
		}
		switch backlog := committed - published; {
		case time.Now().After(deadline):
			return 0, 0, errors.Join(errors.New("the shards do not spread under a backlog"), uneven)
		case 2*backlog < events:
			err = s.exec(ctx, fmt.Sprintf(copyBacklog, events-backlog))
			committed += events - backlog
		case uneven == nil:
			return published, committed, nil
		default:
			err = service.Sleep(ctx, 100*time.Millisecond)
		}
		if err != nil {
			return 0, 0, err
		}
	}
}

// progress is the state of a drain at one moment.
type progress struct {
	at                  time.Time
	records             int
	used                usage
	busyTicks, allTicks int64
}

// awaitProgress waits for that many records, and fails if the shards are not evenly divided then.
func (s *site) awaitProgress(ctx context.Context, relays *fleet, records int) (p progress, err error) {
	p.records, p.at, err = s.reader.awaitRecords(ctx, records)
	if err != nil {
		return p, err
	}
	p.used, err = usedWith(s.services, relays)
	if err != nil {
		return p, err
	}
	p.busyTicks, p.allTicks, err = machineTicks()
	return p, errors.Join(err, relays.checkEvenShares(ctx, s.services))
}

func (p progress) since(first progress) fleetRun {
	seconds, used := p.at.Sub(first.at).Seconds(), p.used.since(first.used)
	return fleetRun{
		perSecond: float64(p.records-first.records) / seconds,
		relays:    used.relay.Seconds() / seconds, database: used.database.Seconds() / seconds, broker: used.broker.Seconds() / seconds,
		busyPercent: 100 * float64(p.busyTicks-first.busyTicks) / float64(p.allTicks-first.allTicks),
	}
}
