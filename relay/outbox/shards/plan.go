package shards

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// claim is one batch, from the reservation of its shards until Finish.
type claim struct {
	session *session
	request event.ClaimRequest
	scans   []*scan
	limit   int
	// isRetry: the rows are delayed ones of one shard.
	isRetry bool
	// leavesShardsUnscanned: the claim leaves out shards that no batch has reserved.
	leavesShardsUnscanned bool
	// needsCrashMarker: the claim is entered in the crash table before its content is read.
	needsCrashMarker bool
	// These are copies from before the claim's snapshot.
	watermark      watermark
	pendingRemoval []int64
	sequenceEpoch  int

	// stmts listed the rows. They are replaced when the table changes or is rewritten.
	stmts *sqlstore.Statements
	state claimState
	// rows and events belong together by index.
	rows   []row
	events []event.Event
	// payloads holds those of events. The spare slices are those of the previous batch; see reuseMemoryOf.
	payloads    sqlstore.PayloadBuffer
	spareRows   []row
	spareEvents []event.Event
	// blocked counts the rows that the claim has taken out of the queue.
	blocked int
	// settledBeforeFallback counts the rows that settle_sent.sql removed although it missed others.
	settledBeforeFallback int
}

// scan is the part of a claim that reads one shard.
type scan struct {
	shard   *shard
	crashes *crashRecord
	rewinds int
	// The scan covers the numbers from first to last. After the claim, last is where the next scan resumes:
	// keepForNextScan lowers it to the first row that stays in the shard.
	first, last int64
}

// plan reserves the shards of the next claim. It may also take those of previous, which is about to be settled.
// The caller holds mu.
func (s *session) plan(request event.ClaimRequest, previous *claim) *claim {
	s.claimedAt = time.Now()
	c := &claim{session: s, request: request, watermark: s.watermark, pendingRemoval: s.pendingRemovalNumbers(), sequenceEpoch: s.sequenceEpoch}
	c.watermark.longWriters = maps.Clone(s.watermark.longWriters)
	c.limit = min(request.Rows, cmp.Or(s.rowsFit, request.Rows))
	if s.readSequenceFirst {
		s.readSequenceFirst = false
		return c
	}
	free := s.shardsWhere(func(shard *shard) bool {
		isFree := shard.users == 0 || previous != nil && previous.scanOf(shard.id) != nil
		shard.skipped = !isFree
		return isFree && shard.isUsable()
	})
	queued, retries := chooseQueued(free, request.SuspectedPoison), chooseRetries(free, request.SuspectedPoison)
	c.isRetry = retries != nil && previous == nil && (!s.tookRetries || len(queued) == 0)
	c.leavesShardsUnscanned = c.isRetry || len(queued) > 0 && queued[len(queued)-1].hasMore
	if s.tookRetries = c.isRetry; c.isRetry {
		c.reserve(retries, &retries.retryCrashes)
		return c
	}
	for _, shard := range queued {
		c.reserve(shard, &shard.queuedRowCrashes)
	}
	return c
}

// chooseQueued stops at the first shard that fills a batch, and leaves the others to other workers.
func chooseQueued(free []*shard, suspected bool) []*shard {
	chosen := slices.DeleteFunc(slices.Clone(free), func(s *shard) bool { return s.queuedRowCrashes.isSuspected() != suspected })
	slices.SortStableFunc(chosen, func(a, b *shard) int { return cmp.Compare(a.turn, b.turn) })
	if suspected { // Healthy shards of a crashed batch must not wait until the poison event has failed.
		slices.SortStableFunc(chosen, func(a, b *shard) int {
			return cmp.Or(cmp.Compare(a.queuedRowCrashes.count, b.queuedRowCrashes.count), a.queuedRowCrashes.triedAt.Compare(b.queuedRowCrashes.triedAt))
		})
	}
	if last := slices.IndexFunc(chosen, func(s *shard) bool { return s.hasMore || suspected }); last >= 0 {
		return chosen[:last+1]
	}
	return chosen
}

func chooseRetries(free []*shard, suspected bool) (chosen *shard) {
	for _, s := range free {
		if s.retriesDue && s.retryCrashes.isSuspected() == suspected && (chosen == nil || s.retryCrashes.triedAt.Before(chosen.retryCrashes.triedAt)) {
			chosen = s
		}
	}
	return chosen
}

func (c *claim) reserve(s *shard, crashes *crashRecord) {
	s.users++
	crashes.triedAt = c.session.claimedAt
	c.scans = append(c.scans, &scan{shard: s, crashes: crashes, rewinds: s.rewinds, first: s.scanFrom, last: s.scanEnd(c.watermark.highest)})
	c.needsCrashMarker = c.needsCrashMarker || c.isRetry || crashes.isOnProbation()
	c.limit = min(c.limit, crashes.limit(c.request))
}

// scanOf takes the hash of a key. The id of a shard is such a hash too.
func (c *claim) scanOf(keyHash int64) *scan {
	for _, s := range c.scans {
		if s.shard.id == shardOf(keyHash) {
			return s
		}
	}
	return nil
}

// keepForNextScan notes that a row stays in its shard.
func (c *claim) keepForNextScan(r *row) {
	scan := c.scanOf(r.keyHash)
	scan.last = min(scan.last, r.number)
}

func (s *scan) reachedEnd() bool { return s.last == math.MaxInt64 }

// advance moves shards past the rows that scans have dealt with. The caller holds mu.
func (c *claim) advance(scans []*scan) {
	for _, scan := range scans {
		shard := scan.shard
		switch {
		case c.isRetry:
			shard.retriesDue = len(c.rows)+c.blocked > 0
		case shard.rewinds == scan.rewinds:
			shard.scanFrom = max(shard.scanFrom, min(scan.last, c.watermark.value))
			shard.recordScanEnd(scan.last, c.session.watermark.highest)
			if scan.reachedEnd() || len(c.rows) > 0 {
				shard.timeouts = 0
			}
		}
	}
}

// free ends the reservation of some scans, and reports whether their shards are worth another claim.
func (c *claim) free(scans []*scan) (again bool) {
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	for _, scan := range scans {
		scan.shard.users--
		again = again || scan.shard.users == 0 && (scan.shard.hasMore || scan.shard.retriesDue || scan.shard.skipped)
	}
	c.scans = slices.DeleteFunc(slices.Clone(c.scans), func(s *scan) bool { return slices.Contains(scans, s) })
	return again
}
