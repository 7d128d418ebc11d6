package controllers

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// silent never answers before the question is given up.
type silent struct{ asked chan struct{} }

func (s silent) Read(ctx context.Context, _ string) (report.Report, error) {
	s.asked <- struct{}{}
	<-ctx.Done()
	return report.Report{}, ctx.Err()
}

func TestPodsThatHangTakeUpHalfOfThePasses(t *testing.T) {
	t.Parallel()
	reader := silent{make(chan struct{})}
	r := &OutboxReplayReconciler{reader: reader, questions: make(chan struct{}, 1)}
	s := &replayScope{replay: &v1alpha1.OutboxReplay{}}
	pod := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "10.1.0.1"}}
	ctx, giveUp := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); r.ask(ctx, s, pod) }()
	<-reader.asked
	_, known := r.ask(t.Context(), s, pod)
	require.False(t, known, "it does not wait")
	giveUp()
	<-ended
	require.Empty(t, r.questions)
}
