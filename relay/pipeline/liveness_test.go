package pipeline

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestLiveDuringOutageAndIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		stop := f.start(t)
		time.Sleep(time.Hour)
		require.True(t, f.pipeline.Live())
		f.broker.set(errors.New("away"))
		f.database.set(errors.New("away"))
		f.pipeline.database.trip(errors.New("away"))
		f.pipeline.broker.trip(errors.New("away"))
		time.Sleep(time.Hour)
		require.True(t, f.pipeline.Live())
		stop()
	})
}

func TestLiveDuringLongSend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.took = time.Hour
		c := f.config()
		c.MaxClaimDuration = 2 * time.Minute
		f.pipeline = New(c)
		stop := f.start(t)
		for range 300 {
			time.Sleep(time.Second)
			require.True(t, f.pipeline.Live())
		}
		stop()
	})
}

func TestNotLiveWhenStuck(t *testing.T) {
	for name, tc := range map[string]struct {
		hang  func(f *fixture, release chan struct{})
		bound time.Duration
	}{
		"a claim hangs": {func(f *fixture, release chan struct{}) { f.store.hang = release }, claimTimeout + stuckAfter},
		"a worker hangs": {func(f *fixture, release chan struct{}) {
			f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
				<-release
				return allOfKind(batch, event.Unsent), nil
			}
		}, 30*time.Second + stuckAfter},
		"a settler hangs": {func(f *fixture, release chan struct{}) {
			c := f.config()
			on(&c, func(Settled) { <-release })
			f.pipeline = New(c)
		}, 30*time.Second + minSettleTime + SettleGrace + stuckAfter},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(10)
				release := make(chan struct{})
				tc.hang(f, release)
				stop := f.start(t)
				time.Sleep(tc.bound - time.Second)
				require.True(t, f.pipeline.Live())
				time.Sleep(2 * time.Second)
				require.False(t, f.pipeline.Live())
				close(release)
				time.Sleep(time.Second)
				require.True(t, f.pipeline.Live(), "it moves again")
				stop()
			})
		})
	}
}
