package manager

import (
	"context"
	"fmt"
	"reflect"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// labelFleet holds the fleet's name on all its objects, including those of its replays.
const labelFleet = "app.kubernetes.io/instance"

// labelIndexes lists the labels by which the operator finds a fleet's objects. Each index is named
// after its label. An index of owner references would miss pods and orphans.
var labelIndexes = []struct {
	object client.Object
	list   client.ObjectList
	label  string
}{
	{&corev1.Pod{}, &corev1.PodList{}, resources.LabelResource},
	{&corev1.Pod{}, &corev1.PodList{}, labelFleet},
	{&corev1.ConfigMap{}, &corev1.ConfigMapList{}, labelFleet},
	{&corev1.ServiceAccount{}, &corev1.ServiceAccountList{}, labelFleet},
	{&appsv1.Deployment{}, &appsv1.DeploymentList{}, labelFleet},
	{&batchv1.Job{}, &batchv1.JobList{}, labelFleet},
	{&policyv1.PodDisruptionBudget{}, &policyv1.PodDisruptionBudgetList{}, labelFleet},
	{&networkingv1.NetworkPolicy{}, &networkingv1.NetworkPolicyList{}, labelFleet},
}

// indexedCache answers a list by a fleet's labels from an index. The cache of controller-runtime
// uses indexes only for field selectors, and tests a label selector against every object of the
// namespace. Callers still select by labels, so the same call also works with the API server.
type indexedCache struct{ cache.Cache }

func withLabelIndexes(ctx context.Context, c cache.Cache) (cache.Cache, error) {
	for _, index := range labelIndexes {
		value := func(object client.Object) []string { return []string{object.GetLabels()[index.label]} }
		if err := c.IndexField(ctx, index.object, index.label, value); err != nil {
			return nil, fmt.Errorf("index %T by %s: %w", index.object, index.label, err)
		}
	}
	return indexedCache{c}, nil
}

// List implements client.Reader. The whole label selector still applies to what the index finds.
func (c indexedCache) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	o := new(client.ListOptions).ApplyOptions(options)
	if o.LabelSelector == nil || o.FieldSelector != nil {
		return c.Cache.List(ctx, list, options...)
	}
	for _, index := range labelIndexes {
		if reflect.TypeOf(list) != reflect.TypeOf(index.list) {
			continue
		}
		if value, isExact := o.LabelSelector.RequiresExactMatch(index.label); isExact {
			o.FieldSelector = fields.OneTermEqualSelector(index.label, value)
			break
		}
	}
	return c.Cache.List(ctx, list, o)
}
