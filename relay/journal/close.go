package journal

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// IsClosed says whether rows of the batch may be settled (invariant 6).
func (b *Batch) IsClosed() bool { return b == nil || !b.mayBeEntered || b.isClosed }

// Closing returns the write that closes the entry, for a transaction that also settles. closed must follow its commit.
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
	// If a crash brought back a part that was refused, its repeat would be in doubt.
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
		delete(b.journal.counted, b.claim.Rows[i].EventID)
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

// hasFailed says whether a repeat has left parts, and not because of an outage. An old entry is in doubt anyway.
func (b *Batch) hasFailed() bool { return b.progress != nil && (b.progress.IsUnanswered || b.isOld()) }

// OpenEvents are those whose outcome only a repeat can tell. Their rows must not change.
func (b *Batch) OpenEvents() (events []int) {
	if b == nil || b.progress == nil {
		return nil
	}
	for _, part := range b.progress.Parts {
		events = append(events, part.Events...)
	}
	return events
}

// Finish follows the last try to close. Shards whose entry may still have parts get no claim until it is repeated.
func (b *Batch) Finish() {
	isLeft := !b.IsClosed() || len(b.OpenEvents()) > 0
	if !isLeft && !b.IsRepeat() {
		return
	}
	j := b.journal
	if isLeft {
		j.endTerm()
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case !b.IsRepeat():
		for _, s := range b.shards {
			j.shards[s.id] = shard{}
		}
	case !b.IsClosed(): // The write may still commit.
		j.shards[b.shards[0].id] = shard{}
	case isLeft || b.progress == nil: // Without progress nothing was sent, as while a schema cannot be read.
		j.nextRead = time.Now().Add(repeatPause)
	default:
		j.nextRead = time.Time{}
	}
}
