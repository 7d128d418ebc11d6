package shards

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// This file is the part of the survey that keeps the positions among delayed and FAILED rows.

const (
	// A listing is the survey's list of the keys that have delayed or FAILED rows, with a scan
	// position for each. It may always hold minListedKeys keys. It grows beyond that only as far as it
	// saves work: one more key or skipped row costs about as much as stepping over deadRowsPerKey dead
	// rows. If the keys do not all fit, there is no listing, and scans of delayed and FAILED rows
	// start at the beginning. They then step over fewer than deadRowsPerKey dead rows per key.
	minListedKeys, deadRowsPerKey = 10_000, 10
	// completeListingEvery is how often a complete listing runs without any update. It finds the rows
	// that were inserted as delayed or FAILED.
	completeListingEvery = 5 * time.Minute
)

// completeListingPace spaces the complete listings, which run after the table has been updated and
// also find the keys that were not listed before. Each reads two whole indexes, though it fetches
// no row below its position.
var completeListingPace = job.Pace{Factor: 100, Max: 15 * time.Second}

// followDelayedRows lists the keys of delayed and FAILED rows while their indexes hold many dead
// rows. Otherwise it discards the listing, and scans start at the beginning.
func (s *Store) followDelayedRows(ctx context.Context, session *session, state surveyState) error {
	s.deadDelayedRows.followVacuum(state.DeadRows)
	if !s.deadDelayedRows.exist() {
		session.cursor.ForgetDelayed()
		return nil
	}
	session.cursor.NoteReplayed(state.Replayed)
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		if err := c.listDelayedKeys(ctx, state); err != nil {
			return err
		}
		_, err := c.findDueShards(ctx, c.begin())
		return err
	})
}

func (c *connection) listDelayedKeys(ctx context.Context, state surveyState) error {
	last, before := &c.survey.complete, c.cursor.View()
	from, listed := unlistedFrom(before, owner.All()), before.ListedKeys()
	hasChanged := state.Updates != last.state.Updates || from < last.unlistedFrom
	isOutdated := listed == nil || hasChanged || time.Since(last.at) > completeListingEvery
	isRefreshDue := isOutdated && c.survey.nextComplete.hasExpired()
	needsFirstListing := listed == nil && !c.retries.hasTooManyKeys.Load()
	isComplete := isRefreshDue || needsFirstListing
	if !isComplete && len(listed) == 0 {
		return nil
	}
	args, worthListing := listedArgs(before, owner.All()), c.store.deadDelayedRows.worthListing()
	maxKeys, room := max(c.store.minListedKeys, worthListing), worthListing
	for key := range listed {
		room = max(0, room-len(before.Skipped(key)))
	}
	if c.store.config.Order.Halt {
		room = 0
	}
	// The listing starts lookback numbers below the position, because another relay may have delayed
	// or failed a recent low row before this relay has seen it queued.
	args["is_complete"], args["unlisted_from"], args["limit"], args["room"] = isComplete, lookBack(from), maxKeys+1, room
	begun := time.Now()
	heads, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[cursor.Head], "delayed_heads", args)
	if isComplete {
		c.survey.nextComplete.reset(completeListingPace.After(time.Since(begun)))
	}
	if err != nil {
		return err
	}
	if len(heads) > 0 {
		c.retries.hasDelayed.Store(true)
	}
	c.retries.hasTooManyKeys.Store(len(heads) > maxKeys)
	if len(heads) > maxKeys {
		// Without a listing, only a scan from the beginning finds a retry with an old due time.
		c.cursor.ForgetDelayed()
		return nil
	}
	c.cursor.Listed(before, heads, isComplete)
	if isComplete {
		last.state, last.at, last.unlistedFrom = state, begun, unlistedFrom(c.cursor.View(), owner.All())
	}
	return nil
}

// scanFurtherKeys looks for dead rows in the part of the indexes that a backlog sample has not
// reached, because it stopped at its cap. Each call scans the next keys. If it meets dead rows that
// were not known, the next call scans the same keys again, because only a second scan shows whether
// they remain a cost.
func (s *Store) scanFurtherKeys(ctx context.Context, session *session) (metDeadRows bool, err error) {
	after := int64(math.MinInt64)
	if last := session.survey.lastScannedKey.Load(); last != nil {
		after = *last
	}
	var scanned struct {
		deadWork
		LastKey *int64
	}
	err = s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		tx := c.begin()
		queueOne(tx, &scanned, "delayed_dead", pgx.NamedArgs{"after": after})
		return tx.commit(ctx)
	})
	metDeadRows = s.deadDelayedRows.noteScan(scanned.deadWork)
	if !metDeadRows {
		session.survey.lastScannedKey.Store(scanned.LastKey)
	}
	return metDeadRows, ignoreOverload(err)
}

// deadRows remembers that a scan from the beginning of an index has met many dead rows. Scans then
// start at stored positions. A position can hide a row that a user has edited by hand until
// FindLowRows reaches it, so scans start at the beginning again once vacuum has removed half of the
// table's dead rows.
type deadRows struct {
	mu    sync.Mutex
	found bool
	most  int64
	// steppedOver is the most dead rows that one sample has met.
	steppedOver int64
}

// maxDeadWork is how many index pages and entries a scan may spend on dead rows before they count
// as many.
const maxDeadWork = 40

func (d *deadRows) exist() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.found
}

func (d *deadRows) noteFound() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.found = true
}

// deadWork is what a scan has spent on dead rows. Work counts index pages and entries, and Entries
// only the entries; see "wasted" in shared_background.sql.
type deadWork struct{ Work, Entries int64 }

// noteScan reports whether the scan has met dead rows that were not known.
func (d *deadRows) noteScan(dead deadWork) (isNew bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.steppedOver = max(d.steppedOver, dead.Entries)
	return dead.Work > maxDeadWork && !d.found
}

// worthListing is how many keys or skipped rows a listing may have and still cost less than
// stepping over the dead rows.
func (d *deadRows) worthListing() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return int(d.steppedOver / deadRowsPerKey)
}

func (d *deadRows) followVacuum(inTable int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.most = max(d.most, inTable)
	if inTable < d.most/2 {
		d.found, d.most, d.steppedOver = false, inTable, 0
	}
}
