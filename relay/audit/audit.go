// Package audit detects that a fleet has stopped publishing. It queries the outbox table
// periodically (a probe) to see whether rows get published, so it also notices a fleet that stops
// without an error. Errors and findings of the schema check only serve to explain why it has
// stopped (causes.go).
//
// Each relay audits the whole table. The audit changes nothing: it stops no claim and restarts no
// relay.
package audit

import (
	"cmp"
	"context"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// The table is probed every probeEvery, and a row that is stuck for patience means that the
	// fleet is not publishing. Detection thus takes up to 40 s plus the probes' own time, which
	// leaves the operator about 20 s to update the status within the promised minute (guarantee
	// I14). probeEvery has no jitter: three shortened waits would fall short of patience, and delay
	// the report by a whole probe.
	probeEvery = 10 * time.Second
	patience   = 30 * time.Second
	// firstProbeAfter is the delay before the first probe. It lets a starting relay take its shards.
	firstProbeAfter = 2 * time.Second
	probeTimeout    = 15 * time.Second
	// takeoverTime is the time that relays need, after a frozen relay's lease has expired, to take
	// over its shards.
	takeoverTime = 3 * time.Second
)

// Auditor checks periodically that the rows of an outbox table are being published, and reports the
// likely cause if they are not. Only Observe and WatchJournal may be called while it runs.
type Auditor struct {
	// OrdersTable says that blocked events mean a stop, because no other key can go on. Set it before
	// Run.
	OrdersTable bool

	lease  time.Duration
	log    *slog.Logger
	causes causes

	// snapshot is the result of the latest successful probe, and seenAt is its time. Until a probe
	// succeeds, seenAt is the time at which Run began.
	snapshot            event.QueueSnapshot
	seenAt, firstSeenAt time.Time
	oldestRows          oldestRows
	freeSince           map[int64]time.Time
	verdict             report.Publishing
}

// New returns an auditor that starts with Run.
func New(lease time.Duration, log *slog.Logger) *Auditor {
	return &Auditor{lease: lease, log: log, verdict: report.Publishing{Code: problem.Unchecked}}
}

// Observe records the pipeline's notices that may later explain why publishing has stopped.
func (a *Auditor) Observe(notice pipeline.Notice) { a.causes.observe(notice) }

// Run probes until ctx ends, and sends pipeline.Audited whenever the verdict changes. A relay
// that is still preparing its table passes no probe, and is judged by its outages alone. It may
// call Run again once that call has returned.
func (a *Auditor) Run(ctx context.Context, probe event.Probe, notify pipeline.Observer) {
	a.seenAt = time.Now()
	for wait := job.Jittered(firstProbeAfter); job.SleepExactly(ctx, wait) == nil; wait = probeEvery {
		err := a.look(ctx, probe)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			job.LogFailure(a.log, "audit the progress", err)
		}
		if verdict := a.judge(); !reflect.DeepEqual(verdict, a.verdict) {
			notify(pipeline.Audited{Publishing: verdict, WasNotPublishing: a.verdict.IsNotPublishing()})
			a.verdict = verdict
		}
	}
}

// look probes the table and records what it finds. It skips the probe while the database's circuit
// breaker is tripped, because the breaker's own health checks watch the database then.
func (a *Auditor) look(ctx context.Context, probe event.Probe) error {
	if probe == nil || a.causes.current(pipeline.Database) != problem.OK {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	snapshot, err := probe(ctx)
	if err != nil {
		return err
	}
	a.snapshot, a.seenAt = snapshot, time.Now()
	a.firstSeenAt = cmp.Or(a.firstSeenAt, a.seenAt)
	if snapshot.HasOldestRows {
		hasClaimed := a.causes.claimedSinceLastCall()
		a.oldestRows.update(a.seenAt, snapshot, hasClaimed && snapshot.HasBlockedRowsFirst)
	}
	free := map[int64]time.Time{}
	for _, shard := range snapshot.FreeShards {
		free[shard] = cmp.Or(a.freeSince[shard], a.seenAt)
	}
	a.freeSince = free
	return nil
}

func (a *Auditor) judge() report.Publishing {
	code := a.symptom()
	if code == problem.OK && a.OrdersTable && a.causes.areEventsBlocked() {
		return report.Publishing{Code: problem.RowsNotServed, Cause: problem.TableBlocked}
	}
	if code == problem.OK || code == problem.Unchecked {
		return report.Publishing{Code: code}
	}
	return a.causes.explain(code)
}

func (a *Auditor) symptom() problem.Code {
	var handover time.Duration
	table := a.causes.current(pipeline.TableOwnership)
	if table == problem.RelaysOfBefore { // New relays wait for the leases of the previous configuration.
		handover = a.lease
	}
	isBlind := time.Since(a.seenAt) >= patience
	awaitsBroker := a.firstSeenAt.IsZero() && a.causes.hasFailedLately(pipeline.Broker)
	switch {
	case isBlind && (awaitsBroker || a.causes.hasFailedLately(pipeline.Database)):
		return problem.TableUnusable
	case isBlind || a.firstSeenAt.IsZero():
		return problem.Unchecked
	case a.snapshot.RowsHidden:
		return problem.RowsHidden
	case table == problem.TableOwnedBy || table == problem.DestinationProtected: // The probe sees the progress of the other fleet.
		return problem.TableUnusable
	case max(a.longestFree(), a.snapshot.LacksShardsFor) > a.lease+takeoverTime+handover:
		return problem.ShardWithoutOwner
	case a.oldestRows.longestWait() >= patience+handover, a.causes.isJournalLocked():
		return problem.RowsNotServed
	case a.verdict.Code == problem.Unchecked && a.wasStuckAtFirstProbe():
		return problem.Unchecked
	}
	return problem.OK
}

func (a *Auditor) longestFree() (longest time.Duration) {
	for _, since := range a.freeSince {
		longest = max(longest, a.seenAt.Sub(since))
	}
	return longest
}

// wasStuckAtFirstProbe says whether a row or a shard has been waiting since the first probe.
// Without this check, a relay that starts while the fleet does not publish would report progress
// for half a minute.
func (a *Auditor) wasStuckAtFirstProbe() bool {
	sinceFirst := a.seenAt.Sub(a.firstSeenAt)
	lacksShards := a.snapshot.LacksShardsFor > sinceFirst
	hasUnownedShard := len(a.freeSince) > 0 && a.longestFree() == sinceFirst
	hasStuckRow := slices.ContainsFunc(a.oldestRows.waiting, func(w waiting) bool { return w.since.Equal(a.firstSeenAt) })
	return lacksShards || hasUnownedShard || hasStuckRow
}

// oldestRows follows the first eligible row of each queue from probe to probe.
type oldestRows struct {
	waiting []waiting
	readAt  time.Time
}

type waiting struct {
	event.OldestRow
	// since is when the row was first seen, or when it last had a reason to wait.
	since time.Time
	// isSlow is set if more than one probe has seen this row at the head of its queue.
	isSlow bool
}

// update records the oldest rows that a probe has found. A row that the previous probe has found
// too keeps its waiting time, unless it has a good reason to wait (see waitsFor). mayWait gives all
// rows such a reason.
func (h *oldestRows) update(now time.Time, snapshot event.QueueSnapshot, mayWait bool) {
	found := snapshot.OldestRows
	served := slices.DeleteFunc(slices.Clone(h.waiting), func(w waiting) bool { return slices.Contains(found, w.OldestRow) })
	next := make([]waiting, len(found))
	for i, row := range found {
		next[i] = waiting{OldestRow: row, since: now}
		known := slices.IndexFunc(h.waiting, func(w waiting) bool { return w.OldestRow == row })
		next[i].isSlow = known >= 0
		if !next[i].isSlow {
			continue
		}
		if !mayWait && !slices.ContainsFunc(served, next[i].waitsFor) {
			next[i].since = h.waiting[known].since
		}
	}
	h.waiting, h.readAt = next, now
}

// waitsFor reports whether w is merely waiting in a backlog that moves, and is not stuck. served is
// a row that has left the head of its queue since the last probe. It shows such a backlog if it was
// ahead of w in line (no newer, and not a retry), or if it had a long wait itself, as happens when
// busy shards take turns. A newer row that overtakes w without waiting shows nothing.
func (w waiting) waitsFor(served waiting) bool {
	wasAheadInLine := !served.IsRetry && served.Number <= w.Number
	return served.isSlow || wasAheadInLine
}

// longestWait returns the longest time that a row has waited without a good reason. It returns 0 if
// no recent probe could read the oldest rows, as when an old snapshot keeps many dead rows in front
// of them.
func (h *oldestRows) longestWait() (longest time.Duration) {
	if time.Since(h.readAt) > 2*patience {
		return 0
	}
	for _, w := range h.waiting {
		longest = max(longest, h.readAt.Sub(w.since))
	}
	return longest
}
