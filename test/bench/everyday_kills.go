package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
	"github.com/google/uuid"
)

const (
	killsEach = 3
	// quietTime without a record ends the reading of a topic that gets no more.
	quietTime = 2 * time.Second
)

// tally counts how often a consumer got each committed event.
type tally struct {
	consumer         string
	isSeen           map[uuid.UUID]bool
	lost, duplicates int
}

func newTally(consumer string, committed *commits) *tally {
	t := &tally{consumer: consumer, isSeen: map[uuid.UUID]bool{}, lost: len(committed.at)}
	for id := range committed.at {
		t.isSeen[id] = false
	}
	return t
}

// add ignores the events of earlier measurements.
func (t *tally) add(id uuid.UUID) {
	switch isSeen, isCommitted := t.isSeen[id]; {
	case isSeen:
		t.duplicates++
	case isCommitted:
		t.isSeen[id] = true
		t.lost--
	}
}

// read counts arrivals until isDone, or until none has come for that long.
func (t *tally) read(arrivals <-chan arrival, patience time.Duration, isDone func() bool) {
	silence := time.NewTimer(patience)
	defer silence.Stop()
	for !isDone() {
		select {
		case a, isOpen := <-arrivals:
			if !isOpen {
				return
			}
			t.add(a.event)
			silence.Reset(patience)
		case <-silence.C:
			return
		}
	}
}

func (t *tally) readUntilComplete(arrivals <-chan arrival) {
	t.read(arrivals, progressTimeout, func() bool { return t.lost == 0 })
}

func (t *tally) readRest(arrivals <-chan arrival) {
	t.read(arrivals, quietTime, func() bool { return false })
}

// kills runs once. Only a relay's lost event fails the run.
func (d *ordinaryDay) kills(ctx context.Context) (failures error) {
	events := max(d.events/2, 1)
	table := newSheet(fmt.Sprintf("%d SIGKILLs during a drain of %d events", killsEach, events),
		"contender", "consumer", "kills while events flowed", "lost", "duplicates")
	for _, e := range d.entrants() {
		err := d.steps.Do("kill "+e.name(), 0, func() error {
			hits, tallies, err := e.killTurn(ctx, events)
			if err != nil {
				return err
			}
			for _, t := range tallies {
				table.add(e.name(), t.consumer, hits, t.lost, t.duplicates)
			}
			if e.name() == onceName {
				d.targets.atMost("exactly once: duplicates after kills", 0, float64(tallies[0].duplicates))
			}
			if lost := tallies[0].lost; lost > 0 && e.site == d.home {
				return fmt.Errorf("%d events are lost", lost)
			}
			return nil
		})
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("kill %s: %w", e.name(), err))
		}
	}
	d.keep(table)
	return failures
}

// killTurn returns the kills that interrupted the drain, and what each kind of consumer got.
func (e entrant) killTurn(ctx context.Context, events int) (hits int, _ []*tally, err error) {
	s := e.site
	committed := &commits{at: map[uuid.UUID]time.Time{}}
	if err := e.reset(ctx, s.services); err != nil {
		return 0, nil, err
	}
	if err := s.fillNoting(ctx, e.insert(), events, func(ids [][16]byte) { committed.note(ids, time.Time{}) }); err != nil {
		return 0, nil, err
	}
	// The kills follow what is appended. Following what is committed would aim them at the gap between two transactions.
	appended, err := openTopic(s.cluster, s.topic)
	if err != nil {
		return 0, nil, err
	}
	defer appended.close()
	from, err := appended.ends()
	if err != nil {
		return 0, nil, err
	}
	defer func() { err = errors.Join(err, e.pause(context.WithoutCancel(ctx), s.services)) }()
	if hits, err = e.killRepeatedly(ctx, appended, events); err != nil {
		return 0, nil, err
	}
	if s.reader.isolation() == sarama.ReadUncommitted {
		t := newTally("default", committed)
		return hits, []*tally{t}, e.consume(ctx, appended, from, t)
	}
	strict, plain := newTally("read_committed", committed), newTally("default", committed)
	return hits, []*tally{strict, plain}, errors.Join(e.consume(ctx, s.reader, from, strict), e.consume(ctx, appended, from, plain))
}

// killRepeatedly starts the contender, and kills it whenever the topic has grown by another equal share of the events.
func (e entrant) killRepeatedly(ctx context.Context, appended *topic, events int) (hits int, _ error) {
	earlier, err := appended.count()
	if err != nil {
		return 0, err
	}
	if err := e.start(ctx, e.site.services); err != nil {
		return 0, err
	}
	atStart := earlier
	for kill := 1; kill <= killsEach; kill++ {
		atKill, _, err := appended.awaitRecords(ctx, earlier+kill*events/(killsEach+1))
		if err != nil {
			return 0, err
		}
		if atStart < atKill && atKill < earlier+events {
			hits++
		}
		if err := e.killAndRestart(ctx, e.site.services); err != nil {
			return 0, err
		}
		if atStart, err = appended.count(); err != nil {
			return 0, err
		}
	}
	return hits, nil
}

// consume reads until the contender has nothing left to publish: a duplicate may follow the last new event.
func (e entrant) consume(ctx context.Context, reader *topic, from []int64, t *tally) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	arrivals, err := reader.followFrom(ctx, from)
	if err != nil {
		return err
	}
	t.readUntilComplete(arrivals)
	if t.lost == 0 {
		if err := e.settled(ctx, e.site.services); err != nil {
			return err
		}
	}
	t.readRest(arrivals)
	return ctx.Err()
}
