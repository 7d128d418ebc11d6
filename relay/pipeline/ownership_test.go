package pipeline

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
)

// No claim runs without ownership, so only the ownership check can notice the outage.
func TestOwnershipCheckDetectsDatabaseOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		var own fakeCheck
		config := f.config()
		config.CheckOwnership = own.check
		f.pipeline = New(config)
		stop := f.start(t)
		time.Sleep(time.Minute)
		require.True(t, f.pipeline.database.isHealthy())

		down := &fakeError{Cause{Code: report.Unreachable}}
		own.set(down)
		f.database.set(down)
		time.Sleep(time.Minute)
		healthy, err := f.pipeline.database.state()
		require.False(t, healthy)
		require.ErrorIs(t, err, down)

		own.set(nil)
		f.database.set(nil)
		time.Sleep(time.Minute)
		require.True(t, f.pipeline.database.isHealthy())
		require.True(t, f.pipeline.ownership.isHealthy())
		stop()
	})
}
