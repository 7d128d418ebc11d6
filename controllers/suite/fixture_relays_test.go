package suite

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fakeRelays serves reports by pod address, without a network.
type fakeRelays struct {
	mu      sync.Mutex
	reports map[string]func() (report.Report, error)
	polled  atomic.Int64
}

func (r *fakeRelays) unreachable() (report.Report, error) {
	return report.Report{}, backlog.ErrUnreachable
}

func (r *fakeRelays) Read(_ context.Context, address string) (report.Report, error) {
	defer r.polled.Add(1)
	r.mu.Lock()
	defer r.mu.Unlock()
	answer, known := r.reports[address]
	if !known {
		return report.Report{}, backlog.ErrUnreachable
	}
	return answer()
}

func (r *fakeRelays) set(address string, answer func() (report.Report, error)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports[address] = answer
}

var addresses atomic.Uint32

// pod creates a running relay pod. change edits its otherwise healthy report.
func (f *fixture) pod(o *v1beta1.OutboxRelay, change func(*report.Report)) *corev1.Pod {
	f.Helper()
	return f.podFrom(o, corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "relay", Image: "relayfleet:test"}}}}, change)
}

// podFrom is pod with a template. A pod made from the Deployment's is outdated once that changes.
func (f *fixture) podFrom(o *v1beta1.OutboxRelay, template corev1.PodTemplateSpec, change func(*report.Report)) *corev1.Pod {
	f.Helper()
	n := addresses.Add(1)
	labels := map[string]string{
		resources.LabelManagedBy: resources.FieldOwner, resources.LabelResource: string(o.UID), "pod-template-hash": "abc",
	}
	maps.Copy(labels, template.Labels)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: f.namespace, Name: fmt.Sprintf("%s-abc-%d", resources.Name(o), n), Labels: labels,
			OwnerReferences: []metav1.OwnerReference{{
				APIVersion: "apps/v1", Kind: "ReplicaSet", Name: resources.Name(o) + "-abc", UID: "rs", Controller: new(true),
			}},
		},
		Spec: template.Spec,
	}
	f.create(pod)
	pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, fmt.Sprintf("10.0.%d.%d", n/250, n%250+1)
	pod.Status.PodIPs = []corev1.PodIP{{IP: pod.Status.PodIP}}
	require.NoError(f, admin.Status().Update(f.Context(), pod))
	f.setReport(o, pod, change)
	return pod
}

func (f *fixture) setReport(o *v1beta1.OutboxRelay, pod *corev1.Pod, change func(*report.Report)) {
	r := healthy()
	r.Namespace, r.Resource, r.Pod = o.Namespace, string(o.UID), string(pod.UID)
	change(&r)
	f.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) { return r, nil })
}

// waitForPolls waits for n more polls. Each poll triggers a reconcile.
func (f *fixture) waitForPolls(n int) {
	f.Helper()
	before := f.relays.polled.Load()
	require.Eventually(f, func() bool { return f.relays.polled.Load() >= before+int64(n) }, waitTimeout, waitInterval)
}

func healthy() report.Report {
	ok := report.Health{Code: problem.OK}
	return report.Report{
		Version: report.Version, State: report.Running, Database: ok, Schema: ok, Table: ok, Broker: ok, Ownership: &report.Ownership{},
		Backlog: &report.Backlog{OldestEligibleAgeSeconds: 1, OldestUnsentAgeSeconds: 2, Eligible: 3, Cap: 10000},
	}
}

func noProblem(*report.Report) {}

func backlogAge(seconds float64) func(*report.Report) {
	return func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds = seconds }
}

// databaseProblem leaves schema and broker unchecked, as a real relay does.
func databaseProblem(code problem.Code) func(*report.Report) {
	return func(r *report.Report) {
		unchecked := report.Health{Code: problem.Unchecked}
		r.State, r.Backlog = report.Waiting, nil
		r.Database, r.Schema, r.Broker = report.Health{Code: code}, unchecked, unchecked
	}
}

func brokerProblem(code problem.Code) func(*report.Report) {
	return func(r *report.Report) { r.State, r.Broker = report.Waiting, report.Health{Code: code} }
}

func schemaProblem(code problem.Code, details ...string) func(*report.Report) {
	return func(r *report.Report) {
		r.State, r.Backlog = report.Waiting, nil
		r.Schema = report.Health{Code: code, Details: details}
	}
}
