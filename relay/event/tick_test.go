package event

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitsEndTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(UntilNext(2 * Tick))
		require.Equal(t, Tick, UntilNext(Tick))
		time.Sleep(Tick + time.Millisecond)
		require.Equal(t, Tick-time.Millisecond, UntilNext(Tick))
		require.Equal(t, Tick-time.Millisecond, UntilNext(2*Tick))
	})
}
