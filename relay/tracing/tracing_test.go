package tracing

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

type counts struct {
	exported, dropped atomic.Int64
	verdict           atomic.Value
}

// run publishes sampled events. stop returns when the exporter has ended.
func run(t *testing.T, url string, events int) (c *counts, stop func()) {
	t.Helper()
	c = new(counts)
	e := New(Config{Collector: settings.Collector{URL: url}, Failed: func(error) {}, Counted: func(exported, dropped int) {
		c.exported.Add(int64(exported))
		c.dropped.Add(int64(dropped))
	}, Judged: func(code problem.Code, _ []string) { c.verdict.Store(code) }})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); e.Run(ctx) }()
	sampled := event.Event{Headers: []event.Header{{Key: "traceparent", Value: []byte("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")}}}
	e.QueueSpans(t.Context(), slices.Repeat([]event.Event{sampled}, events), slices.Repeat([]event.Outcome{{Kind: event.Published}}, events), time.Now())
	return c, func() { cancel(); <-ended }
}

func TestSilentCollectorDelaysNeitherEventsNorShutdown(t *testing.T) {
	t.Parallel()
	began := time.Now()
	c, stop := run(t, "http://"+testnet.NewFakeServer(t).Address(), 2*queueSize)
	require.GreaterOrEqual(t, c.dropped.Load(), int64(queueSize-spansPerRequest))
	stop()
	require.Less(t, time.Since(began), requestTimeout)
}

func TestSpansOutlastABusyCollectorAndAShutdown(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 || r.URL.Path != "/otlp/v1/traces" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	c, stop := run(t, server.URL+"/otlp/", spansPerRequest+5)
	require.Eventually(t, func() bool { return c.exported.Load() >= spansPerRequest }, time.Minute, 10*time.Millisecond)
	stop()
	require.EqualValues(t, spansPerRequest+5, c.exported.Load())
	require.Zero(t, c.dropped.Load())
	require.Equal(t, problem.OK, c.verdict.Load())
}

func TestCollectorIsJudgedByItsAnswers(t *testing.T) {
	t.Parallel()
	for status, want := range map[int]problem.Code{
		http.StatusUnauthorized: problem.CollectorLoginRefused, http.StatusForbidden: problem.CollectorLoginRefused, http.StatusServiceUnavailable: problem.CollectorFailed,
	} {
		var requests atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(status)
		}))
		c, stop := run(t, server.URL, spansPerRequest)
		require.Eventually(t, func() bool { return c.verdict.Load() == want }, time.Minute, 10*time.Millisecond)
		require.Equal(t, want == problem.CollectorFailed, requests.Load() >= failuresToReport, "only a refused login is reported at once")
		stop()
		server.Close()
	}
}

func TestCollectorGetsTheWaitThatItAsksFor(t *testing.T) {
	t.Parallel()
	arrivals := make(chan time.Time, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		arrivals <- time.Now()
		w.Header().Set("Retry-After", "2")
		w.WriteHeader(http.StatusTooManyRequests)
	}))
	defer server.Close()
	_, stop := run(t, server.URL, spansPerRequest)
	defer stop()
	first := <-arrivals
	require.GreaterOrEqual(t, (<-arrivals).Sub(first), 2*time.Second)
	require.Equal(t, maxRetryAfter, parseRetryAfter(time.Now().AddDate(1, 0, 0).UTC().Format(http.TimeFormat)))
	require.Zero(t, parseRetryAfter("soon"))
}
