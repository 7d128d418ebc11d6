package pipeline

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetentionDrainsAndRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var left, rounds atomic.Int64
		left.Store(5)
		p := New(Config{Store: newFakeStore(), Purge: func(context.Context) (int, bool, error) {
			rounds.Add(1)
			if left.Load() == 0 {
				return 0, false, nil
			}
			return 1, left.Add(-1) > 0, nil
		}})
		p.database.reset()
		p.ownership.reset()
		ctx, cancel := context.WithCancel(t.Context())
		go p.runRetention(ctx)
		time.Sleep(2 * purgeEvery)
		require.Zero(t, left.Load())
		before := rounds.Load()
		left.Store(2)
		time.Sleep(2 * purgeEvery)
		require.Zero(t, left.Load())
		require.Greater(t, rounds.Load(), before)
		cancel()
		synctest.Wait()
	})
}

func TestRetentionFailureIsReportedAndRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tries atomic.Int64
		var log strings.Builder
		c := Config{Store: newFakeStore(), Purge: func(context.Context) (int, bool, error) { tries.Add(1); return 0, true, errors.New("no grant") }}
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		p := New(c)
		p.database.reset()
		p.ownership.reset()
		ctx, cancel := context.WithCancel(t.Context())
		go p.runRetention(ctx)
		time.Sleep(10 * purgeEvery)
		require.InDelta(t, 10, tries.Load(), 2, "once per interval")
		cancel()
		synctest.Wait()
		require.EqualValues(t, tries.Load(), strings.Count(log.String(), `level=WARN msg="background task failed, will retry" task="delete published rows" error="no grant"`))
	})
}
