package outboxreplay

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// hangingReader blocks until the poll is cancelled.
type hangingReader struct{ polled chan struct{} }

func (s hangingReader) Read(ctx context.Context, _ string) (report.Report, error) {
	s.polled <- struct{}{}
	<-ctx.Done()
	return report.Report{}, ctx.Err()
}

func TestHangingPodsDoNotBlockOtherReplays(t *testing.T) {
	t.Parallel()
	reader := hangingReader{make(chan struct{})}
	r := &reconciler{reader: reader, polls: make(chan struct{}, 1)}
	s := &replayScope{replay: &v1beta1.OutboxReplay{}}
	pod := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "10.1.0.1"}}
	ctx, giveUp := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); r.pollPod(ctx, s, pod) }()
	<-reader.polled
	_, known := r.pollPod(t.Context(), s, pod)
	require.False(t, known, "it does not wait")
	giveUp()
	<-ended
	require.Empty(t, r.polls)
}
