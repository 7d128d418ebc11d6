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
		for _, wait := range []time.Duration{time.Second, 10 * time.Second, 2 * time.Minute} {
			s.Reserve([]int64{0})
			time.Sleep(wait)
			require.True(t, s.isWorking(), wait)
			s.Free(0)
			require.True(t, s.isWorking(), "the next claim has not begun yet")
		}
		time.Sleep(inactiveAfter)
		require.False(t, s.isWorking(), "the relay has no batch and does not claim")
	})
}
