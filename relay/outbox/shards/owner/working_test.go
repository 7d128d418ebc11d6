package owner

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRelayWhoseSlowBatchesEndKeepsItsShards(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &Session{}
		s.shards[0].Usable = true
		// A worker claims its next batch before it frees the last one.
		isWorkingAfter := func(wait time.Duration) bool {
			time.Sleep(wait)
			isWorking := s.isWorking()
			s.Reserve([]int64{0})
			s.Free(0)
			return isWorking
		}
		s.Reserve([]int64{0})
		require.True(t, isWorkingAfter(time.Second))
		require.False(t, isWorkingAfter(resignAfter), "a broker that was fast may be lost")
		for _, wait := range []time.Duration{10 * time.Second, time.Second, 2 * time.Minute, 10 * time.Second} {
			require.True(t, isWorkingAfter(wait), wait)
		}

		for range slowFor / time.Second {
			isWorkingAfter(time.Second)
		}
		require.False(t, isWorkingAfter(resignAfter), "the broker has been fast again")

		s.Free(0)
		time.Sleep(resignAfter)
		require.False(t, s.isWorking(), "the relay has no batch and does not claim")
	})
}
