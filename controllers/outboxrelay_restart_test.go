package controllers

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// What comes in with the first list has the lowest priority of the queue, and a
// result that names none keeps it: behind a resource that somebody edits all the
// time it would wait for ever.
func TestEveryResultHasTheNormalPriority(t *testing.T) {
	t.Parallel()
	for _, problem := range []error{nil, errors.New("a conflict"), &waitingError{}, &blockedError{}} {
		s := &scope{relay: &v1alpha1.OutboxRelay{}, problem: problem}
		result, _ := s.result()
		require.Equal(t, new(0), result.Priority, "%v", problem)
	}
}

// A new leader says nothing before it has asked: status is right all the time.
func TestARestartChangesNoStatus(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	pod := w.pod(o, broker(report.Unreachable))
	stop := w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionBrokerReachable, "False", "BrokerUnreachable")
	w.waitFor(v1alpha1.ConditionReady, "True", reasonRelaysRunning)
	w.passes(2)
	stop()
	before := w.get()
	address := pod.Status.PodIP + ":8080"
	answer := w.relays.reports[address]
	w.relays.set(address, func() (report.Report, error) {
		time.Sleep(time.Second) // Long enough to write something wrong.
		return answer()
	})
	w.startOperator()
	w.passes(3)
	require.Equal(t, before.ResourceVersion, w.get().ResourceVersion)
}
