package journal

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// The causes of doubt that the journal finds. The publisher has more.
const (
	CauseSecondJournal = "a relay has written the batch into a second journal table"
	CauseOtherKey      = "the key has changed since the batch was sent, as by another key column"

	causeReturned = "rows that this relay has published are back in the table, as from a dump"
	causeChanged  = "rows were changed or deleted while their events were published"
	causeOld      = "the batch was repeated after more than ten minutes, so the broker may have forgotten it"
	causeRestored = "the database was restored or has lost commits, the journal was emptied, or the table or its id column was replaced"
	causeGivenUp  = "repeats of the batch got no answer, or relays crashed during them"
)

// brokerMemory is how long a broker is trusted to remember a producer. Kafka's default is a day.
const brokerMemory = 10 * time.Minute

// ErrOvertaken says that a write has changed nothing, because the batch no longer has its shards, or a record is locked.
var ErrOvertaken = errors.New("the journal has changed since it was read")

// Commit runs a write in a transaction of its own.
type Commit func(context.Context, Write) error

// Claim is the store's side of a batch.
type Claim struct {
	// Rows belong to the events of the batch by index.
	Rows []ClaimedRow
	// Now is the database's time, from just before.
	Now time.Time
	// IsRetry is set if the rows were delayed. That includes replays, which are new publications.
	IsRetry bool
	Commit  Commit
}

// ClaimedRow is a row with what is not stored of it.
type ClaimedRow struct {
	Row
	EventID       string
	Shard, Number int64
	// Fingerprint tells this event from another with the same number. It is zero if the table cannot.
	Fingerprint uint64
}

// Shard is the store's side of a shard of a batch.
type Shard struct {
	ID int64
	// Pending are the published rows that could not be removed yet.
	Pending []Row
	// MayHavePoison is set if some rows that were in flight when the last owner stopped are not published yet.
	MayHavePoison bool
}

// Batch is the entry of one batch, used by one goroutine at a time. It is the publisher's event.Journal. A nil Batch has no entry.
type Batch struct {
	journal *Journal
	claim   Claim
	// claimedAt is claim.Now on the local clock.
	claimedAt time.Time
	// shards begin with the home.
	shards []batchShard
	// stored is the home's record as a repeat has found it. Otherwise it only has EnteredAt.
	stored Record
	repeat *event.Entry

	// progress is nil until the publisher has written or ended.
	progress *event.Progress
	// isDoubted is by index, and uncounted the number of events in doubt that no write has counted.
	isDoubted []bool
	uncounted int
	// mayBeEntered is set if the table may have the entry, and isClosed once the table has the last progress.
	mayBeEntered, isClosed bool
	// returned are the events that the process has published before.
	returned []int
	// written are the parts of the last write.
	written []event.Part
}

type batchShard struct {
	shard
	id int64
	// kept are published rows of earlier batches.
	kept []Row
}

// Begin returns the entry of a batch of new events. Its shards are ready, and in ascending order.
func (j *Journal) Begin(claim Claim, shards []Shard) *Batch {
	b := j.newBatch(claim, Record{EnteredAt: claim.Now})
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, s := range shards {
		known := j.shards[s.ID]
		known.givenUp = known.givenUp && s.MayHavePoison
		b.shards = append(b.shards, batchShard{known, s.ID, s.Pending})
	}
	for i := range claim.Rows {
		r := &claim.Rows[i]
		if _, isCounted := j.counted[r.EventID]; !isCounted && !claim.IsRetry && j.history.hasPublished(r) {
			b.returned = append(b.returned, i)
		}
	}
	return b
}

func (j *Journal) newBatch(claim Claim, stored Record) *Batch {
	return &Batch{journal: j, claim: claim, claimedAt: time.Now(), stored: stored, isDoubted: make([]bool, len(claim.Rows))}
}

// Term implements event.Journal.
func (b *Batch) Term() uint64 { return b.journal.term.Load() }

// Repeat implements event.Journal.
func (b *Batch) Repeat() *event.Entry { return b.repeat }

// Write implements event.Journal.
func (b *Batch) Write(ctx context.Context, p event.Progress) error {
	b.note(p)
	w := b.write()
	w.IsDurable, b.mayBeEntered = true, true
	err := b.claim.Commit(ctx, w)
	if err == nil {
		b.committed(w)
		b.written = p.Parts
	} else if ctx.Err() == nil && !errors.Is(err, ErrOvertaken) {
		b.journal.mu.Lock()
		b.journal.failure = err
		b.journal.mu.Unlock()
	}
	return err
}

// End implements event.Journal.
func (b *Batch) End(p event.Progress) {
	if b.isGivenUp() {
		for _, part := range p.Parts {
			b.doubt(causeGivenUp, part.Events)
		}
		p.Parts = nil
	}
	b.note(p)
}

func (b *Batch) isGivenUp() bool {
	return slices.ContainsFunc(b.shards, func(s batchShard) bool { return s.givenUp })
}

func (b *Batch) note(p event.Progress) {
	b.progress = &p
	for _, d := range p.Doubts {
		b.doubt(d.Cause, d.Events)
	}
	if b.isOld() {
		b.doubt(causeOld, p.Published)
	}
	for _, s := range b.shards {
		if s.restoredUpTo != nil {
			b.doubt(causeRestored, slices.DeleteFunc(slices.Clone(p.Published), func(i int) bool {
				return b.claim.Rows[i].Shard != s.id || b.claim.Rows[i].Number > *s.restoredUpTo
			}))
		}
	}
	if len(b.returned) > 0 {
		b.doubt(causeReturned, slices.DeleteFunc(slices.Clone(p.Published), func(i int) bool {
			_, isReturned := slices.BinarySearch(b.returned, i)
			return !isReturned
		}))
	}
}

// age is that of the entry. The database's clock may have stepped back.
func (b *Batch) age() time.Duration {
	return b.claim.Now.Sub(b.stored.EnteredAt).Abs() + time.Since(b.claimedAt)
}

func (b *Batch) isOld() bool { return b.IsRepeat() && b.age() > brokerMemory }

func (b *Batch) doubt(cause string, events []int) {
	var ids []string
	for _, i := range events {
		if !b.isDoubted[i] {
			b.isDoubted[i], ids = true, append(ids, b.claim.Rows[i].EventID)
		}
	}
	b.doubtIDs(cause, ids)
}

func (b *Batch) doubtIDs(cause string, ids []string) {
	if b.uncounted += len(ids); len(ids) > 0 {
		b.journal.report(cause, ids)
	}
}

// write makes the table say what the last progress says. Without one, the entry stays as it was found.
func (b *Batch) write() Write {
	w := Write{Home: b.shards[0].id, Entry: b.stored.Entry, EntryShards: b.stored.EntryShards, EnteredAt: b.stored.EnteredAt}
	if b.IsRepeat() {
		w.FailedRepeats = b.stored.FailedRepeats + 1 // A crash leaves it so.
	}
	var published [len(b.journal.shards)][]Row
	if p := b.progress; p != nil {
		w.Entry, w.InDoubt = b.encode(p.Entry), b.uncounted
		if !b.IsRepeat() { // A repeat writes to all its shards, so they must wait until its end.
			w.EntryShards = b.shardsOf(p.Parts)
		}
		for _, i := range p.Published {
			r := &b.claim.Rows[i]
			published[r.Shard] = append(published[r.Shard], r.Row)
		}
	}
	for _, s := range b.shards {
		w.Shards, w.Generations, w.GivenUp = append(w.Shards, s.id), append(w.Generations, s.generation), append(w.GivenUp, s.givenUp)
		w.Published, w.InDoubt = append(w.Published, EncodeRows(append(published[s.id], s.kept...))), w.InDoubt+s.uncounted
	}
	return w
}

func (b *Batch) encode(sent event.Entry) []byte {
	e := Entry{Entry: sent, Rows: make([][]Row, len(sent.Parts))}
	e.ProducerSince = b.claim.Now.Add(sent.ProducerSince.Sub(b.claimedAt))
	for at, part := range sent.Parts {
		e.Rows[at] = make([]Row, len(part.Events))
		for nth, i := range part.Events {
			e.Rows[at][nth] = b.claim.Rows[i].Row
		}
	}
	return e.Encode()
}

func (b *Batch) shardsOf(parts []event.Part) (bits int64) {
	for _, part := range parts {
		for _, i := range part.Events {
			bits |= 1<<b.claim.Rows[i].Shard | 1<<b.shards[0].id
		}
	}
	return bits
}

func (b *Batch) committed(w Write) {
	if b.progress != nil {
		b.uncounted = 0
	}
	b.journal.mu.Lock()
	defer b.journal.mu.Unlock()
	for i := range b.shards {
		s := &b.shards[i]
		if w.Generations[i] != AnyGeneration {
			s.generation++
			if w.IsDurable {
				b.journal.history.setDurable(s.id, s.generation)
			}
		}
		if known := &b.journal.shards[s.id]; !b.IsRepeat() {
			known.generation, known.givenUp, known.uncounted = s.generation, s.givenUp, known.uncounted-s.uncounted
		}
		s.uncounted = 0
	}
}
