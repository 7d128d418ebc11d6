package outboxtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

var survivors = []testCase{
	{"relays that survive a freeze fail no event", survivedFreezes},
	{"a relay that wakes up late repairs the verdict", lateSurvivor},
	{"a survivor leaves the verdict of another relay's crash", earlySurvivor},
}

const fewAttempts = 3

// frozenRelay has lost its lease while it held a batch.
type frozenRelay struct {
	*Relay
	batch event.Batch
}

// claimAny takes suspected poison events if there are no others.
func (r *Relay) claimAny() event.Batch {
	b := r.Claim()
	if len(b.Events) > 0 || !b.PoisonWaiting {
		return b
	}
	b, err := r.store.Claim(r.t.Context(), event.ClaimRequest{Rows: r.Request.Rows, SuspectedPoison: true, MaxAttempts: fewAttempts})
	require.NoError(r.t, err)
	return b
}

// freeze starts a relay, which claims a1 and freezes for longer than its lease.
func (f fixture) freeze() frozenRelay {
	r := f.relay()
	b := r.claimAny()
	require.Equal(f.t, "a1", Names(b))
	f.expireLeases()
	return frozenRelay{r, b}
}

func (r frozenRelay) thaw() {
	require.Equal(r.t, event.RowCounts{Stale: 1}, r.Settle(r.batch, Sent))
	r.Finish(r.batch)
	if store, ok := r.store.(pipeline.RowStore); ok && r.batch.Isolated {
		store.Survived(r.t.Context(), r.batch)
	}
}

func survivedFreezes(t *testing.T, f fixture) {
	f.Insert("a1")
	for range fewAttempts + 1 {
		f.freeze().thaw()
	}
	r := f.relay()
	require.Equal(t, []string{"a1"}, r.Publish(r.claimAny()))
}

// freezeUntilFailed returns the frozen relays, and the one that has marked a1 FAILED.
func (f fixture) freezeUntilFailed() (frozen []frozenRelay, last *Relay) {
	f.Insert("a1")
	for range fewAttempts {
		frozen = append(frozen, f.freeze())
	}
	last = f.relay()
	require.Len(f.t, last.claimAny().PoisonFailed, 1)
	return frozen, last
}

func lateSurvivor(t *testing.T, f fixture) {
	frozen, last := f.freezeUntilFailed()
	f.Insert("a2")
	require.Empty(t, last.Drain())
	frozen[fewAttempts-1].thaw()
	require.Empty(t, f.Where("failed_at IS NOT NULL OR last_error IS NOT NULL"))
	last.Await("a1 a2")
}

func earlySurvivor(t *testing.T, f fixture) {
	frozen, _ := f.freezeUntilFailed()
	frozen[0].thaw()
	frozen[1].thaw()
	require.Equal(t, "a1", f.Where("failed_at IS NOT NULL"))
}

// survivals gives each case its own table: crashes are recorded outside the outbox too.
func survivals(t *testing.T, subject Subject) {
	for _, test := range survivors {
		subject.run(t, NewOutbox(t, subject.Preset), []testCase{test})
	}
}
