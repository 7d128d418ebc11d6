package journalmodel

import "fmt"

const (
	relayCount = 3
	partitions = 2
	// producerIDs bounds the ids that are in use at one time. Id 0 is none.
	producerIDs = 8
)

// state consists of single bytes, so that it is cheap to copy and to hash.
type state struct {
	relays [relayCount]relay
	world
}

type world struct {
	// tables is what transactions see, and disk what a crash leaves.
	tables, disk tables
	isLagging    bool
	// lateWrite has passed its guard, and its relay no longer waits for it.
	lateWrite transaction
	// latePart is in a request that is still on its way.
	latePart part
	// isFromCopy: latePart has the events of another database.
	isFromCopy bool
	broker     broker
	// lastEpochs stand for the clock: by producer id, the highest epoch that any relay has chosen.
	lastEpochs [producerIDs]uint8
	// delayed rows were refused, and wait until the limit is raised.
	delayed rows
	// inserted are all events so far, and withdrawn those that the user has removed.
	inserted, withdrawn rows
	faultsLeft          uint8
}

// step turns a state into the next.
type step struct {
	state
	*scenario
	isFault bool
	// story is nil unless a history is being printed.
	story *[]string
	actor string
}

func (s *step) say(format string, args ...any) {
	if s.story != nil {
		*s.story = append(*s.story, fmt.Sprintf(format, args...))
	}
}

func (s *state) usedProducerIDs() uint8 {
	used := 1 | 1<<s.latePart.id | s.lateWrite.entry.producerIDs()
	for i := range shardCount {
		used |= s.tables.entries[i].producerIDs() | s.disk.entries[i].producerIDs()
	}
	for i := range s.relays {
		r := &s.relays[i]
		used |= 1<<r.publisher.id | r.batch.parts.producerIDs() | r.tx.entry.producerIDs()
	}
	return used
}

func (s *state) newProducer() producer {
	used := s.usedProducerIDs()
	for id := range uint8(producerIDs) {
		if used&(1<<id) == 0 {
			s.broker.producers[id], s.lastEpochs[id] = [partitions]lastBatch{}, 0
			return producer{id: id}
		}
	}
	panic("the model needs more producer ids")
}
