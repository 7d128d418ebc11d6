package pipeline

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestEveryRowIsPublishedAndSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(25)
		stop := f.start(t)
		time.Sleep(5 * time.Second)
		stop()
		sent, released, _, _ := f.store.snapshot()
		require.Len(t, sent, 25)
		require.Empty(t, released)
		require.True(t, f.pipeline.Ready())
	})
}

func TestOutageReleasesUnsentEventsAndStopsClaiming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			f.broker.set(errors.New("connection refused"))
			outcomes := allOfKind(batch, event.Unsent)
			outcomes[0].Kind = event.Unknown
			return outcomes, errors.New("connection refused")
		}
		stop := f.start(t)
		time.Sleep(time.Minute)
		sent, released, unknown, claims := f.store.snapshot()
		require.Empty(t, sent)
		require.ElementsMatch(t, []string{"1", "2", "3", "4"}, released)
		require.Equal(t, []string{"0"}, unknown, "kept by its lease, its attempt given back")
		require.LessOrEqual(t, claims, 3, "no claim while the broker is out")

		f.publisher.mu.Lock()
		f.publisher.answer = nil
		f.publisher.mu.Unlock()
		f.broker.set(nil)
		time.Sleep(10 * time.Second)
		sent, _, _, _ = f.store.snapshot()
		require.ElementsMatch(t, []string{"1", "2", "3", "4"}, sent)
		stop()
	})
}

func TestTheWrongNumberOfOutcomesSettlesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.publisher.answer = func(event.Batch) ([]event.Outcome, error) {
			f.broker.set(errors.New("stay tripped"))
			return []event.Outcome{{Kind: event.Published}}, nil
		}
		stop := f.start(t)
		time.Sleep(5 * time.Second)
		stop()
		sent, _, unknown, _ := f.store.snapshot()
		require.Empty(t, sent)
		require.Len(t, unknown, 3)
	})
}
