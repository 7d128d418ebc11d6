package integration

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// looks counts how a relay looks for new rows.
type looks struct{ peeks, claims atomic.Int64 }

// startCountingLooks returns when the relay has published a first event.
func (f *fleet) startCountingLooks() *looks {
	f.t.Helper()
	l := &looks{}
	proxy := testnet.NewStatementProxy(f.t, f.server.Address(), func(tx testnet.Transaction) error {
		switch {
		case tx.Stage != testnet.BeforeAnswer:
		case slices.Contains(tx.Statements, "claim_state"):
			l.claims.Add(1)
		case slices.Equal(tx.Statements, []string{"peek"}):
			l.peeks.Add(1)
		}
		return nil
	})
	f.Settings.Database.TLS = settings.TLS{Mode: settings.TLSDisable}
	f.write("uri", proxy.URI(f.uri()))
	f.consume()
	f.start().awaitShards(shards.Count)
	f.commit()
	return l
}

// requirePeeks wants three commits before which the relay has peeked. A full run has the machine to
// itself, and also wants more peeks than claims, and than polls of 125 ms could make.
func (f *fleet) requirePeeks(l *looks) {
	f.t.Helper()
	for watched, until := 0, time.Now().Add(2*soon); watched < 3; {
		require.True(f.t, time.Now().Before(until), "the relay does not peek between its polls")
		began := time.Now()
		l.peeks.Store(0)
		l.claims.Store(0)
		f.commit()
		peeks, claims := l.peeks.Load(), l.claims.Load()
		if polls := int64(time.Since(began)/event.Tick) + 2; peeks > effort.Pick(0, max(polls, claims)) {
			watched++
		}
		f.t.Logf("%d peeks and %d claims in %s", peeks, claims, time.Since(began))
	}
	require.False(f.t, f.becomesTrue(wakeLockIsHeld, 0))
}

func TestPeeksFindCommitsWithoutTheTrigger(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.exec("DROP TRIGGER relayfleet_wake ON outbox")
	f.requirePeeks(f.startCountingLooks())
	require.Empty(t, f.requireDelivered().Duplicates)
}
