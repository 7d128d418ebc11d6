package relay

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBrokerCheckGetsExtraTimeOnlyIfConnectingIsSlow(t *testing.T) {
	for _, extra := range []time.Duration{0, 40 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, cancel := withBrokerTimeout(t.Context(), func() time.Duration {
				if time.Since(began) < 11*time.Second { // A slow handshake has not ended yet.
					return 0
				}
				return extra
			})
			defer cancel()
			deadline, _ := ctx.Deadline()
			require.False(t, deadline.Before(began.Add(15*time.Second+extra)), "a probe would give up before the check does")
			<-ctx.Done()
			require.Equal(t, 15*time.Second+extra, time.Since(began))
			require.ErrorIs(t, context.Cause(ctx), context.DeadlineExceeded)
		})
	}
}
