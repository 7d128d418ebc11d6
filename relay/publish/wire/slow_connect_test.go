package wire

import (
	"context"
	"errors"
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
			{9 * s, 3 * s, false},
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

func TestCallGetsMoreTimeOnlyWhileConnectingIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s, usual, extended = time.Second, 5 * time.Second, 45 * time.Second
		config := Config{RequestTimeout: 3 * s}
		config.BootstrapServers = []string{t.Name()}
		// timeFor returns how long a call may take that begins with a lookup of host, if there is one.
		timeFor := func(host string, needs time.Duration, result error) time.Duration {
			time.Sleep(5 * time.Hour)
			began := time.Now()
			ctx, cancel := config.WithTimeout(t.Context(), usual)
			defer cancel()
			d := config.dialerFor(&login{}, nil).detached()
			defer d.close()
			d.lookUp = func(ctx context.Context, _ string) ([]string, error) {
				return []string{"127.0.0.1"}, errors.Join(job.SleepExactly(ctx, needs), result)
			}
			if host != "" {
				go func() { _, _ = d.resolve("tcp", host+":9092") }()
			}
			<-ctx.Done()
			require.ErrorIs(t, context.Cause(ctx), context.DeadlineExceeded)
			return time.Since(began)
		}

		require.Equal(t, usual, timeFor("hung", time.Hour, nil))
		require.Equal(t, extended, timeFor("slow", 2*s, nil), "the call itself finds that connecting is slow")
		require.Equal(t, usual, timeFor("", 0, nil), "the connections stay open")
		require.Equal(t, usual, timeFor("hung", time.Hour, nil), "the slow host is no longer dialed")
		require.Equal(t, extended, timeFor("slow", 9*s, nil), "the first reconnect after hours outlasts the usual time")
		require.Equal(t, usual, timeFor("slow", 0, errors.New("no such host")), "the slow host has gone, and is still dialed")
	})
}
