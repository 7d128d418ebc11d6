package rows

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// scanPlan is the part of the queue index that a claim scans, with the outages that it must not charge for.
type scanPlan struct {
	scanRange   scanRange
	lowerBound  time.Time
	outages     string
	mayScanKeys bool
	nextKey     *string
}

func (s *Store) planScan(started time.Time) scanPlan {
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := scanPlan{outages: s.mu.outages.text(), nextKey: s.mu.nextKey}
	w := &s.mu.watermark
	w.begin()
	switch {
	case s.config.Order.ByKey:
		plan.scanRange, plan.mayScanKeys = w.byKey(started)
	case s.config.Order.ByPriority:
		plan.scanRange = w.byPriority(started)
	default:
		plan.scanRange = w.next(started)
	}
	plan.lowerBound = w.lowerBound(plan.scanRange)
	return plan
}

func (s *Store) recordScan(t *pendingClaim, r scanRange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.outages.recordClaim(t.now)
	if !t.request.SuspectedPoison {
		s.mu.watermark.advance(t, r)
		s.mu.nextKey = t.nextKey
	}
	// Ordered claims find overdue rows by their keys, so they need no lookback.
	if !t.request.SuspectedPoison && !s.config.Order.ByKey {
		s.mu.watermark.lookback.finished(r, t.started, time.Since(t.started))
	}
}

func (s *Store) recordFailedScan(t *pendingClaim, r scanRange, err error) {
	overload := outbox.Classify(err).Overload
	if t.now.IsZero() || t.request.SuspectedPoison || !overload && !sqlstore.IsCausedByRow(err) {
		return
	}
	if overload {
		s.shrinkNextClaim(t.request.Rows) // Measuring large JSON payloads is slow.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.scanFailed(t, r, s.config.Order.ByKey)
}

// claimStatement names the claim's file. Priorities need a full scan; without one the oldest rows go first.
func claimStatement(o sqlstore.Order, r scanRange) string {
	switch {
	case o.ByKey:
		return "claim_ordered"
	case o.ByPriority && r == fullScan:
		return "claim_priority"
	}
	return "claim"
}
