package audit

import (
	"context"
	"reflect"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
)

// A relay skips the shards whose records in the journal are locked, so no error and no waiting session shows the lock.

const (
	// suspectAfter is the age of a waiting row from which the search for locks is worth reading pg_locks.
	suspectAfter = 5 * time.Second
	// lockPatience leaves time for a sample of the backlog, a search and a probe, so that the lock is reported within 50 s.
	lockPatience = 15 * time.Second
)

// WatchJournal searches for locks on the journal while rows may be waiting. It runs beside Run until ctx ends.
func (a *Auditor) WatchJournal(ctx context.Context, findLocks func(context.Context) (*schema.Finding, error)) {
	var known *schema.Finding
	for job.Sleep(ctx, probeEvery) == nil {
		var found *schema.Finding
		var err error
		if a.causes.mayBeLocked() {
			found, err = findLocks(ctx)
		}
		switch {
		case ctx.Err() != nil:
		case err != nil:
			job.LogFailure(a.log, "look for locks on the journal", err)
		case !reflect.DeepEqual(found, known):
			known = found
			if found != nil {
				a.log.Warn("journal locked, rows wait", "code", found.Code, "finding", found.Message, "advice", found.Advice)
			}
			a.causes.setJournalLock(found)
		}
	}
}

// journalLocks is what causes knows about locks on the journal.
type journalLocks struct {
	// finding is nil without a lock. Otherwise every search has found one, from since on.
	finding *schema.Finding
	since   time.Time
	// rowsWait and lacksAge follow the latest sample of the backlog. A table need not record when its rows were created.
	rowsWait, lacksAge bool
	isStalled          bool
}

func (l *journalLocks) observe(notice pipeline.Notice) {
	switch n := notice.(type) {
	case pipeline.BacklogSampled:
		l.rowsWait = n.Backlog.OldestEligible >= suspectAfter
		l.lacksAge = n.Backlog.Eligible > 0 && n.Backlog.OldestEligible == 0
	case pipeline.Audited:
		l.isStalled = n.IsStalled()
	}
}

// setJournalLock takes the finding that names the sessions with a lock, or nil once they have gone.
func (c *causes) setJournalLock(finding *schema.Finding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.journal.finding == nil {
		c.journal.since = time.Now()
	}
	c.journal.finding = finding
}

// mayBeLocked also follows DatabaseFailed, the code of a lock timeout. A lock on the whole journal stops the samples too.
func (c *causes) mayBeLocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	database := c.breakers[pipeline.Database]
	if database.hasFailedLately() && database.cause.Code == problem.DatabaseFailed {
		return true
	}
	return !database.resetAt.IsZero() && (c.journal.rowsWait || c.journal.lacksAge || c.journal.isStalled)
}

// isJournalLocked is a symptom of its own. A probe passes over a row that a settle locks, and over the later rows of its key,
// so it would miss the shard of a settle that never ends.
func (c *causes) isJournalLocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.journal.finding != nil && c.journal.rowsWait && time.Since(c.journal.since) >= lockPatience
}
