package journal

import (
	"context"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Journal is what one session knows about the journal table. It is safe for concurrent use. A nil
// Journal stands for delivery at least once: every shard is ready, and batches have no entry.
type Journal struct {
	history *History
	report  func(cause string, eventIDs []string)
	term    atomic.Uint64

	mu     sync.Mutex
	shards [settings.Shards]shard
	// nextRead is when the table should be read again for shards that wait for an entry.
	nextRead time.Time
	// failure is the error of the last failed write, until Failure returns it.
	failure error
	// doubtedIDs has the ids of the events that Doubt has counted, until they are published again.
	// It keeps Begin from putting them in doubt a second time.
	doubtedIDs map[string]struct{}
}

type state int

const (
	untaken state = iota
	waiting
	ready
)

type shard struct {
	state state
	// takeAt is the earliest time for the next attempt to take an untaken shard.
	takeAt time.Time
	// While the shard is ready, the next three fields mirror those of its Record.
	generation   int64
	givenUp      bool
	restoredUpTo *int64
	// uncounted is the number of events in doubt that the shard's next write adds to the count in the
	// table. Until that write, the record keeps its list of published rows, from which the next owner
	// would find these events again after a crash.
	uncounted int
}

const (
	// readEvery is the time between two reads of the table while shards wait for another relay's
	// repeat. repeatPause is how long this relay waits before it tries again to repeat an entry that
	// it could not finish.
	readEvery   = 50 * time.Millisecond
	repeatPause = time.Second
	// takeEvery is the time between two attempts to take a shard whose record another transaction has
	// locked.
	takeEvery = 250 * time.Millisecond
)

// lastTerm numbers the terms (see event.Journal) of all journals of the process, so that a new
// session never continues the term of an earlier one.
var lastTerm atomic.Uint64

// New returns the journal of a new session. report gets the events in doubt.
func New(history *History, report func(cause string, eventIDs []string)) *Journal {
	j := &Journal{history: history, report: report, doubtedIDs: map[string]struct{}{}}
	j.endTerm()
	return j
}

func (j *Journal) endTerm() { j.term.Store(lastTerm.Add(1)) }

// IsReady says whether a shard may be claimed.
func (j *Journal) IsReady(shard int64) bool {
	if j == nil {
		return true
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.shards[shard].state == ready
}

// Forget drops what the journal knows about these shards. They get no claims until they are taken
// again.
func (j *Journal) Forget(shards []int64) {
	if j == nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range shards {
		j.shards[id] = shard{}
	}
}

// ToRead returns the owned shards that are not ready and are due for another look at the table.
// take lists the untaken ones among them, whose generations the caller must raise before it reads
// the table.
func (j *Journal) ToRead(owned []int64) (read, take []int64) {
	if j == nil {
		return nil, nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range owned {
		if j.shards[id].state == untaken && time.Now().After(j.shards[id].takeAt) {
			read, take = append(read, id), append(take, id)
		} else if j.shards[id].state == waiting && time.Now().After(j.nextRead) {
			read = append(read, id)
		}
	}
	return read, take
}

// Read updates the state of the given shards from table, which holds all records. The caller must
// have read table after it raised the generations of the shards in taken.
//
// free has the records of the waiting shards that no entry covers; the caller passes them to
// SetReady. home is the record of a waiting shard that holds an entry to repeat, or nil.
func (j *Journal) Read(table []Record, shards, taken []int64) (free []Record, home *Record) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, id := range taken {
		j.shards[id].state = waiting
	}
	// Taking a shard commits synchronously, which also flushes every earlier commit. So all
	// generations that the same transaction has read are durable.
	if len(taken) > 0 {
		for i := range table {
			j.history.setDurable(table[i].Shard, table[i].Generation)
		}
	}
	for _, id := range shards {
		at := slices.IndexFunc(table, func(r Record) bool { return r.Shard == id })
		switch {
		case at < 0: // The user has emptied the table.
			j.shards[id] = shard{}
		case j.shards[id].state == untaken: // Its record is locked.
			j.shards[id].takeAt = time.Now().Add(takeEvery)
		case j.shards[id].state == ready:
		case table[at].Entry != nil:
			if home == nil || table[at].WrittenAt.Before(home.WrittenAt) {
				// The entry that was tried least recently goes first.
				home = &table[at]
			}
		case !slices.ContainsFunc(table, func(r Record) bool { return r.names(id) }):
			free = append(free, table[at])
		}
	}
	if home == nil {
		j.nextRead = time.Now().Add(readEvery)
	}
	return free, home
}

// SetReady allows claims for the shards that Read has returned as free. The caller must first deal
// with the published rows of their records: it schedules them for removal, or puts them in doubt.
func (j *Journal) SetReady(free []Record) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range free {
		r, s := &free[i], &j.shards[free[i].Shard]
		s.state = ready
		s.generation, s.givenUp, s.restoredUpTo = r.Generation, r.GivenUp, r.RestoredUpTo
	}
}

// Changed puts an event in doubt because its row has changed after it was published and before it
// could be removed. The event will be published again.
func (j *Journal) Changed(shard int64, eventID string) { j.Doubt(causeChanged, shard, eventID) }

// Doubt puts events in doubt that belong to no batch. It reports them at once. The next write of
// their shard adds them to the count in the table, and that write comes before they are published
// again.
func (j *Journal) Doubt(cause string, shard int64, eventIDs ...string) {
	if j == nil || len(eventIDs) == 0 {
		return
	}
	j.mu.Lock()
	j.shards[shard].uncounted += len(eventIDs)
	for _, id := range eventIDs {
		j.doubtedIDs[id] = struct{}{}
	}
	j.mu.Unlock()
	j.report(cause, eventIDs)
}

// Failure returns the error of a failed Batch.Write, and clears it. The publisher can only stop
// sending after such an error, so the store's next claim fetches it here and reports it.
func (j *Journal) Failure() (err error) {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	err, j.failure = j.failure, nil
	return err
}

// HasFailure says whether Failure would return an error.
func (j *Journal) HasFailure() bool {
	if j == nil {
		return false
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.failure != nil
}

// HasUncounted says whether a shard has events in doubt that are not counted in the table yet. The
// only durable trace of them is the list of published rows in the shard's record.
func (j *Journal) HasUncounted(shard int64) bool {
	if j == nil {
		return false
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.shards[shard].uncounted > 0
}

// Restate rewrites the records of ready shards, so that they list only the published rows that
// still wait for removal, and counts the shards' events in doubt. The caller must have reserved the
// shards. After an error they are untaken.
//
// It must precede a claim that may update rows which were published and which the user has then
// replayed or changed. A record still lists such rows, and the next owner tells a replayed row from
// a changed one by its due time. An update of the row would mislead that owner (invariant 13).
func (j *Journal) Restate(ctx context.Context, shards []Shard, commit Commit) error {
	b := j.Begin(Claim{Commit: commit}, shards)
	defer b.Finish()
	b.mayBeStored = true
	b.End(event.Progress{})
	return b.Close(ctx, commit)
}

// History is what a process knows to have happened. It outlives sessions, and so shows that the
// journal or the outbox has gone back in time, which the tables themselves cannot show (invariants
// 11 and 12). The zero value knows nothing.
type History struct {
	// generations has the latest generation of each shard that is known to be durable.
	generations [settings.Shards]atomic.Int64
	// published is a ring buffer with the fingerprints of the most recently published rows. The index
	// of a row is its Number modulo the length.
	published [rememberedRows]atomic.Uint64
}

// rememberedRows is the length of History.published, which then takes half a megabyte.
const rememberedRows = 1 << 16

// Generations returns the latest durable generation of each shard, or 0 if the process has never
// seen the shard's record.
func (h *History) Generations() []int64 {
	generations := make([]int64, len(h.generations))
	for shard := range generations {
		generations[shard] = h.generations[shard].Load()
	}
	return generations
}

func (h *History) setDurable(shard, generation int64) { h.generations[shard].Store(generation) }

func (h *History) setPublished(r *ClaimedRow) {
	h.published[r.Number&(rememberedRows-1)].Store(r.Fingerprint)
}

func (h *History) hasPublished(r *ClaimedRow) bool {
	return r.Fingerprint != 0 && h.published[r.Number&(rememberedRows-1)].Load() == r.Fingerprint
}

var fingerprintSeed = maphash.MakeSeed()

// Fingerprint computes ClaimedRow.Fingerprint. A match with History only puts an event in doubt. It
// is never taken as proof that the row was published.
func Fingerprint(eventID string, number int64, createdAt time.Time) uint64 {
	type identity struct {
		eventID           string
		number, createdAt int64
	}
	return maphash.Comparable(fingerprintSeed, identity{eventID, number, createdAt.UnixMicro()})
}
