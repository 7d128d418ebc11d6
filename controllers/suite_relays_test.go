package controllers

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// relays stand in for the pods: they answer at the pods' addresses.
type relays struct {
	mu      sync.Mutex
	reports map[string]func() (report.Report, error)
	// asked counts the questions.
	asked atomic.Int64
}

func (r *relays) nobody() (report.Report, error) { return report.Report{}, backlog.ErrUnreachable }

func (r *relays) Read(_ context.Context, address string) (report.Report, error) {
	defer r.asked.Add(1)
	r.mu.Lock()
	defer r.mu.Unlock()
	answer, known := r.reports[address]
	if !known {
		return report.Report{}, backlog.ErrUnreachable
	}
	return answer()
}

func (r *relays) set(address string, answer func() (report.Report, error)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports[address] = answer
}

var addresses atomic.Uint32

// pod runs a relay of the resource that answers with what the function says.
func (w *world) pod(o *v1alpha1.OutboxRelay, say func(*report.Report)) *corev1.Pod {
	w.Helper()
	n := addresses.Add(1)
	labels := map[string]string{
		resources.LabelManagedBy: resources.FieldOwner, resources.LabelResource: string(o.UID), "pod-template-hash": "abc",
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: w.namespace, Name: fmt.Sprintf("%s-abc-%d", resources.Name(o), n), Labels: labels,
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: "apps/v1", Kind: "ReplicaSet", Name: resources.Name(o) + "-abc", UID: "rs", Controller: new(true),
			}},
		},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "relay", Image: "relayfleet:test"}}},
	}
	w.create(pod)
	pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, fmt.Sprintf("10.0.%d.%d", n/250, n%250+1)
	pod.Status.PodIPs = []corev1.PodIP{{IP: pod.Status.PodIP}}
	require.NoError(w, admin.Status().Update(w.Context(), pod))
	w.says(o, pod, say)
	return pod
}

// says changes what the relay answers from now on.
func (w *world) says(o *v1alpha1.OutboxRelay, pod *corev1.Pod, say func(*report.Report)) {
	r := healthy()
	r.Namespace, r.Resource, r.Pod = o.Namespace, string(o.UID), string(pod.UID)
	say(&r)
	w.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) { return r, nil })
}

// passes waits until the operator has asked the relays n times more: each of
// them wakes a pass.
func (w *world) passes(n int) {
	w.Helper()
	before := w.relays.asked.Load()
	require.Eventually(w, func() bool { return w.relays.asked.Load() >= before+int64(n) }, patience, pause)
}

func healthy() report.Report {
	ok := report.Health{Code: report.OK}
	return report.Report{
		Version: report.Version, State: report.Running, Database: ok, Schema: ok, Table: ok, Broker: ok,
		Backlog: &report.Backlog{OldestEligibleAgeSeconds: 1, OldestUnsentAgeSeconds: 2, Eligible: 3, Cap: 10000},
	}
}

func well(*report.Report) {}

func aged(seconds float64) func(*report.Report) {
	return func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds = seconds }
}

func reporting(change func(*report.Report)) report.Report {
	r := healthy()
	change(&r)
	return r
}

// trouble makes of a healthy report one with the code, as a relay says it: what
// comes after the trouble could not be looked at.
func database(code report.Code) func(*report.Report) {
	return func(r *report.Report) {
		unchecked := report.Health{Code: report.Unchecked}
		r.State, r.Backlog = report.Waiting, nil
		r.Database, r.Schema, r.Broker = report.Health{Code: code}, unchecked, unchecked
	}
}

func broker(code report.Code) func(*report.Report) {
	return func(r *report.Report) { r.State, r.Broker = report.Waiting, report.Health{Code: code} }
}

// seen is a pass over a resource whose relays say these reports.
func seen(o *v1alpha1.OutboxRelay, reports ...report.Report) *scope {
	s := &scope{relay: o, now: time.Now(), track: &track{}}
	for i, r := range reports {
		s.observation.Answers = append(s.observation.Answers, backlog.Answer{Pod: types.UID(rune('a' + i)), At: s.now, Report: r})
	}
	return s
}

func schema(code report.Code, slots ...string) func(*report.Report) {
	return func(r *report.Report) {
		r.State, r.Backlog = report.Waiting, nil
		r.Schema = report.Health{Code: code, Slots: slots}
	}
}
