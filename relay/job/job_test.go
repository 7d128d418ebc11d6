package job

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStopEndsEveryJobAndWaitsForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ended atomic.Int64
		slow := func(ctx context.Context) {
			<-ctx.Done()
			time.Sleep(time.Second)
			ended.Add(1)
		}
		stop := Start(t.Context(), slow, slow)
		time.Sleep(time.Hour)
		require.Zero(t, ended.Load())
		stop()
		require.EqualValues(t, 2, ended.Load())
	})
}
