package rows

import (
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

// reach is how far below the oldest row of the last claim a claim looks.
type reach int

const (
	// near passes over what an ordinary writer's row is never behind.
	near reach = iota
	// far also sees the rows of writers that took their time, or whose clock is
	// behind, and what others had locked; lookback says how far.
	far
	// everywhere has no lower end.
	everywhere
)

const (
	nearSlack = 100 * time.Millisecond
	farSlack  = 5 * time.Second
	// farShare bounds the time that far looks take, and that sweeps take, to a part of
	// all: while a snapshot is held they step over what was left behind since.
	farShare = 20
	// farEvery is the longest wait for a far look, sweepEvery for a sweep that is
	// cheap, rarely for any other.
	farEvery   = 500 * time.Millisecond
	sweepEvery = 15 * time.Second
	rarely     = 5 * time.Minute
	// walkEvery is the wait after a walk by keys that was given up.
	walkEvery = 2 * time.Minute
	// dear is what a claim in an order must not take again and again.
	dear = time.Second
	// backlogAge is how old what is due may be to be seen where no look everywhere has ever
	// been finished. Each narrower look that is not finished either has the next one go
	// back by narrower times less.
	backlogAge = time.Hour
	narrower   = 8
)

// watermark is below what a claim need not look. While somebody holds a snapshot,
// dead entries pile up at the old end of the queue index, at each due time and at
// each end of a lease that there has been; a claim reads all of them from where
// it begins.
type watermark struct {
	// mark is where the next look begins, less some slack; zero: look everywhere. returned
	// is the oldest due time that rows have been given back with since the last look.
	mark, returned time.Time
	// farAt is when a claim last looked far, and farCost what that took; sweptAt is when
	// one looked everywhere, and sweepCost the same; walkedAt is when one that could walk by
	// keys was given up, if it did not look everywhere. All by the local clock.
	farAt, sweptAt, walkedAt time.Time
	farCost, sweepCost       time.Duration
	// crowded: the last claim looked everywhere, by key, and what waits for its key has
	// hidden the rest.
	crowded bool
	// failing: the last claim was given up. vain: the last look everywhere was. narrowed: so
	// was a narrower one, and none has been finished since.
	failing, vain, narrowed bool
	lookback                lookback
}

// next is how far a claim that starts now looks.
func (w *watermark) next(started time.Time) reach {
	switch {
	case w.mark.IsZero() || started.Sub(w.sweptAt) >= max(sweepEvery, min(farShare*w.sweepCost, rarely)):
		return everywhere
	case !w.failing && started.Sub(w.farAt) >= min(farShare*w.farCost, farEvery):
		return far
	}
	return near
}

// isDear: the next look everywhere must wait.
func (w *watermark) isDear(started time.Time) bool {
	return w.sweepCost >= dear && started.Sub(w.sweptAt) < min(farShare*w.sweepCost, rarely)
}

// byPriority is next for a claim by priority. What is urgent has no old end, so that the
// claim looks everywhere. Where that cannot be finished, age decides for a while.
func (w *watermark) byPriority(started time.Time) reach {
	if w.vain && w.isDear(started) {
		return w.next(started)
	}
	return everywhere
}

// byKey is next for a claim by key, and says whether it may walk by keys. A row can be due
// long before it is its key's turn, so that there is no old end either. But where such rows
// hide the others every second claim looks only at what has become due lately, and all but
// a few do while a look everywhere is dear.
func (w *watermark) byKey(started time.Time) (r reach, walks bool) {
	if w.mark.IsZero() || !w.crowded && !w.isDear(started) {
		return everywhere, true
	}
	return far, started.Sub(w.walkedAt) >= walkEvery
}

// begin takes in what has been given back, but not in place of a look at what is new.
func (w *watermark) begin() {
	if w.crowded {
		return
	}
	if !w.returned.IsZero() && w.returned.Before(w.mark) {
		w.mark = w.returned
	}
	w.returned = time.Time{}
}

// low is where a look begins; zero: at the oldest row.
func (w *watermark) low(r reach) time.Time {
	switch r {
	case near:
		return w.mark.Add(-nearSlack)
	case far:
		return w.lookback.below(w.mark)
	case everywhere:
	}
	return time.Time{}
}

// since is t; the zero time is before all others.
func since(t time.Time) pgtype.Timestamptz {
	if t.IsZero() {
		return pgtype.Timestamptz{InfinityModifier: pgtype.NegativeInfinity, Valid: true}
	}
	return pgtype.Timestamptz{Time: t, Valid: true}
}

// advance moves the watermark to where a claim has ended, or to the database's time
// when nothing was due.
func (w *watermark) advance(t *taking, r reach) {
	w.mark = t.now
	if len(t.taken) > 0 {
		w.mark = t.mark
	}
	w.crowded = t.crowded && r == everywhere
	w.failing, w.vain = false, w.vain && r != everywhere
	w.spent(t, r)
	if w.narrowed { // It may have been the server's bad moment, and hide a backlog.
		w.narrowed, w.sweptAt = false, time.Time{}
	}
}

func (w *watermark) spent(t *taking, r reach) {
	switch r {
	case near:
	case far:
		w.farAt, w.farCost = t.started, time.Since(t.started)
	case everywhere:
		w.farAt = t.started
		w.sweptAt, w.sweepCost = t.started, time.Since(t.started)
	}
}

// gaveUp notes that the server has ended a look because it took too long, or met a row
// that it cannot change. Once a snapshot has been held for hours all looks everywhere end
// so. What is younger must not wait for them.
func (w *watermark) gaveUp(t *taking, r reach, byKey bool) {
	w.spent(t, r)
	w.failing, w.crowded = true, false
	if r != everywhere || w.lookback.depth >= unlimited {
		w.lookback.failed(t.started, time.Since(t.started))
	}
	switch {
	case r == everywhere:
		w.vain, w.sweepCost = true, max(w.sweepCost, dear)
		if w.mark.IsZero() {
			w.mark = t.now.Add(-backlogAge)
		}
	case t.walks:
		w.walkedAt = t.started
	case r == far && !byKey: // The next one looks near.
	default:
		w.narrowed = true
		w.mark = t.now.Add(-max(0, t.now.Sub(w.mark)) / narrower)
	}
}

// lookSince makes the next claim see rows that have been given back with the due times
// that they had; oldest is the first of them, zero if nobody knows it.
func (s *Store) lookSince(oldest time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch w := &s.mu.watermark; {
	case oldest.IsZero():
		w.sweptAt = time.Time{}
	case w.returned.IsZero() || oldest.Before(w.returned):
		w.returned = oldest
	}
}
