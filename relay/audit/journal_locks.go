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

// This file searches for sessions that lock the journal. A relay skips the shards whose journal
// records are locked, so neither an error nor a waiting session would reveal such a lock.

const (
	// suspectAfter is how long a row must have waited before a search for locks is worth the cost of
	// reading pg_locks.
	suspectAfter = 5 * time.Second
	// lockPatience is how long the journal must stay locked before the fleet counts as not
	// publishing. With the waits for the next backlog sample, lock search and probe, a lock is
	// reported within 50 s.
	lockPatience = 15 * time.Second
)

// WatchJournal searches for locks on the journal while rows may be waiting. It runs beside Run
// until ctx ends.
func (a *Auditor) WatchJournal(ctx context.Context, findLocks func(context.Context) (*schema.Finding, error)) {
	var known *schema.Finding
	for job.SleepExactly(ctx, probeEvery) == nil {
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

// journalLocks holds the result of the latest search for locks on the journal, and the facts that
// decide whether to search again.
type journalLocks struct {
	// finding is nil if the latest search has found no lock. since is when the searches began to find
	// one without interruption.
	finding *schema.Finding
	since   time.Time
	// rowsWait and lacksAge come from the latest sample of the backlog. rowsWait is set if a row has
	// waited for suspectAfter. lacksAge is set if rows are eligible but their age is unknown, because
	// the table does not record when they were created.
	rowsWait, lacksAge bool
	// isNotPublishing is the latest verdict of the audit.
	isNotPublishing bool
}

func (l *journalLocks) observe(notice pipeline.Notice) {
	switch n := notice.(type) {
	case pipeline.BacklogSampled:
		l.rowsWait = n.Backlog.OldestEligible >= suspectAfter
		l.lacksAge = n.Backlog.Eligible > 0 && n.Backlog.OldestEligible == 0
	case pipeline.Audited:
		l.isNotPublishing = n.IsNotPublishing()
	}
}

// setJournalLock records the finding that names the sessions which lock the journal. A nil finding
// means that the locks are gone.
func (c *causes) setJournalLock(finding *schema.Finding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.journal.finding == nil {
		c.journal.since = time.Now()
	}
	c.journal.finding = finding
}

// mayBeLocked reports whether there is a reason to search for locks: rows may be waiting, the fleet
// is not publishing, or a statement has recently failed with DatabaseFailed, as after a lock
// timeout. The last case is needed because a lock on the whole journal also blocks the backlog
// query that would show waiting rows.
func (c *causes) mayBeLocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	database := c.breakers[pipeline.Database]
	if database.hasFailedLately() && database.cause.Code == problem.DatabaseFailed {
		return true
	}
	isDatabaseHealthy := !database.resetAt.IsZero()
	rowsMayWait := c.journal.rowsWait || c.journal.lacksAge || c.journal.isNotPublishing
	return isDatabaseHealthy && rowsMayWait
}

// isJournalLocked reports whether rows are waiting and the journal has been locked for
// lockPatience. Probes of the table can miss this: a relay that hangs while it records outcomes
// keeps its rows locked, and a probe skips locked rows and the later rows of their keys.
func (c *causes) isJournalLocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.journal.finding != nil && c.journal.rowsWait && time.Since(c.journal.since) >= lockPatience
}
