package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// heldXmin measures claims at a steady rate, before and while an old snapshot keeps vacuum from
// removing dead rows.
func (b *bench) heldXmin(ctx context.Context) (err error) {
	s, err := b.startServices(ctx, nil, nil)
	if err != nil {
		return err
	}
	defer b.cleanUp(ctx, s, &err)
	if err := s.createOutbox(ctx); err != nil {
		return err
	}
	var t timings
	stop, err := s.startWithoutBroker(ctx, t.events(1), rows.Config{})
	if err != nil {
		return err
	}
	defer stop()
	writing, end := context.WithCancel(ctx)
	defer end()
	written := make(chan error, 1)
	go func() {
		committed := &commits{at: map[uuid.UUID]time.Time{}}
		written <- s.write(writing, insertEvents, b.rate, b.latencyFor()+2*window, committed)
	}()
	if err := b.windows(ctx, s, &t); err != nil {
		return err
	}
	end()
	if err := <-written; !errors.Is(err, context.Canceled) {
		return err
	}
	b.table.Notes = append(b.table.Notes, fmt.Sprintf("%d events/s, without a broker; default autovacuum settings.", b.rate))
	return b.report()
}

func (b *bench) windows(ctx context.Context, s *services, t *timings) error {
	if err := b.window(ctx, t, "before"); err != nil {
		return err
	}
	tx, err := s.pool.Begin(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback(context.WithoutCancel(ctx)) //nolint:errcheck // It has only read.
	if _, err := tx.Exec(ctx, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"); err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "SELECT FROM outbox LIMIT 1"); err != nil {
		return err
	}
	for held := window; held <= max(b.latencyFor(), window); held += window {
		if err := b.window(ctx, t, fmt.Sprintf("xmin held, to %.0f s", held.Seconds())); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) window(ctx context.Context, t *timings, title string) error {
	return b.steps.Do("measure claims "+title, window, func() error {
		t.take()
		if err := service.Sleep(ctx, window); err != nil {
			return err
		}
		b.table.Claims = append(b.table.Claims, newClaimResult(title, t))
		return nil
	})
}
