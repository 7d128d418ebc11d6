package suite

import (
	"fmt"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// countingSelector counts the objects that the cache examines for a list.
type countingSelector struct {
	labels.Selector
	examined int
}

func (s *countingSelector) Matches(l labels.Labels) bool {
	s.examined++
	return s.Selector.Matches(l)
}

func TestLookupsExamineOnlyTheFleetsOwnObjects(t *testing.T) {
	t.Parallel()
	f, elsewhere := newFixture(t), newFixture(t)
	var o *v1beta1.OutboxRelay
	for i := range 3 {
		o = &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("orders-", i)}}
		f.createOneOfEachKind(o)
	}
	elsewhere.createOneOfEachKind(o)

	for mode, namespaces := range map[string][]string{"cluster": nil, "namespaced": {f.namespace, elsewhere.namespace}} {
		cached := f.startCache(namespaces)
		for _, lookup := range []struct {
			list client.ObjectList
			by   labels.Set
		}{
			{&corev1.PodList{}, labels.Set{resources.LabelResource: o.Name}},
			{&corev1.PodList{}, resources.Selector(o)},
			{&corev1.ConfigMapList{}, resources.ChildLabels(o)},
			{&corev1.ServiceAccountList{}, resources.FleetLabels(o)},
			{&appsv1.DeploymentList{}, resources.FleetLabels(o)},
			{&batchv1.JobList{}, resources.FleetLabels(o)},
			{&policyv1.PodDisruptionBudgetList{}, resources.FleetLabels(o)},
			{&networkingv1.NetworkPolicyList{}, resources.FleetLabels(o)},
		} {
			options := &client.ListOptions{Namespace: f.namespace}
			client.MatchingLabels(lookup.by).ApplyToList(options)
			selector := &countingSelector{Selector: options.LabelSelector}
			options.LabelSelector = selector
			require.Eventually(t, func() bool {
				selector.examined = 0
				return cached.List(t.Context(), lookup.list, options) == nil && meta.LenList(lookup.list) == 1
			}, waitTimeout, waitInterval, "%s: %T", mode, lookup.list)
			assert.Equal(t, 1, selector.examined, "%s: %T by %s", mode, lookup.list, lookup.by)
		}
	}
}

func (f *fixture) createOneOfEachKind(o *v1beta1.OutboxRelay) {
	f.Helper()
	own := labels.Merge(resources.ChildLabels(o), labels.Set{resources.LabelResource: o.Name})
	pod := corev1.PodSpec{Containers: []corev1.Container{{Name: "relay", Image: "relayfleet:test"}}}
	once := *pod.DeepCopy()
	once.RestartPolicy = corev1.RestartPolicyNever
	for _, object := range []client.Object{
		&corev1.Pod{Spec: *pod.DeepCopy()},
		&corev1.ConfigMap{},
		&corev1.ServiceAccount{},
		&policyv1.PodDisruptionBudget{},
		&networkingv1.NetworkPolicy{},
		&batchv1.Job{Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: once}}},
		&appsv1.Deployment{Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: own},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: own}, Spec: pod},
		}},
	} {
		object.SetNamespace(f.namespace)
		object.SetName(o.Name)
		object.SetLabels(own)
		f.create(object)
	}
}

// startCache returns the client of an operator whose cache runs. Its controllers do not, because
// they would reconcile the fleets of other tests.
func (f *fixture) startCache(namespaces []string) client.Reader {
	f.Helper()
	ctx := f.Context()
	m, err := manager.New(ctx, adminConfig, manager.Options{
		PollInterval: backlog.MinInterval, RelayImage: "relayfleet:test", Workers: 1, Namespaces: namespaces,
		ProbeAddress: "0", MetricsAddress: "0", Metrics: prometheus.NewRegistry(), Upgrades: 1, SkipNameValidation: true,
	})
	require.NoError(f, err)
	ended := make(chan error, 1)
	go func() { ended <- m.GetCache().Start(ctx) }()
	f.Cleanup(func() { assert.NoError(f, <-ended) })
	return m.GetClient()
}
