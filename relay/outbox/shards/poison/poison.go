// Package poison finds a poison event: one that crashes the relay that handles it. The search
// writes nothing to the rows of events. The package contains no SQL.
//
// After a crash, the poison event is in the first batch of its shard's next owner. A new owner
// therefore enters its first batches in the crash table before it reads their content, and clears
// each entry afterwards. An entry that was never cleared tells the next owner of a crash. After two
// crashes, the shard's batches are sent with nothing else in flight, and shrink until the event is
// alone (guarantee I3).
//
// Batches also shrink after failures: claims that fail on a row, and sends that a healthy broker
// never acknowledges. The relay survives these, so it counts them in memory, and only until the
// rows of the last failed batch have passed. A row has passed when its outcome is recorded.
//
// Each shard has one Record for its queued rows and one for its retries:
//
//	state      its batches                   next state
//	Unknown    none: the shard has just      Probation, or Suspected after two crashes (Load)
//	           been taken
//	Probation  are entered in the crash      Trusted when the rows of the last crash have passed
//	           table                         and the entry is cleared (Survived, Written);
//	                                         Suspected at the second crash or failure
//	Suspected  are entered too, are sent     Probation when those rows have passed, or the event
//	           alone, and shrink             is removed
//	Trusted    are not entered               Probation at a failure or an unreadable row
package poison

import (
	"cmp"
	"time"
)

// State says how the batches of a Record are sent.
type State int

// The states; the package comment has their table.
const (
	Unknown State = iota
	Probation
	Suspected
	Trusted
)

// suspectedAfter is the number of crashes and failures that makes a shard suspected. One is not
// enough, because any relay can die for a reason that has nothing to do with its events.
const suspectedAfter = 2

// Record is the history of crashes and failures of a shard's queued rows, or of its retries. It is
// used by value: the claim that has reserved the shard changes a copy, and hands it back when it
// frees the shard.
type Record struct {
	// State follows from the other fields. Only this package sets it.
	State State
	entry Entry
	// crashedRow is the row that was alone in the last crash, or empty. entry.IsolatedRow cannot serve
	// for this, because each batch overwrites it, and the poison event need not be in the first batch:
	// a published row that is locked, and so could not be removed, is sent first after every crash.
	crashedRow string
	// probationLeft is how many more events must pass before the probation ends. It starts at the
	// batch size, because no batch that crashed had more events.
	probationLeft int
	// lastSuspect is the first position of the sequence that was read after the last crash, or nil.
	// Rows with higher numbers cannot have been in the batch that crashed.
	lastSuspect *int64
	// failures counts the failed batches that the relay has survived, and failedRows the rows of the
	// last that have not passed.
	failures, failedRows int
	// failuresInARow counts the failures since a row last passed. All of these batches had the row
	// that is now the shard's first.
	failuresInARow int
	// isEntered is set if the shard's row in the crash table may hold a count of crashes, or say that
	// a batch is being sent.
	isEntered bool
}

// Entry is a row of the crash table.
type Entry struct {
	Crashes int
	// IsolatedRow names the row that is alone in the batch, or is empty.
	IsolatedRow string
	// RecordedAt is the time of the entry that the previous owner has left.
	RecordedAt time.Time
}

// Load returns the record of a newly taken shard. entry is nil if the crash table says nothing
// about it.
func Load(entry *Entry, batchSize int) Record {
	r := Record{probationLeft: batchSize}
	if entry != nil {
		r.entry, r.crashedRow, r.isEntered = *entry, entry.IsolatedRow, true
	}
	r.updateState()
	return r
}

func (r *Record) updateState() {
	switch {
	case r.Setbacks() >= suspectedAfter:
		r.State = Suspected
	case r.Setbacks() > 0 || r.probationLeft > 0 || r.isEntered:
		r.State = Probation
	default:
		r.State = Trusted
	}
}

// Crashes counts the crashes since the shard was last trusted.
func (r *Record) Crashes() int { return r.entry.Crashes }

// Setbacks counts the crashes, and the failures that the relay has survived.
func (r *Record) Setbacks() int { return r.entry.Crashes + r.failures }

// FailuresInARow counts the failed batches that the first row of the shard was in.
func (r *Record) FailuresInARow() int { return r.failuresInARow }

// BatchLimit returns how many rows the next batch may have. A suspected shard normally starts with
// a full batch, so that a healthy shard that an outage has made suspected is cleared by a single
// batch. Each further crash or failure divides the limit by eight. From the last attempt that
// maxAttempts allows, a suspected shard sends one row at a time.
func (r *Record) BatchLimit(batchSize, maxAttempts int) int {
	switch {
	case r.State != Suspected:
		return batchSize
	case r.Setbacks()+1 >= maxAttempts:
		return 1
	}
	return max(1, batchSize>>(3*(r.Setbacks()-suspectedAfter)))
}

// CrashedAlone says whether a row was alone in the last crash. Only that makes it a poison event.
func (r *Record) CrashedAlone(row string) bool { return r.crashedRow == row }

// CrashedAt identifies the batch of the last crash.
func (r *Record) CrashedAt() time.Time { return r.entry.RecordedAt }

// TakenBack is called when the previous owner has reported that it survived one of the counted
// crashes.
func (r *Record) TakenBack() {
	r.entry.Crashes--
	r.crashedRow = ""
	r.updateState()
}

// Sending is called before the content of a batch is read. A trusted shard is not entered in the
// crash table, not even for a batch of retries: under an old snapshot, each write of an entry would
// step over all its earlier versions.
func (r *Record) Sending(isolatedRow string) {
	r.isEntered = r.State != Trusted
	r.entry.IsolatedRow = isolatedRow
	r.updateState()
}

// Failed counts a failed batch that the relay has survived. passed is the number of its rows that
// have passed, and left an upper bound for the others. No single row is blamed for the failure.
func (r *Record) Failed(passed, left int) {
	r.pass(passed)
	r.failures++
	r.failuresInARow++
	r.failedRows = left
	r.updateState()
}

func (r *Record) pass(rows int) {
	r.entry.IsolatedRow = ""
	r.probationLeft -= rows
	r.failedRows -= rows
	if rows > 0 {
		r.failuresInARow = 0
	}
	if r.failedRows <= 0 {
		r.failures = 0
	}
}

// Distrust puts the next rows on probation without counting a crash.
func (r *Record) Distrust(batchSize int) {
	r.probationLeft = batchSize
	r.updateState()
}

// Batch is what a batch has shown about one shard.
type Batch struct {
	// Passed counts the events with a recorded outcome.
	Passed int
	// IsLast is set if the shard has no further row.
	IsLast bool
	// ResumeAt is the first row that is left, and SequencePosition the last number that was drawn, or
	// nil if that is unknown.
	ResumeAt         int64
	SequencePosition *int64
}

// Survived ends the probation if no row that may have caused a crash is left. New events must not
// prolong it: a shard that sends one event at a time may never run empty.
func (r *Record) Survived(b Batch) {
	if r.State == Trusted {
		return
	}
	r.pass(b.Passed)
	r.lastSuspect = cmp.Or(r.lastSuspect, b.SequencePosition)
	isPastCrashes := r.probationLeft <= 0 || (r.lastSuspect != nil && b.ResumeAt > *r.lastSuspect)
	if b.IsLast || (isPastCrashes && r.failures == 0) {
		*r = Record{isEntered: r.isEntered}
	}
	r.updateState()
}

// Abandoned is called after a claim has failed for a reason other than its rows. It counts no
// failure.
func (r *Record) Abandoned(passed int) {
	r.pass(passed)
	r.updateState()
}

// CauseRemoved is called after an event that was sent alone has been marked as FAILED or delayed.
// It resets the counts, and puts the next rows on probation.
func (r *Record) CauseRemoved(batchSize int) {
	*r = Record{probationLeft: batchSize, isEntered: true}
	r.updateState()
}

// Entry returns what the crash table must say, and false if it needs no write.
func (r *Record) Entry() (Entry, bool) { return r.entry, r.isEntered }

// Written is called after Entry has been written to the crash table. sending is true for the write
// before a batch, and false for the write after it.
func (r *Record) Written(sending bool) {
	r.isEntered = sending || r.Crashes() > 0
	r.updateState()
}
