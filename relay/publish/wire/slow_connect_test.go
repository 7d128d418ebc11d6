package wire

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/address"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

func TestStepGetsMoreTimeOnlyWhileItIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		d := newDialer(3*s, nil, nil)
		d.history = address.HistoryOf([]string{t.Name()}, nil)
		d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
		for i, try := range []struct {
			needs, takes time.Duration
			works        bool
		}{
			{time.Hour, 3 * s, false},
			{time.Hour, 3 * s, false},
			{9 * s, 3 * s, false},
			{9 * s, 9 * s, true},
			{time.Hour, 10 * s, false},
			{s, s, true},
			{time.Hour, 3 * s, false},
		} {
			d.lookUp = func(ctx context.Context, _ string) ([]string, error) {
				return []string{"127.0.0.1"}, job.SleepExactly(ctx, try.needs)
			}
			began := time.Now()
			_, err := d.resolve("tcp", "broker:9092")
			require.Equal(t, try.works, err == nil, "try %d: %v", i, err)
			require.Equal(t, try.takes, time.Since(began), "try %d", i)
			time.Sleep(time.Minute) // The repeat in the background ends.
		}
	})
}
