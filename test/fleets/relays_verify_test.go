//go:build verify

package fleets

import (
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// backlogPattern is the shape of a simulated backlog over time.
type backlogPattern int

const (
	// steady: a few rows that come and go.
	steady backlogPattern = iota
	// fluctuating: every number goes up and down by far more than a factor of two, and
	// stays below what would be a decision.
	fluctuating
	// burst: so many rows that one relay is too few.
	burst
)

// period is the period of a fluctuating backlog.
const period = 2 * time.Minute

// relays answer for every pod at the pod's own address.
type relays struct {
	mu sync.Mutex
	// pods are those that run, by address.
	pods map[string]*relay
	// patterns are the backlogs', by uid of the resource.
	patterns map[string]backlogPattern
	// maxPollGap is the longest time between two polls of one relay.
	maxPollGap time.Duration
}

type relay struct {
	identity report.Report
	polledAt time.Time
}

func serveRelays(t *testing.T) *relays {
	t.Helper()
	r := &relays{pods: map[string]*relay{}, patterns: map[string]backlogPattern{}}
	listener, err := net.Listen("tcp", net.JoinHostPort("0.0.0.0", "8080"))
	require.NoError(t, err)
	server := &http.Server{Handler: r, ReadHeaderTimeout: time.Second}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return r
}

func (r *relays) register(pod *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.pods[pod.Status.PodIP]; known == nil || known.identity.Pod != string(pod.UID) {
		r.pods[pod.Status.PodIP] = &relay{identity: report.Report{
			Version: report.Version, Namespace: pod.Namespace, Resource: pod.Labels[resources.LabelResource], Pod: string(pod.UID),
		}}
	}
}

func (r *relays) set(resource types.UID, m backlogPattern) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.patterns[string(resource)] = m
}

// resetPollGap returns the longest poll gap and restarts the measurement.
func (r *relays) resetPollGap() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	maxPollGap := r.maxPollGap
	r.maxPollGap = 0
	for _, pod := range r.pods {
		pod.polledAt = time.Time{}
	}
	return maxPollGap
}

func (r *relays) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	address, _ := request.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	now := time.Now()
	r.mu.Lock()
	pod := r.pods[address.IP.String()]
	if pod == nil {
		r.mu.Unlock()
		http.Error(w, "no relay has this address", http.StatusNotFound)
		return
	}
	if !pod.polledAt.IsZero() {
		r.maxPollGap = max(r.maxPollGap, now.Sub(pod.polledAt))
	}
	pod.polledAt = now
	answer := reportOf(pod.identity, r.patterns[pod.identity.Resource], now)
	r.mu.Unlock()
	data, err := report.Encode(answer)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = w.Write(data) // The manager may have disconnected.
}

// reportOf builds a healthy relay's report. Each resource has its own phase.
func reportOf(r report.Report, m backlogPattern, now time.Time) report.Report {
	ok := report.Health{Code: problem.OK}
	r.State, r.Database, r.Schema, r.Broker = report.Running, ok, ok, ok
	r.Backlog = &report.Backlog{OldestEligibleAgeSeconds: 1, OldestUnsentAgeSeconds: 1, Eligible: 30, Cap: 100_000, SampledAt: now}
	r.Rates.Published, r.Backlog.ArrivalsPerMinute = 600, new(600.)
	switch m {
	case steady:
	case fluctuating:
		offset := time.Duration(r.Resource[0]^r.Resource[1]) * time.Second
		height := now.Add(offset).UnixMilli() % period.Milliseconds() * 20 / period.Milliseconds()
		r.Backlog.OldestEligibleAgeSeconds, r.Backlog.OldestUnsentAgeSeconds = float64(height), float64(2*height)
		r.Backlog.Eligible, r.Rates.Published = 300*height, 600+600*height
	case burst:
		r.Backlog.OldestEligibleAgeSeconds, r.Backlog.OldestUnsentAgeSeconds = 90, 90
		r.Backlog.Eligible, r.Backlog.ArrivalsPerMinute = 50_000, new(60_000.)
	}
	return r
}
