package ratelimit_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ratelimit"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestMain(m *testing.M) { database.Main(m) }

// newBuckets gives each bucket its own connections, as relays have.
func newBuckets(t *testing.T, relays, perSecond int) (buckets []*ratelimit.Bucket) {
	o := outboxtest.NewOutbox(t, settings.PresetQueue)
	for range relays {
		buckets = append(buckets, ratelimit.New(database.Open(t, o.Config()), outbox.Table{Schema: "public", Name: "outbox"}, perSecond))
	}
	return buckets
}

func take(t *testing.T, b *ratelimit.Bucket, wanted int) int {
	t.Helper()
	tokens, err := b.Take(t.Context(), wanted)
	require.NoError(t, err)
	return tokens
}

func TestRelaysShareTheTokens(t *testing.T) {
	t.Parallel()
	for _, perSecond := range []int{1, 10, 75, 10_000_000} {
		t.Run(strconv.Itoa(perSecond), func(t *testing.T) {
			t.Parallel()
			buckets := newBuckets(t, 3, perSecond)
			begin, tokens := time.Now(), 0
			for ; time.Since(begin) < 1500*time.Millisecond; time.Sleep(30 * time.Millisecond) {
				for _, b := range buckets {
					tokens += take(t, b, perSecond)
				}
			}
			require.LessOrEqual(t, float64(tokens), float64(perSecond)*(time.Since(begin).Seconds()+0.85)+1)
			require.GreaterOrEqual(t, tokens, perSecond*3/2)
		})
	}
}

func TestTakeLeavesUnwantedTokensToOtherRelays(t *testing.T) {
	t.Parallel()
	buckets := newBuckets(t, 2, 1000)
	require.Equal(t, buckets[0].Smallest(), take(t, buckets[0], 1))
	require.Equal(t, 100, take(t, buckets[0], 90))
	require.GreaterOrEqual(t, take(t, buckets[1], 1000), 680)
}

func TestOldSlotsAreUnlocked(t *testing.T) {
	t.Parallel()
	b := newBuckets(t, 1, 1000)[0]
	require.Equal(t, 800, take(t, b, 1000))
	time.Sleep(1100 * time.Millisecond)
	take(t, b, 1)
	var locks int
	require.NoError(t, b.DB().Pool().QueryRow(t.Context(),
		"SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()").Scan(&locks))
	require.Equal(t, 1, locks)
}

func TestBucketFollowsAClockThatWasSetBack(t *testing.T) {
	t.Parallel()
	b := newBuckets(t, 1, 1000)[0]
	b.SkipTo(time.Now().Add(time.Hour))
	require.Zero(t, take(t, b, 1))
	time.Sleep(40 * time.Millisecond)
	require.Positive(t, take(t, b, 1))
}
