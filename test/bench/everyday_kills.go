package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/google/uuid"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

const (
	killsEach = 3
	// killKeys puts events of the same key into neighbouring batches, as an application does that
	// changes one order several times in a row. With the 10,000 keys of the other parts, they would be
	// too far apart to overtake each other.
	killKeys = 1000
	// quietTime without a record ends the reading of a topic that gets no more.
	quietTime = 2 * time.Second
)

// tally counts how often, and in which order, a consumer got the committed events.
type tally struct {
	consumer string
	// numbers gives each event's position in the order of insertion. Its key is that number modulo
	// killKeys.
	numbers map[uuid.UUID]int
	// isSeen is indexed by an event's number.
	isSeen []bool
	// latest is the highest number that has arrived for each key.
	latest                       [killKeys]int
	lost, duplicates, outOfOrder int
}

func newTally(consumer string, numbers map[uuid.UUID]int) *tally {
	return &tally{consumer: consumer, numbers: numbers, isSeen: make([]bool, len(numbers)), lost: len(numbers)}
}

// add ignores the events of earlier measurements. An event is out of order if its first arrival
// follows that of a later event of its key. A repeated arrival is only a duplicate, because a
// consumer that drops duplicates never sees it.
func (t *tally) add(id uuid.UUID) {
	number, isCommitted := t.numbers[id]
	if !isCommitted {
		return
	}
	if t.isSeen[number] {
		t.duplicates++
		return
	}
	t.isSeen[number] = true
	t.lost--
	key := number % killKeys
	if number < t.latest[key] {
		t.outOfOrder++
	}
	t.latest[key] = max(t.latest[key], number)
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

// kills runs once, and without a warm-up: it measures no time, and a killed process starts cold
// anyway. A lost event fails the run, unless Debezium has lost it.
func (d *ordinaryDay) kills(ctx context.Context) (failures error) {
	events := max(d.events*3/4, 1)
	table := newSheet(fmt.Sprintf("%d SIGKILLs during a drain of %d events", killsEach, events),
		"contender", "consumer", "kills while events flowed", "lost", "duplicates", "out of order")
	for _, e := range slices.Concat(d.fleets(d.home, twoRelaysName, tableOrderName), d.rivals) {
		err := d.steps.Do("kill "+e.name(), 0, func() error {
			hits, tallies, err := e.killTurn(ctx, events)
			if err != nil {
				return err
			}
			for _, t := range tallies {
				table.add(e.name(), t.consumer, hits, t.lost, t.duplicates, t.outOfOrder)
				d.results.Kills = append(d.results.Kills, results.Kills{
					Contender: contenderIDs[e.name()], Consumer: t.consumer, Events: events, Keys: killKeys,
					Kills: killsEach, KillsWhileFlowing: hits, Lost: t.lost, Duplicates: t.duplicates, OutOfOrder: t.outOfOrder,
				})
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
	d.print(table)
	return failures
}

// killTurn returns the kills that interrupted the drain, and what each kind of consumer got.
func (e entrant) killTurn(ctx context.Context, events int) (hits int, _ []*tally, err error) {
	s := e.site
	if err := e.beginTurn(ctx); err != nil {
		return 0, nil, err
	}
	committed, err := s.fillInOrder(ctx, e.insert(), events)
	if err != nil {
		return 0, nil, err
	}
	// The kills follow what is appended. Following what is committed would aim them at the gap between
	// two transactions.
	appended, err := openTopic(s.cluster, s.topic)
	if err != nil {
		return 0, nil, err
	}
	defer appended.close()
	from, err := appended.ends()
	if err != nil {
		return 0, nil, err
	}
	defer e.endTurn(ctx, &err)
	hits, err = e.killRepeatedly(ctx, appended, events)
	if err != nil {
		return 0, nil, err
	}
	if s.reader.isolation() == sarama.ReadUncommitted {
		t := newTally("default", committed)
		return hits, []*tally{t}, e.consume(ctx, appended, from, t)
	}
	strict, plain := newTally("read_committed", committed), newTally("default", committed)
	return hits, []*tally{strict, plain}, errors.Join(e.consume(ctx, s.reader, from, strict), e.consume(ctx, appended, from, plain))
}

// fillInOrder is fill with killKeys keys and a single writer, so that the events have a known
// order. It returns their numbers.
func (s *services) fillInOrder(ctx context.Context, insert string, events int) (map[uuid.UUID]int, error) {
	numbers := make(map[uuid.UUID]int, events)
	for first := 0; first < events; first += fillChunk {
		ids, names, payloads := newEventsWithKeys(first, min(fillChunk, events-first), killKeys)
		for i, id := range ids {
			numbers[id] = first + i
		}
		if _, err := s.pool.Exec(ctx, insert, ids, names, payloads); err != nil {
			return nil, fmt.Errorf("fill the table: %w", err)
		}
	}
	return numbers, s.comeToRest(ctx)
}

// killRepeatedly starts the contender, and kills it whenever the topic has grown by another equal
// share of the events.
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
		atStart, err = appended.count()
		if err != nil {
			return 0, err
		}
	}
	return hits, nil
}

// consume reads until the contender has nothing left to publish: a duplicate may follow the last
// new event.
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
