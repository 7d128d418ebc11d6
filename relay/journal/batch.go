package journal

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// These are the reasons for which the journal puts events in doubt. Package publish has further
// ones.
const (
	CauseSecondJournal = "a relay has written the batch into a second journal table"
	CauseOtherKey      = "the key has changed since the batch was sent, perhaps through a new key column, key encoding or ordering mode"

	causeReturned = "rows that this relay has published are back in the table, perhaps from a dump"
	causeChanged  = "rows were changed or deleted while their events were published"
	causeOld      = "the batch was repeated after more than ten minutes, so the broker may have forgotten it"
	causeRestored = "the database was restored or has lost commits, the journal was emptied, or the table or its id column was replaced"
	causeGivenUp  = "repeats of the batch got no answer, or relays crashed during them"
)

// brokerMemory is how long a broker is trusted to remember a producer. Kafka's default is a day.
const brokerMemory = 10 * time.Minute

// ErrOvertaken says that a write has changed nothing. Either the batch has lost its shards, so that
// their records may have another generation, or another transaction has locked one of the records.
var ErrOvertaken = errors.New("the journal has changed since it was read")

// Commit runs a write in a transaction of its own.
type Commit func(context.Context, Write) error

// Claim is what the store tells the journal about a claimed batch.
type Claim struct {
	// Rows belong to the events of the batch by index.
	Rows []ClaimedRow
	// Now is the database's time when the batch was claimed.
	Now time.Time
	// IsRetry is set if the claim took delayed rows instead of new ones. Replayed rows are among
	// those. A replay publishes an event again on purpose, so these rows are not compared with
	// History.
	IsRetry bool
	Commit  Commit
}

// ClaimedRow is a Row together with the facts about it that the journal does not store.
type ClaimedRow struct {
	Row
	EventID       string
	Shard, Number int64
	// Fingerprint tells this event from another one with the same Number. It is zero if the row has
	// nothing that would tell them apart: an integer event id can be reused, and the row has no
	// creation time.
	Fingerprint uint64
}

// Shard is what the store tells the journal about one shard of a batch.
type Shard struct {
	ID int64
	// Pending are the published rows that could not be removed yet.
	Pending []Row
	// MayHavePoison is set if some rows that were in flight when the last owner stopped are not
	// published yet, so one of them may be a poison event. Once it is false, the next write clears
	// Record.GivenUp.
	MayHavePoison bool
}

// Batch keeps the entry of one batch, and implements event.Journal for the publisher. Only one
// goroutine may use it at a time. A nil Batch stands for a batch without an entry.
type Batch struct {
	journal *Journal
	claim   Claim
	// claimedAt is claim.Now on the local clock.
	claimedAt time.Time
	// shards are in ascending order, so the first is the home of the entry.
	shards []batchShard
	// For a repeat, stored is the record of the home as Adopt has found it. For a new batch, only its
	// EnteredAt is set.
	stored Record
	repeat *event.Entry

	// progress is the latest that the publisher has passed to Write or End, or nil before the first
	// call.
	progress *event.Progress
	// isDoubted marks the events that are in doubt, by their index in the batch. uncounted is the
	// number of events in doubt that no write has added to the count in the table yet.
	isDoubted []bool
	uncounted int
	// mayBeStored is set once the table may hold the entry, which is as soon as a write has been
	// tried. isClosed is set once the closing write has committed.
	mayBeStored, isClosed bool
	// returned has the indexes of the events that this process has published before, and whose rows
	// are back in the outbox, as after a restore.
	returned []int
	// written are the parts of the last write.
	written []event.Part
}

type batchShard struct {
	shard
	id int64
	// kept are the published rows of earlier batches that are still in the outbox. Every write must
	// list them again, because it replaces the record's list.
	kept []Row
}

// Begin returns the entry of a batch of new events. The given shards must be ready, and in
// ascending order.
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
		if _, isCounted := j.doubtedIDs[r.EventID]; !isCounted && !claim.IsRetry && j.history.hasPublished(r) {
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
	w.IsDurable = true
	b.mayBeStored = true // Even a write that returns an error may have committed.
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

// age returns how long ago the entry was first written. It takes the absolute difference, because
// the database's clock may have stepped back since then.
func (b *Batch) age() time.Duration {
	return b.claim.Now.Sub(b.stored.EnteredAt).Abs() + time.Since(b.claimedAt)
}

func (b *Batch) isOld() bool { return b.IsRepeat() && b.age() > brokerMemory }

func (b *Batch) doubt(cause string, events []int) {
	var ids []string
	for _, i := range events {
		if !b.isDoubted[i] {
			b.isDoubted[i] = true
			ids = append(ids, b.claim.Rows[i].EventID)
		}
	}
	b.doubtIDs(cause, ids)
}

func (b *Batch) doubtIDs(cause string, ids []string) {
	b.uncounted += len(ids)
	if len(ids) > 0 {
		b.journal.report(cause, ids)
	}
}

// write builds the Write that stores the latest progress. If there is no progress yet, that Write
// keeps the entry as Adopt has found it.
func (b *Batch) write() Write {
	w := Write{Home: b.shards[0].id, Entry: b.stored.Entry, EntryShards: b.stored.EntryShards, EnteredAt: b.stored.EnteredAt}
	if b.IsRepeat() {
		// The repeat is recorded as failed in advance, so that it counts towards giving up the entry even
		// if the relay crashes. Closing takes that back.
		w.FailedRepeats = b.stored.FailedRepeats + 1
	}
	var published [len(b.journal.shards)][]Row
	if p := b.progress; p != nil {
		w.Entry = b.encode(p.Entry)
		w.InDoubt = b.uncounted
		// Every write of a repeat replaces the records of all its shards. So the entry keeps covering all
		// of them until it is closed, which keeps their owners from claiming.
		if !b.IsRepeat() {
			w.EntryShards = b.shardsOf(p.Parts)
		}
		published[w.Home] = make([]Row, 0, len(p.Published)) // A large batch usually has one shard.
		for _, i := range p.Published {
			r := &b.claim.Rows[i]
			published[r.Shard] = append(published[r.Shard], r.Row)
		}
	}
	for _, s := range b.shards {
		w.Shards = append(w.Shards, s.id)
		w.Generations = append(w.Generations, s.generation)
		w.GivenUp = append(w.GivenUp, s.givenUp)
		w.Published = append(w.Published, EncodeRows(append(published[s.id], s.kept...)))
		w.InDoubt += s.uncounted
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
		if !b.IsRepeat() {
			known := &b.journal.shards[s.id]
			known.generation, known.givenUp = s.generation, s.givenUp
			known.uncounted -= s.uncounted
		}
		s.uncounted = 0
	}
}

// IsClosed says whether rows of the batch may be settled (invariant 6).
func (b *Batch) IsClosed() bool { return b == nil || !b.mayBeStored || b.isClosed }

// Closing returns the write that closes the entry, so that the caller can run it in the transaction
// that settles the rows. The caller must call closed after that transaction has committed.
func (b *Batch) Closing() (w Write, closed func()) {
	w = b.write()
	if !b.hasFailed() {
		w.FailedRepeats = b.stored.FailedRepeats
	}
	if w.Entry == nil {
		w.FailedRepeats, w.EntryShards = 0, 0
	} else if b.progress != nil { // Shards without a part need not wait for the next repeat.
		w.EntryShards = b.shardsOf(b.progress.Parts)
	}
	// An asynchronous close can be undone by a crash of the database. That is harmless only if every
	// written part was acknowledged (invariant 6). A refused part would come back and be repeated, and
	// its events would end up in doubt.
	w.IsDurable = w.InDoubt > 0 || b.IsRepeat() || !b.isAcknowledged(b.written)
	return w, func() {
		b.committed(w)
		b.isClosed = true
		b.rememberPublished()
	}
}

func (b *Batch) rememberPublished() {
	if b.progress == nil {
		return
	}
	b.journal.mu.Lock()
	defer b.journal.mu.Unlock()
	for _, i := range b.progress.Published {
		b.journal.history.setPublished(&b.claim.Rows[i])
		delete(b.journal.doubtedIDs, b.claim.Rows[i].EventID)
	}
}

// Close closes the entry in a transaction of its own. It is safe to repeat.
func (b *Batch) Close(ctx context.Context, commit Commit) error {
	if b.IsClosed() {
		return nil
	}
	w, closed := b.Closing()
	err := commit(ctx, w)
	if err == nil {
		closed()
	}
	return err
}

func (b *Batch) isAcknowledged(parts []event.Part) bool {
	isPublished := make([]bool, len(b.claim.Rows))
	for _, i := range b.progress.Published {
		isPublished[i] = true
	}
	return !slices.ContainsFunc(parts, func(p event.Part) bool {
		return slices.ContainsFunc(p.Events, func(i int) bool { return !isPublished[i] })
	})
}

// hasFailed says whether a repeat counts towards giving up the entry. It counts if parts have
// stayed unanswered and no outage explains that. For an entry older than brokerMemory it counts
// even during an outage, because those events are in doubt anyway.
func (b *Batch) hasFailed() bool { return b.progress != nil && (b.progress.IsUnanswered || b.isOld()) }

// OpenEvents returns the indexes of the events whose outcome is unknown, so that their parts stay
// in the entry. Their rows must not be changed, because a repeat needs the same row versions.
func (b *Batch) OpenEvents() (events []int) {
	if b == nil || b.progress == nil {
		return nil
	}
	for _, part := range b.progress.Parts {
		events = append(events, part.Events...)
	}
	return events
}

// Finish ends the batch, after the last attempt to close its entry. If the entry may still have
// parts, another relay may repeat them, and the shards get no claim until the entry has been
// repeated. The term then ends, except after a repeat, whose producer id serves no other batch.
func (b *Batch) Finish() {
	staysOpen := !b.IsClosed() || len(b.OpenEvents()) > 0
	if !staysOpen && !b.IsRepeat() {
		return
	}
	j := b.journal
	if !b.IsRepeat() {
		j.endTerm()
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case !b.IsRepeat():
		for _, s := range b.shards {
			j.shards[s.id] = shard{}
		}
	case !b.IsClosed(): // The failed write may still commit, so the generation is unknown.
		j.shards[b.shards[0].id] = shard{}
	case staysOpen || b.progress == nil:
		// Without progress nothing was sent, as while a schema cannot be read.
		j.nextRead = time.Now().Add(repeatPause)
	default:
		j.nextRead = time.Time{}
	}
}

// An entry is given up only when it has reached both limits: the number of failed repeats, and the
// age. The number alone would not do, because three relays can be killed in a row while a broker
// restarts. That does not go on for a minute.
const (
	maxFailedRepeats = 3
	giveUpAfter      = time.Minute
)

// Adopt returns the batch that repeats the entry stored in home. It first records the repeat as
// failed, and Closing takes that back, so that a crash in between counts. Reading the rows may be
// what crashes the relay, so the caller reads them only after Adopt, and passes them to SetRows.
func (j *Journal) Adopt(ctx context.Context, table []Record, home *Record, claim Claim, commit Commit) (*Batch, error) {
	b := j.newBatch(claim, *home)
	isHopeless := home.FailedRepeats >= maxFailedRepeats && b.age() > giveUpAfter
	for i := range table {
		if r := &table[i]; home.names(r.Shard) {
			kept, err := DecodeRows(r.Published)
			if err != nil {
				return nil, err
			}
			b.shards = append(b.shards, batchShard{shard{givenUp: r.GivenUp || isHopeless, restoredUpTo: r.RestoredUpTo}, r.Shard, kept})
		}
	}
	b.shards[0].generation = home.Generation
	b.mayBeStored = true
	w := b.write()
	if err := commit(ctx, w); err != nil {
		if errors.Is(err, ErrOvertaken) {
			j.postpone(home.Shard)
		}
		return nil, err
	}
	b.committed(w)
	return b, nil
}

// postpone delays the next attempt to repeat an entry. It is called when the write that adopts the
// entry was refused, for example because one of its records is locked. It marks the shard that
// stores the entry as not taken, so other entries and claims go first.
func (j *Journal) postpone(home int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.shards[home] = shard{takeAt: time.Now().Add(repeatPause)}
}

// IsRepeat says whether the batch repeats an entry. It then settles nothing.
func (b *Batch) IsRepeat() bool { return b != nil && b.stored.Entry != nil }

// MayRepeat is false for an entry that is given up.
func (b *Batch) MayRepeat() bool { return !b.isGivenUp() }

// DoubtOtherKeys puts the events of the entry in doubt whose key has changed since they were sent.
// They are not repeated. It must be called before SetRows.
func (b *Batch) DoubtOtherKeys(eventIDs []string) { b.doubtIDs(CauseOtherKey, eventIDs) }

// SetRows prepares the repeat of e. rows are the entry's rows that can be sent, and others are the
// event ids of its rows that are still in the outbox but cannot be sent. A part is repeated only if
// all its rows are there in their original versions (invariant 5). The events of any other part are
// put in doubt, and so are the events in others.
func (b *Batch) SetRows(e *Entry, rows []ClaimedRow, others []string) {
	b.claim.Rows, b.isDoubted = rows, make([]bool, len(rows))
	indexes := make(map[Row]int, len(rows))
	for i := range rows {
		indexes[rows[i].Row] = i
	}
	b.repeat = &event.Entry{ClusterID: e.ClusterID, Producer: e.Producer, ProducerSince: b.claimedAt.Add(e.ProducerSince.Sub(b.claim.Now))}
	isRepeated := make([]bool, len(rows))
	for at, part := range e.Parts {
		if !slices.ContainsFunc(e.Rows[at], func(r Row) bool { _, has := indexes[r]; return !has }) {
			for _, r := range e.Rows[at] {
				part.Events = append(part.Events, indexes[r])
				isRepeated[indexes[r]] = true
			}
		}
		b.repeat.Parts = append(b.repeat.Parts, part)
	}
	var changed []int
	for i := range rows {
		if !isRepeated[i] {
			changed = append(changed, i)
		}
	}
	b.doubt(causeChanged, changed)
	if b.isGivenUp() {
		b.doubtIDs(causeGivenUp, others)
	} else {
		b.doubtIDs(causeChanged, others)
	}
	if len(rows) == 0 {
		b.End(event.Progress{})
	}
}
