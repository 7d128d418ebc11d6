package cursor

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// This file has the positions among delayed and FAILED rows. They stay at the beginning until the
// store lists the keys of these rows, which it does only while their indexes are full of dead rows.

// delayedKeys is the latest listing. Views share its maps and slices, which never change.
type delayedKeys struct {
	// first has the position of each key that has delayed or FAILED rows. It is nil without a listing.
	first map[int64]int64
	// skipped has, for each key, the sorted numbers of the FAILED rows that its position has passed.
	skipped map[int64][]int64
	// blocked are the keys whose first row is marked as blocked, in order.
	blocked []int64
	// resets counts how often the listing was discarded. Listed uses it to ignore a listing that began
	// before that.
	resets int
}

func shardOf(key int64) int64 { return key & (settings.Shards - 1) }

// ListedKeys returns the keys that had delayed or FAILED rows at the latest listing, or nil
// without one. The caller must not change the map.
func (v *View) ListedKeys() map[int64]int64 { return v.delayed.first }

// BlockedKeys returns up to limit listed keys above after that can be unblocked: their first row is
// still marked as blocked, although the row that blocked it has gone.
func (v *View) BlockedKeys(after int64, limit int) []int64 {
	next, _ := slices.BinarySearch(v.delayed.blocked, after+1)
	return v.delayed.blocked[next:min(next+limit, len(v.delayed.blocked))]
}

// UnlistedFrom is the number below which only listed keys have delayed or FAILED rows in a shard.
func (v *View) UnlistedFrom(shard int64) int64 { return v.shards[shard].delayedFrom }

// DelayedFrom is the number below which a key has no delayed or FAILED row, except Skipped.
func (v *View) DelayedFrom(key int64) int64 {
	from := v.UnlistedFrom(shardOf(key))
	if first, isListed := v.delayed.first[key]; isListed {
		return min(from, first)
	}
	return from
}

// Skipped returns the numbers of a key's rows below DelayedFrom that were FAILED at the latest
// listing. A replay may have delayed them since. The caller must not change the slice.
func (v *View) Skipped(key int64) []int64 {
	below, _ := slices.BinarySearch(v.delayed.skipped[key], v.DelayedFrom(key))
	return v.delayed.skipped[key][:below]
}

// Hides says whether lookups by key would miss a delayed row.
func (v *View) Hides(key, number int64) bool {
	return number < v.DelayedFrom(key) && !slices.Contains(v.Skipped(key), number)
}

// NoteReplayed is called before each listing, with the number of records in the replay audit table.
// If that number has changed, it discards the previous listing, because a replay of a published row
// makes it a delayed row that can be below every position.
func (c *Cursor) NoteReplayed(records int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state.replayed != records {
		c.state.replayed = records
		c.state.forgetDelayed()
	}
}

// AuditRecords is the number that NoteReplayed was given before the listing, or nil without a
// listing. A lookup that finds another number must not use the positions.
func (v *View) AuditRecords() *int64 {
	if v.delayed.first == nil {
		return nil
	}
	return new(v.replayed)
}

// DueFrom is the time before which no retry of a shard is due. The zero time stands for the
// beginning.
func (v *View) DueFrom(shard int64) time.Time { return v.shards[shard].dueFrom }

// Head is what a listing says about one key. Number is that of the key's first delayed or FAILED
// row, not counting the skipped ones, or End if there is no such row.
type Head struct {
	KeyHash, Number int64
	// Skipped has at least the key's FAILED rows below Number, in any order.
	Skipped []int64
	// Due is when the key's next retry is due, or nil without one. It is the zero time for a retry
	// whose time is before 1970.
	Due *time.Time
	// IsBlocked is set if the row is marked as blocked, although no row before it is delayed or
	// FAILED.
	IsBlocked bool
}

// Listed stores the result of a listing that was planned from before. The listing has read the keys
// that were listed then. With isComplete it has also found all other keys that have delayed or
// FAILED rows from UnlistedFrom on.
func (c *Cursor) Listed(before *View, heads []Head, isComplete bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state.delayed.resets != before.delayed.resets {
		return
	}
	first, skipped := make(map[int64]int64, len(heads)), map[int64][]int64{}
	var blocked []int64
	for _, head := range heads {
		first[head.KeyHash] = head.Number
		if len(head.Skipped) > 0 {
			skipped[head.KeyHash] = slices.Compact(slices.Sorted(slices.Values(head.Skipped)))
		}
		if head.IsBlocked {
			// The key's position must not rise yet. The user may have queued the blocking row again, and
			// RescanForKey has to rewind far enough to find it.
			first[head.KeyHash] = min(head.Number, before.DelayedFrom(head.KeyHash))
			blocked = append(blocked, head.KeyHash)
		}
		// A retry can be due before the shard's dueFrom if a slow transaction has replayed it, or the
		// user has repaired it by hand.
		if s := &c.state.shards[shardOf(head.KeyHash)]; head.Due != nil && head.Due.Before(s.dueFrom) {
			s.dueFrom = *head.Due
		}
	}
	slices.Sort(blocked)
	c.state.delayed.first, c.state.delayed.skipped, c.state.delayed.blocked = first, skipped, blocked
	for i := range c.state.shards {
		// A row that becomes delayed after the listing's snapshot was still queued in that snapshot, so
		// it is not below the position that its shard had then.
		if s, then := &c.state.shards[i], &before.shards[i]; isComplete && s.rewinds == then.rewinds {
			s.delayedFrom = then.position
		}
	}
}

// SetDueFrom stores where the next scan for a shard's retries starts, after a scan that was planned
// from before. It does nothing if that position was changed or reset meanwhile.
func (c *Cursor) SetDueFrom(before *View, shard int64, from time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := &c.state.shards[shard]; c.state.delayed.resets == before.delayed.resets && s.dueFrom.Equal(before.DueFrom(shard)) {
		s.dueFrom = from
	}
}

// RescanRetries makes the next scan for a shard's due retries start at the beginning.
func (c *Cursor) RescanRetries(shard int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.shards[shard].dueFrom = time.Time{}
}

// RescanForKey makes the next scan of a key's shard start where the key's delayed and FAILED rows
// did, because the user may have queued one of them again.
func (c *Cursor) RescanForKey(key int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.shards[shardOf(key)].rewind(c.state.DelayedFrom(key))
}

// ShardsTaken returns UnlistedFrom to the beginning, because the previous owner may have delayed a
// low row that this relay has never seen.
func (c *Cursor) ShardsTaken(shards []int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, shard := range shards {
		s := &c.state.shards[shard]
		s.delayedFrom = Start
		s.rewinds++
	}
}

// ForgetDelayed returns all positions among delayed and FAILED rows to the beginning.
func (c *Cursor) ForgetDelayed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.forgetDelayed()
}

func (v *View) forgetDelayed() {
	v.delayed = delayedKeys{resets: v.delayed.resets + 1}
	for i := range v.shards {
		v.shards[i].delayedFrom, v.shards[i].dueFrom = Start, time.Time{}
	}
}
