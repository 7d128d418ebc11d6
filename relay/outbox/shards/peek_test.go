package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// awaitDrained waits until peeks can replace the relay's claims, and returns the position of the
// sequence at that time.
func (r relay) awaitDrained(t *testing.T) (lastDrawn int64) {
	outboxtest.Eventually(t, "the relay is drained", func() bool {
		require.NoError(t, r.store.FollowTable(t.Context()))
		b := r.Claim()
		require.Empty(t, b.Events)
		lastDrawn = *b.LastDrawn
		return r.store.IsDrained()
	})
	return lastDrawn
}

// poll claims, unless the pipeline would skip the claim after a peek at the sequence.
func (r relay) poll(t *testing.T, lastDrawn int64) event.Batch {
	hasDrawn, err := r.store.HasDrawnSince(t.Context(), lastDrawn)
	require.NoError(t, err)
	if !hasDrawn && r.store.IsDrained() {
		return event.Batch{}
	}
	return r.Claim()
}

func TestPeekReplacesNoClaimWhileAWriterIsOpen(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	lastDrawn := r.awaitDrained(t)
	hasDrawn, err := r.store.HasDrawnSince(t.Context(), lastDrawn)
	require.NoError(t, err)
	require.False(t, hasDrawn)

	late := q.Connect(t, database.Owner)
	database.Exec(t, late, "BEGIN; INSERT INTO outbox (key, payload) VALUES ('a', 'a1')")
	b := r.poll(t, lastDrawn)
	require.Equal(t, new(lastDrawn+1), b.LastDrawn)
	require.False(t, b.SawLastDrawn)
	require.Empty(t, r.Drain())
	require.False(t, r.store.IsDrained())

	database.Exec(t, late, "COMMIT")
	b = r.poll(t, lastDrawn+1)
	require.True(t, b.SawLastDrawn)
	require.Equal(t, []string{"a1"}, r.Publish(b))
}

func TestRelayIsDrainedAfterARollback(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	before := r.awaitDrained(t)
	q.Exec("BEGIN; INSERT INTO outbox (key, payload) VALUES ('a', 'a1'); ROLLBACK")
	require.Equal(t, before+1, r.awaitDrained(t))
}

// Retries and replays draw no number.
func TestPeekReplacesNoClaimOfARetry(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	q.Insert("a1")
	r.Refuse["a1"] = outboxtest.RetryLater
	require.Empty(t, r.Drain())
	lastDrawn := r.awaitDrained(t)
	q.Exec("UPDATE outbox SET next_attempt_at = now()")
	require.NoError(t, r.store.FollowTable(t.Context()))
	require.Equal(t, []string{"a1"}, r.Publish(r.poll(t, lastDrawn)))
}

// Nothing raises the watermark here, so only the numbers of the rows can show that none is missing.
func TestRelayIsDrainedOnceItHasListedEveryNumber(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	r.awaitDrained(t)
	q.Insert("a1 b1")
	require.Len(t, r.Publish(r.Claim()), 2)
	require.True(t, r.store.IsDrained())

	late := q.Connect(t, database.Owner)
	database.Exec(t, late, "BEGIN; INSERT INTO outbox (key, payload) VALUES ('c', 'c1')")
	for _, payload := range []string{"a2", "a3"} {
		q.Insert(payload)
		require.Equal(t, []string{payload}, r.Publish(r.Claim()))
		require.False(t, r.store.IsDrained(), "a lower number is still open")
	}
	database.Exec(t, late, "COMMIT")
	require.Equal(t, []string{"c1"}, r.Publish(r.Claim()))
	r.awaitDrained(t)
}
