package roundtrips

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// fixedCase is a case that the sample has with every seed, with a scenario of its own.
type fixedCase struct {
	claim string
	steps []step
	faultCase
}

// longLease outlasts every wait, so no takeover can be due to its end.
const longLease = 10 * giveUpAfter

var firstSend = roundTrip{phase: phaseBatches, name: "Produce"}

// killsBeforeTheAnswer kill a relay whose batch reaches the broker, and say for each mode what must
// follow.
var killsBeforeTheAnswer = map[mode]fixedCase{
	// The scenario has no refused event, so the verdict allows nothing in doubt.
	exactlyOnce: {
		"a spare takes over without a duplicate",
		[]step{(*fleet).start, (*fleet).join, (*fleet).publishBatches},
		faultCase{roundTrip: firstSend, fault: killed, lease: longLease},
	},
	wholeTable: {
		"a spare keeps the order across keys",
		[]step{(*fleet).start, (*fleet).join, (*fleet).publishBatches, (*fleet).refuseAndReplay},
		faultCase{roundTrip: firstSend, fault: killed, lease: longLease},
	},
	atLeastOnce: {
		"the shards are free before the lease ends",
		[]step{(*fleet).start, (*fleet).publishOneBatch},
		faultCase{roundTrip: firstSend, fault: killed, lease: longLease, check: (*fleet).checkOnlyStruckEventsRepeat},
	},
	inRows: {
		"the rows are reclaimed after the lease",
		[]step{(*fleet).start, (*fleet).publishOneBatch},
		faultCase{roundTrip: firstSend, fault: killed, check: (*fleet).checkReclaimed},
	},
}

// publishOneBatch commits events of one key, so that the relay has no other batch in flight.
func (f *fleet) publishOneBatch(ctx context.Context) error {
	events := slices.DeleteFunc(onAllKeys(batchSize), func(e event) bool { return e.key != "key-0" })
	return f.publish(ctx, phaseBatches, events)
}

// checkOnlyStruckEventsRepeat requires that the topic has each event of the struck request twice,
// and every other event once.
func (f *fleet) checkOnlyStruckEventsRepeat(ctx context.Context) error {
	records, err := f.readTopic(ctx)
	if err != nil {
		return err
	}
	got, want := map[string]int{}, map[string]int{}
	for _, r := range records {
		got[r.id]++
	}
	for _, e := range f.events {
		want[e.id] = 1
		if f.struckEvents[e.id] {
			want[e.id] = 2
		}
	}
	if len(records) == len(f.events) || !maps.Equal(got, want) {
		return fmt.Errorf("the events have %v records instead of %v", got, want)
	}
	return nil
}

// checkReclaimed requires that just the rows of the killed relay were claimed again, that its claim
// has counted as an attempt, and that its successor reports them.
func (f *fleet) checkReclaimed(ctx context.Context) error {
	if err := f.checkOnlyStruckEventsRepeat(ctx); err != nil {
		return err
	}
	again, err := f.Count(ctx, "generation > 1")
	if err != nil {
		return err
	}
	charged, err := f.Count(ctx, "event_id::text = ANY ($1) AND generation = 2 AND attempts = 2", slices.Collect(maps.Keys(f.struckEvents)))
	if err != nil {
		return err
	}
	if again != batchSize || charged != batchSize {
		return fmt.Errorf("%d rows were claimed again and %d have used two attempts, instead of %d", again, charged, batchSize)
	}
	started := f.Relays()
	return poll(ctx, "a report of the reclaimed rows", func() (bool, error) {
		current, err := started[len(started)-1].Report(ctx)
		return err == nil && current.Rates.Reclaimed == batchSize, nil
	})
}
