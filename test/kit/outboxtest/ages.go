package outboxtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// betweenSamples stands for the five seconds of a relay.
const betweenSamples = 30 * time.Millisecond

const localTime = "now() + interval '2 hours'"

// insertUndated inserts events whose times say nothing about their wait. With claims by shard the
// due time stays NULL.
func (f fixture) insertUndated(names, createdAt string) {
	f.Insert(names)
	f.Exec(fmt.Sprintf(`UPDATE outbox SET created_at = %s, next_attempt_at = CASE WHEN next_attempt_at IS NOT NULL THEN '-infinity'::timestamptz END
		WHERE encode(payload, 'escape') = ANY (string_to_array('%s', ' '))`, createdAt, names))
}

func agesOfSeenRows(t *testing.T, f fixture) {
	f.Exec("ALTER TABLE outbox ALTER created_at DROP NOT NULL")
	defer f.Exec("DELETE FROM outbox; ALTER TABLE outbox ALTER created_at SET NOT NULL")
	r := f.relay()
	for _, createdAt := range []string{localTime, "now() + interval '1 year'", "'infinity'", "'-infinity'", "NULL"} {
		f.insertUndated("a1", createdAt)
		r.Backlog()
		time.Sleep(betweenSamples)
		inserted := time.Now()
		f.insertUndated("a2", createdAt)
		r.Backlog()
		seen := time.Now()
		time.Sleep(betweenSamples)

		// The head changes, and a young row with the right time follows.
		f.Exec("DELETE FROM outbox WHERE payload = 'a1'")
		f.Insert("a3 b1")
		waited := time.Since(seen)
		backlog := r.Backlog()
		for _, age := range []time.Duration{backlog.OldestEligible, backlog.OldestUnsent} {
			require.GreaterOrEqual(t, age, waited, createdAt)
			require.LessOrEqual(t, age, time.Since(inserted), createdAt)
		}
		f.Exec("DELETE FROM outbox")
	}
}

func noAgeWhileKeepingUp(t *testing.T, f fixture) {
	r := f.relay()
	late := f.Begin(InsertSQL("c1") + "; UPDATE outbox SET created_at = " + localTime +
		", next_attempt_at = CASE WHEN next_attempt_at IS NOT NULL THEN '-infinity'::timestamptz END")
	for n := range 3 {
		if n == 2 { // A row with a lower number has not waited before its commit.
			_, err := late.Exec(t.Context(), "COMMIT")
			require.NoError(t, err)
		}
		f.insertUndated("a1 b1", localTime)
		backlog := r.Backlog()
		require.Positive(t, backlog.Eligible)
		require.Zero(t, backlog.OldestEligible+backlog.OldestUnsent)
		r.Drain()
	}
	backlog := r.Backlog()
	require.Zero(t, backlog.OldestEligible+backlog.OldestUnsent)
}

func agesOfDelayedRows(t *testing.T, f fixture) {
	r := f.relay()
	f.insertUndated("a1 a2", localTime)
	r.Backlog()
	seen := time.Now()
	r.Refuse["a1"] = RetryLater
	require.Empty(t, r.Drain())
	waited := time.Since(seen)
	backlog := r.Backlog()
	require.Equal(t, 1, backlog.Blocked)
	require.Zero(t, backlog.OldestEligible)
	require.GreaterOrEqual(t, backlog.OldestUnsent, waited)

	due := time.Now()
	f.Exec("DELETE FROM outbox WHERE payload = 'a2'; UPDATE outbox SET next_attempt_at = now()")
	backlog = r.Backlog()
	require.LessOrEqual(t, backlog.OldestEligible, time.Since(due), "the wait counts from the due time")
	require.GreaterOrEqual(t, backlog.OldestUnsent, due.Sub(seen))
}
