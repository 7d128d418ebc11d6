package shards

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/poison"
)

// planner decides what the next claim reads: which shards, queued rows or retries, and how many.
// Only the planner reserves shards.
type planner struct {
	owner   *owner.Session
	cursor  *cursor.Cursor
	journal *journal.Journal

	mu     sync.Mutex
	shards [Count]schedule
	// tookRetries makes claims alternate between retries and queued rows.
	tookRetries bool
	// rowsFit limits the rows of a claim while payloads are large or reads are slow. Zero means no
	// limit. lastBytes is the limit of bytes of the previous claim.
	rowsFit   int
	lastBytes int64
	// readSequenceFirst is set if a claim has timed out before the sequence's position was known. The
	// cursor needs that position to limit the range of a scan, so the next claim scans nothing and
	// only reads it.
	readSequenceFirst bool
	pending           pendingRemoval
}

// schedule is what the planner knows about one shard. It starts anew when the shard is taken.
type schedule struct {
	queued, retries lane
	retriesDue      bool
	// hasLookedAtRetries is set by the first findRetries after the shard was taken.
	hasLookedAtRetries bool
	// retriesInUse is set while a batch has the shard's delayed rows, or findRetries is unblocking
	// them. Only one of the two may work on these rows at a time.
	retriesInUse bool
	// keysToUnblock are the keys that findRetries could not unblock because a batch had the shard's
	// delayed rows. They are unblocked when that batch ends.
	keysToUnblock map[int64]bool
	// hasRowsLeft is set if the last claim of the shard's queued rows could not take them all.
	hasRowsLeft bool
	// skipped is set if the last plan left the shard out because it was reserved. Finish then wakes
	// the claimer.
	skipped bool
}

// lane is the planner's state for one kind of rows of a shard: either its queued rows or its
// retries.
type lane struct {
	crashes   poison.Record
	claimedAt time.Time
	// blockedAt is when the last claim marked rows as blocked, if more may follow. Otherwise it is
	// zero.
	blockedAt time.Time
}

func (s *schedule) lane(isRetry bool) *lane {
	if isRetry {
		return &s.retries
	}
	return &s.queued
}

func (l *lane) isSuspected() bool { return l.crashes.State == poison.Suspected }

func (s *schedule) mayClaimRetries() bool { return s.retriesDue && !s.retriesInUse }

func (s *schedule) hasSuspectedPoison() bool {
	return s.queued.isSuspected() || (s.retriesDue && s.retries.isSuspected())
}

func (s *schedule) knowsCrashes() bool { return s.queued.crashes.State != poison.Unknown }

// isReady says whether the crash table and the journal have been read for a shard. It requires mu.
func (p *planner) isReady(shard int64) bool {
	return p.shards[shard].knowsCrashes() && p.journal.IsReady(shard)
}

// plan is what one claim reads.
type plan struct {
	request event.ClaimRequest
	// view is a copy of the cursor, and skip has the numbers of the rows in pendingRemoval. Both are
	// taken before the claim's snapshot.
	view *cursor.View
	skip []int64
	// scans are those of the shards that the claim still has reserved.
	scans []*scan
	limit int
	// isRetry is set if the rows are delayed ones of one shard.
	isRetry bool
	// leavesShardsUnscanned is set if the claim leaves out shards that no batch has reserved.
	leavesShardsUnscanned bool
	// needsCrashEntry is set if the claim first lists its rows without their content. It then enters
	// its untrusted shards in the crash table, and only after that reads the content, which might
	// crash the relay. It is always set for a claim of retries.
	needsCrashEntry bool
	// onlyBlocks is set if the claim marks blocked rows, and leaves all other rows to the next claim.
	// Such a claim lists its rows without their content, like one that needs a crash entry.
	onlyBlocks bool
}

// scan is the part of a claim that reads one shard.
type scan struct {
	shard int64
	// resumeAt is where the next scan starts: the end of this one's range, or the first row that stays
	// in the shard.
	resumeAt int64
	// crashes is a copy of the lane's poison record. It is written back when the shard is freed.
	crashes poison.Record
	// waitingSince is the lane's claimedAt from before this claim.
	waitingSince time.Time
	// hasBlocked is set if the claim has marked queued rows of the shard as blocked.
	hasBlocked bool
}

func shardOf(keyHash int64) int64 { return keyHash & (Count - 1) }

// scanOf returns the scan of the shard that a key hash belongs to, or nil. A shard's id can be
// passed instead, because shardOf maps it to itself.
func (p *plan) scanOf(keyHash int64) *scan {
	for _, s := range p.scans {
		if s.shard == shardOf(keyHash) {
			return s
		}
	}
	return nil
}

func (p *plan) shards() (ids []int64) {
	for _, s := range p.scans {
		ids = append(ids, s.shard)
	}
	return ids
}

// plan reserves the shards of the next claim.
func (p *planner) plan(request event.ClaimRequest) plan {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.planFrom(p.cursor.View(), request, nil)
}

// planRepeat reserves shards that are not ready yet, while the relay reads their journal records
// and perhaps repeats an entry. The plan scans no rows.
func (p *planner) planRepeat(shards []int64) plan {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := plan{view: p.cursor.View()}
	for _, id := range p.owner.Reserve(shards) {
		next.scans = append(next.scans, &scan{shard: id, crashes: p.shards[id].queued.crashes})
	}
	return next
}

// planBlocking plans a claim that only marks blocked rows, in the shard that nextToBlock chooses,
// if any. Such a claim does not count as the shard's turn, so it does not delay the shard's next
// batch.
func (p *planner) planBlocking(rows int) plan {
	p.mu.Lock()
	defer p.mu.Unlock()
	view := p.cursor.View()
	next := plan{
		request: event.ClaimRequest{Rows: rows}, view: view, skip: p.pendingNumbers(view), limit: min(rows, cmp.Or(p.rowsFit, rows)),
		needsCrashEntry: true, onlyBlocks: true,
	}
	var chosen []int64
	chosen, next.isRetry = p.nextToBlock()
	for _, id := range p.owner.Reserve(chosen) {
		p.shards[id].lane(next.isRetry).blockedAt = time.Time{}
		p.reserved(&next, id)
	}
	return next
}

func (p *planner) hasRowsToBlock() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	chosen, _ := p.nextToBlock()
	return len(chosen) > 0
}

// nextToBlock returns the free shard that has waited longest since a claim marked blocked rows in
// it, or none.
func (p *planner) nextToBlock() (chosen []int64, isRetry bool) {
	var oldest time.Time
	for _, id := range p.owner.FreeShards() {
		for _, retries := range []bool{false, true} {
			s := &p.shards[id]
			l := s.lane(retries)
			if l.blockedAt.IsZero() || l.isSuspected() {
				continue
			}
			mayClaim := p.isReady(id) && (!retries || s.mayClaimRetries())
			if mayClaim && (chosen == nil || l.blockedAt.Before(oldest)) {
				chosen, isRetry, oldest = []int64{id}, retries, l.blockedAt
			}
		}
	}
	return chosen, isRetry
}

// reserved adds the scan of a shard to a plan.
func (p *planner) reserved(next *plan, shard int64) {
	s := &p.shards[shard]
	s.retriesInUse = s.retriesInUse || next.isRetry
	_, last := next.view.Range(shard)
	lane := s.lane(next.isRetry)
	next.scans = append(next.scans, &scan{shard: shard, resumeAt: last, crashes: lane.crashes, waitingSince: lane.claimedAt})
}

// keepTurn restores the time of the last claim for shards that a claim has reserved but not served,
// because the batch was full or was discarded. These shards then stay ahead of those that have been
// served.
func (p *planner) keepTurn(of *plan, unserved []*scan) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, scan := range unserved {
		p.shards[scan.shard].lane(of.isRetry).claimedAt = scan.waitingSince
	}
}

// planAfter plans the claim that shares a transaction with the settle of previous. It plans as if
// that settle had succeeded, and may reserve the same shards again. It reports false if there is
// work that only Claim does.
func (p *planner) planAfter(previous *claim, bytes int64) (plan, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.needsOwnClaim() {
		return plan{}, false
	}
	view := p.cursor.View()
	for _, scan := range previous.scans {
		view.Advance(previous.view, previous.progress(scan))
	}
	request := previous.request
	request.Bytes = bytes
	return p.planFrom(view, request, &previous.plan), true
}

func (p *planner) mayPlanAfter() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.needsOwnClaim()
}

// needsOwnClaim says whether there is work that only Claim does: to report a failed write of the
// journal, to read a shard's records, to count its events in doubt, or to claim its retries or
// suspected poison events. It requires mu.
func (p *planner) needsOwnClaim() bool {
	for i, shard := range p.owner.Shards() {
		id, s := int64(i), &p.shards[i]
		if !shard.Owned {
			continue
		}
		hasRecordsToProcess := !p.isReady(id) || p.journal.HasUncounted(id)
		if hasRecordsToProcess || s.retriesDue || s.hasSuspectedPoison() {
			return true
		}
	}
	return p.journal.HasFailure()
}

func (p *planner) planFrom(view *cursor.View, request event.ClaimRequest, previous *plan) plan {
	p.followByteLimit(request)
	next := plan{request: request, view: view, skip: p.pendingNumbers(view), limit: min(request.Rows, cmp.Or(p.rowsFit, request.Rows))}
	if p.readSequenceFirst {
		p.readSequenceFirst = false
		return next
	}
	free := p.freeShards(previous)
	chosen, retries := p.chooseQueued(view, free, request), p.chooseRetries(free, request.SuspectedPoison)
	isTurnOfRetries := !p.tookRetries || len(chosen) == 0
	next.isRetry = len(retries) > 0 && previous == nil && isTurnOfRetries
	next.leavesShardsUnscanned = next.isRetry || (len(chosen) > 0 && view.HasMore(chosen[len(chosen)-1]))
	p.tookRetries = next.isRetry
	if next.isRetry {
		chosen = retries
	}
	now := time.Now()
	for _, id := range p.owner.Reserve(chosen) {
		lane := p.shards[id].lane(next.isRetry)
		p.reserved(&next, id)
		lane.claimedAt = now
		if next.isRetry || lane.crashes.State != poison.Trusted {
			next.needsCrashEntry = true
			next.limit = min(next.limit, lane.crashes.BatchLimit(request.Rows, request.MaxAttempts))
		}
	}
	return next
}

// freeShards returns the ready shards that no batch other than previous has reserved, so that a key
// is in one batch at a time (guarantee I6). It marks the reserved shards as skipped.
func (p *planner) freeShards(previous *plan) (free []int64) {
	for i, shard := range p.owner.Shards() {
		id := int64(i)
		isFree := shard.Reservations == 0 || (previous != nil && previous.scanOf(id) != nil)
		p.shards[id].skipped = !isFree
		if isFree && shard.Usable && p.isReady(id) {
			free = append(free, id)
		}
	}
	return free
}

// chooseQueued orders the shards by the time of their last claim, so that a backlog in one shard
// does not starve the others. The list ends with the first shard whose last scan has left rows,
// because that shard is likely to fill the batch. The later shards stay free for other workers.
// Shards with a suspected poison event are claimed one at a time.
func (p *planner) chooseQueued(view *cursor.View, free []int64, request event.ClaimRequest) []int64 {
	suspected := request.SuspectedPoison
	chosen := slices.DeleteFunc(slices.Clone(free), func(id int64) bool { return p.shards[id].queued.isSuspected() != suspected })
	slices.SortStableFunc(chosen, func(a, b int64) int { return p.shards[a].queued.claimedAt.Compare(p.shards[b].queued.claimedAt) })
	if suspected {
		// Healthy shards of a crashed batch must not wait until the poison event has failed.
		slices.SortStableFunc(chosen, func(a, b int64) int {
			x, y := &p.shards[a].queued, &p.shards[b].queued
			return cmp.Or(cmp.Compare(x.crashes.Setbacks(), y.crashes.Setbacks()), x.claimedAt.Compare(y.claimedAt))
		})
	}
	if last := slices.IndexFunc(chosen, func(id int64) bool { return view.HasMore(id) || suspected }); last >= 0 {
		return chosen[:last+1]
	}
	return chosen
}

// chooseRetries returns the shard whose due retries have waited longest, or none.
func (p *planner) chooseRetries(free []int64, suspected bool) (chosen []int64) {
	for _, id := range free {
		s := &p.shards[id]
		if !s.mayClaimRetries() || s.retries.isSuspected() != suspected {
			continue
		}
		if chosen == nil || s.retries.claimedAt.Before(p.shards[chosen[0]].retries.claimedAt) {
			chosen = []int64{id}
		}
	}
	return chosen
}

// free ends the reservation of some scans of a plan, and reports whether their shards are worth
// another claim.
func (p *planner) free(of *plan, scans []*scan) (again bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	view := p.cursor.View()
	for _, scan := range scans {
		s := &p.shards[scan.shard]
		s.lane(of.isRetry).crashes = scan.crashes
		s.retriesInUse = s.retriesInUse && !of.isRetry
		isFree := p.owner.Free(scan.shard)
		if !again && isFree && p.isReady(scan.shard) {
			again = view.HasMore(scan.shard) || s.retriesDue || s.skipped
		}
	}
	of.scans = slices.DeleteFunc(slices.Clone(of.scans), func(s *scan) bool { return slices.Contains(scans, s) })
	return again
}

// waiting reports whether the relay's shards are known to have more events for a normal claim, and
// whether any has a suspected poison event.
func (p *planner) waiting() (events, suspectedPoison bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	view := p.cursor.View()
	for id, shard := range p.owner.Shards() {
		if s := &p.shards[id]; shard.Usable && p.isReady(int64(id)) {
			suspectedPoison = suspectedPoison || s.hasSuspectedPoison()
			if !events && shard.Reservations == 0 && !s.hasSuspectedPoison() {
				events = view.HasMore(int64(id)) || s.mayClaimRetries()
			}
		}
	}
	return events, suspectedPoison
}

// noteRowsLeft records in which of its shards a claim leaves rows. A claim that has got nowhere
// leaves none that more relays could help with.
func (p *planner) noteRowsLeft(of *plan, hasProgress bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, scan := range of.scans {
		if !of.isRetry {
			p.shards[scan.shard].hasRowsLeft = hasProgress && scan.resumeAt != cursor.End
		}
	}
}

// shardsWithRowsLeft counts the relay's shards that have rows for a further batch, whether or not a
// batch has reserved them.
func (p *planner) shardsWithRowsLeft() (count int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, shard := range p.owner.Shards() {
		s := &p.shards[id]
		if s.hasSuspectedPoison() {
			continue
		}
		hasRows := s.hasRowsLeft || s.retriesDue
		if hasRows && shard.Usable && p.isReady(int64(id)) {
			count++
		}
	}
	return count
}

// isDrained says whether no shard needs a claim until the sequence moves.
func (p *planner) isDrained() (isDrained bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	view := p.cursor.View()
	for id, shard := range p.owner.Shards() {
		if shard.Owned && !view.IsDrained(int64(id)) {
			return false
		}
		isDrained = isDrained || shard.Usable
	}
	return isDrained && !p.needsOwnClaim()
}

// resize adapts the size of the next claims to how many of the listed rows fit into a batch's limit
// of bytes. When all of them fit, the size doubles until it no longer limits anything.
func (p *planner) resize(listed, fit, batchSize int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if fit < listed {
		p.rowsFit = max(2, fit)
		return
	}
	p.rowsFit *= 2
	if p.rowsFit >= batchSize {
		p.rowsFit = 0
	}
}

// followByteLimit raises rowsFit as much as the limit of bytes has risen, which it does at once
// when a narrow link widens. Doubling would take several small batches more. It requires mu.
func (p *planner) followByteLimit(request event.ClaimRequest) {
	if p.lastBytes > 0 && request.Bytes > p.lastBytes {
		p.rowsFit = int(min(int64(p.rowsFit)*request.Bytes/p.lastBytes, int64(request.Rows)))
	}
	p.lastBytes = request.Bytes
}

// timedOut is called after a claim of limit rows has timed out. It shrinks the next claims to an
// eighth of that.
func (p *planner) timedOut(limit int, canReadSequence bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rowsFit = max(2, limit/8)
	p.readSequenceFirst = canReadSequence && p.cursor.View().Highest() == cursor.Start
}

func (p *planner) setRetriesDue(shard int64, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shards[shard].retriesDue = due
}

func (p *planner) isFirstLookAtRetries(shard int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	isFirst := !p.shards[shard].hasLookedAtRetries
	p.shards[shard].hasLookedAtRetries = true
	return isFirst
}

// mayBlockMore notes that a claim has marked rows of a shard as blocked, and may not have reached
// the last of them. MarkBlocked continues there.
func (p *planner) mayBlockMore(shard int64, isRetry bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shards[shard].lane(isRetry).blockedAt = time.Now()
}

func (p *planner) shardsTaken(shards []int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, id := range shards {
		p.shards[id] = schedule{}
	}
	p.journal.Forget(shards)
	p.cursor.ShardsTaken(shards)
}

// withUnknownCrashes lists the owned shards for which the crash table has not been read yet. They
// get no claim until loadCrashes.
func (p *planner) withUnknownCrashes() (shards []int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, shard := range p.owner.Shards() {
		if shard.Owned && !p.shards[id].knowsCrashes() {
			shards = append(shards, int64(id))
		}
	}
	return shards
}

// loadCrashes stores a shard's poison records, unless a concurrent claim has loaded them already.
// The records of that claim may have changed since, and must not be overwritten with older ones.
func (p *planner) loadCrashes(shard int64, queued, retries poison.Record) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := &p.shards[shard]; !s.knowsCrashes() {
		s.queued.crashes, s.retries.crashes = queued, retries
	}
}
