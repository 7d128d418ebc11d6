package shards

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// longWriterAfter is how long a transaction may delay the watermark.
const longWriterAfter = time.Second

// watermark tells how far scan positions may rise. A transaction can commit a low number late, and a claim that started
// above that number would publish later events of its key first.
type watermark struct {
	// value is the low watermark: all rows up to it are committed or never will be, except those of longWriters.
	value int64
	// highest is the last number that the sequence has allocated. candidate is an earlier highest, which becomes value
	// when the transactions in awaited have ended.
	highest, candidate int64
	awaited            []writer
	awaitedSince       time.Time
	// longWriters are open transactions that value has passed, each with a number below its rows. Waiting for them would
	// make every claim step over all rows deleted since. Each claim checks instead that they are still open.
	longWriters map[uint32]int64
	// sequenceChecked: no unpublished row was above the sequence's position.
	sequenceChecked bool
	// resets tells this watermark from those that were discarded.
	resets int
}

func newWatermark(resets int) watermark {
	return watermark{value: math.MinInt64, highest: math.MinInt64, longWriters: map[uint32]int64{}, resets: resets}
}

// writer is a row of writers.sql.
type writer struct {
	Name     string
	Prepared bool
	XID      uint32
}

func (c *connection) advanceWatermark(ctx context.Context) error {
	s := c.session
	s.mu.Lock()
	before := s.watermark
	s.mu.Unlock()
	if before.highest <= before.value {
		return nil
	}
	open, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[writer], "writers", nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && s.watermark.resets == before.resets {
		s.watermark.advance(before.highest, open)
	}
	return err
}

// advance takes the transactions that were open at some time after highest had been allocated.
func (w *watermark) advance(highest int64, open []writer) {
	if len(w.awaited) > 0 {
		w.await(stillOpen(w.awaited, open))
	}
	if len(w.awaited) == 0 {
		w.candidate, w.awaitedSince = highest, time.Now()
		w.await(open)
	}
}

func (w *watermark) await(open []writer) {
	w.awaited = nil
	for _, tx := range open {
		switch _, isLong := w.longWriters[tx.XID]; {
		case isLong:
		case tx.XID != 0 && time.Since(w.awaitedSince) >= longWriterAfter:
			w.longWriters[tx.XID] = w.value
		default:
			w.awaited = append(w.awaited, tx)
		}
	}
	if len(w.awaited) == 0 {
		w.value = w.candidate
	}
}

// stillOpen allows for a transaction that has got another name by being prepared.
func stillOpen(awaited, open []writer) []writer {
	return slices.DeleteFunc(slices.Clone(open), func(now writer) bool {
		return !slices.ContainsFunc(awaited, func(then writer) bool { return now.Name == then.Name || now.Prepared && !then.Prepared })
	})
}

// errRescan discards a claim that may have started above some rows.
var errRescan = errors.New("rows may have appeared below the scan position")

// checkPositions runs between listing rows and using them.
func (c *connection) checkPositions(ctx context.Context, claim *claim) error {
	if claim.rewindForEndedWriters() {
		return errRescan
	}
	highest := int64(math.MinInt64)
	for i := range claim.rows {
		highest = max(highest, claim.rows[i].number)
	}
	if position := claim.state.SequencePosition; position != nil {
		if err := c.checkSequence(ctx, claim, highest > *position); err != nil {
			c.session.forgetPositions()
			return err
		}
		highest = *position
	}
	s := c.session
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hasDelayed = claim.state.HasDelayed
	if s.watermark.resets != claim.watermark.resets {
		return errRescan
	}
	s.watermark.highest, s.watermark.sequenceChecked = max(s.watermark.highest, highest), true
	return nil
}

func (c *claim) rewindForEndedWriters() (rewound bool) {
	s := c.session
	s.mu.Lock()
	defer s.mu.Unlock()
	for xid, below := range c.watermark.longWriters {
		if !slices.Contains(c.state.OpenWriters, xid) {
			rewound = true
			delete(s.watermark.longWriters, xid)
			for i := range s.shards {
				s.shards[i].rewind(below)
			}
		}
	}
	return rewound
}
