package rows

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestDeepScanInterval(t *testing.T) {
	begin := time.Now()
	for cost, wait := range map[time.Duration]time.Duration{
		time.Millisecond: 20 * time.Millisecond, 10 * time.Millisecond: 200 * time.Millisecond, time.Minute: lookbackPace.Max,
	} {
		w := watermark{dueTime: begin, lookbackScanAt: begin, fullScanAt: begin, lookbackScanCost: cost}
		require.Equal(t, recentScan, w.next(begin.Add(wait-time.Microsecond)), cost)
		require.Equal(t, lookbackScan, w.next(begin.Add(wait)), cost)
		require.Equal(t, fullScan, w.next(begin.Add(fullScanPace.Min)), cost)
	}
	require.Equal(t, fullScan, (&watermark{}).next(begin), "nothing is known yet")
}

func TestFullScanInterval(t *testing.T) {
	begin := time.Now()
	for cost, wait := range map[time.Duration]time.Duration{
		time.Millisecond: fullScanPace.Min, 2 * time.Second: 40 * time.Second, time.Hour: fullScanPace.Max,
	} {
		w := watermark{dueTime: begin, lookbackScanAt: begin, fullScanAt: begin, fullScanCost: cost}
		require.NotEqual(t, fullScan, w.next(begin.Add(wait-time.Microsecond)), cost)
		require.Equal(t, fullScan, w.next(begin.Add(wait)), cost)
	}
}

func TestScanRangeOfOrderedClaims(t *testing.T) {
	begin := time.Now()
	next := func(w watermark, after time.Duration) scanRange {
		w.dueTime, w.fullScanAt = begin, begin
		r, mayScanKeys := w.byKey(begin.Add(after))
		require.True(t, mayScanKeys)
		return r
	}
	require.Equal(t, fullScan, next(watermark{}, 0))
	require.Equal(t, lookbackScan, next(watermark{congested: true}, time.Hour))
	require.Equal(t, fullScan, next(watermark{fullScanCost: expensiveScan - 1}, 0))
	require.Equal(t, lookbackScan, next(watermark{fullScanCost: expensiveScan}, 20*expensiveScan-1))
	require.Equal(t, fullScan, next(watermark{fullScanCost: expensiveScan}, 20*expensiveScan))
	require.Equal(t, fullScan, next(watermark{fullScanCost: time.Hour}, fullScanPace.Max))

	w := watermark{dueTime: begin, congested: true, keyScanFailedAt: begin}
	_, mayScanKeys := w.byKey(begin.Add(keyScanBackoff - 1))
	require.False(t, mayScanKeys, "one was given up")
	_, mayScanKeys = w.byKey(begin.Add(keyScanBackoff))
	require.True(t, mayScanKeys)
}

func TestReleasedRowsLowerTheWatermark(t *testing.T) {
	begin := time.Now()
	w := watermark{dueTime: begin, releasedSince: begin.Add(-time.Hour), congested: true}
	w.rewindToReleased()
	require.Equal(t, begin, w.dueTime)
	w.congested = false
	w.rewindToReleased()
	require.Equal(t, begin.Add(-time.Hour), w.dueTime)
	w.releasedSince = begin
	w.rewindToReleased()
	require.Equal(t, begin.Add(-time.Hour), w.dueTime)
	require.Zero(t, w.releasedSince)
}

func TestLowerBoundOfEachScanRange(t *testing.T) {
	w := watermark{dueTime: time.Now()}
	require.Equal(t, recentDepth, w.dueTime.Sub(w.lowerBound(recentScan)))
	require.Equal(t, minLookback, w.dueTime.Sub(w.lowerBound(lookbackScan)))
	require.Equal(t, pgtype.NegativeInfinity, orNegativeInfinity(w.lowerBound(fullScan)).InfinityModifier)
	require.Less(t, recentDepth, minLookback)
	require.Positive(t, recentDepth)
}

func TestFailedScanShrinksTheNext(t *testing.T) {
	for _, order := range []sqlstore.Order{{}, {ByKey: true}, {ByPriority: true}} {
		w, now := watermark{}, time.Now()
		look := func() (r scanRange) {
			switch {
			case order.ByKey:
				r, _ = w.byKey(now)
			case order.ByPriority:
				r = w.byPriority(now)
			default:
				r = w.next(now)
			}
			return r
		}
		giveUp := func() {
			r := look()
			_, mayScanKeys := w.byKey(now)
			w.scanFailed(&pendingClaim{now: now, started: now, mayScanKeys: order.ByKey && r == lookbackScan && mayScanKeys}, r, order.ByKey)
		}
		require.Equal(t, fullScan, look())
		giveUp()
		require.Equal(t, fallbackDepth, now.Sub(w.dueTime))
		for range 6 {
			now = now.Add(2 * lookbackPace.Max)
			require.NotEqual(t, fullScan, look())
			giveUp()
		}
		require.Less(t, now.Sub(w.dueTime), time.Second)
		now = now.Add(fullScanPace.Max)
		require.Equal(t, fullScan, look())
		dueTime := w.dueTime
		giveUp()
		require.Equal(t, dueTime, w.dueTime)
	}
}
