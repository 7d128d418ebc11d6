package rows

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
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
	if t.now.IsZero() || t.request.SuspectedPoison || !overload && !isCausedByRow(err) {
		return
	}
	if overload {
		s.shrinkNextClaim(t.request.Rows) // Measuring large JSON payloads is slow.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.scanFailed(t, r, s.config.Order.ByKey)
}

// isCausedByRow: the content of a row, or a trigger, causes the error. It would recur and block the other rows.
func isCausedByRow(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(rowErrorCodes, func(code string) bool { return strings.HasPrefix(server.Code, code) })
}

// rowErrorCodes are prefixes of SQLSTATE codes (PostgreSQL's manual, appendix A).
var rowErrorCodes = []string{
	"21", "22", "23", // More than one row, data, constraints.
	"38", "39", "45", "P0", // Functions of triggers, and what these raise; 45 is the standard's class for that.
	"54",    // A value that is too large for an index.
	"XX001", // Damaged data.
}
