package suite

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// outbox returns a fleet with claims in rows and no protection, unless the changes say otherwise.
func (f *fixture) outbox(change ...func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	o := f.minimal(change...)
	o.Spec.Mapping.Preset = cmp.Or(o.Spec.Mapping.Preset, v1beta1.PresetRelayfleet)
	o.Spec.Destination.Protect = cmp.Or(o.Spec.Destination.Protect, new(false))
	if !o.Spec.ByShard() && !o.Spec.Priority.Enabled {
		o.Spec.Ordering.Mode = cmp.Or(o.Spec.Ordering.Mode, v1beta1.OrderingNone)
	}
	return o
}

// minimal returns a fleet with only the required fields, and the changes.
func (f *fixture) minimal(change ...func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	o := &v1beta1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "orders"},
		Spec: v1beta1.OutboxRelaySpec{
			Table: "outbox", Topic: "orders.events",
			Database: v1beta1.Database{URIFrom: v1beta1.SecretSource{
				SecretKeyRef: v1beta1.KeyReference{Name: "orders-db-app", Key: "uri"},
			}},
			Kafka: v1beta1.Kafka{BootstrapServers: []string{"kafka:9092"}},
		},
	}
	for _, c := range change {
		c(o)
	}
	return o
}

// fastScaling is a policy that decides at every report. It judges no step, which would take minutes
// of measured rates.
func fastScaling(o *v1beta1.OutboxRelay) {
	o.Spec.Scaling = v1beta1.Scaling{
		MaxReplicas: 7, ScaleUpWindowSeconds: new(int32(0)), ScaleDownWindowSeconds: 10, CooldownSeconds: new(int32(0)),
		OnIneffectiveScaleUp: v1beta1.IneffectiveIgnore,
	}
}

func (f *fixture) get() *v1beta1.OutboxRelay {
	f.Helper()
	var o v1beta1.OutboxRelay
	require.NoError(f, admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders"}, &o))
	return &o
}

func (f *fixture) named(name string) *v1beta1.OutboxRelay {
	f.Helper()
	var o v1beta1.OutboxRelay
	require.NoError(f, admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: name}, &o))
	return &o
}

// change patches the spec and returns the result.
func (f *fixture) change(edit func(*v1beta1.OutboxRelaySpec)) *v1beta1.OutboxRelay {
	f.Helper()
	o := f.get()
	before := o.DeepCopy()
	edit(&o.Spec)
	require.NoError(f, admin.Patch(f.Context(), o, client.MergeFrom(before)))
	return o
}

// edit changes a spec as a user does, and waits until the operator has seen it.
func (f *fixture) edit(fleet string, change func(*v1beta1.OutboxRelaySpec)) {
	f.Helper()
	var o v1beta1.OutboxRelay
	key := types.NamespacedName{Namespace: f.namespace, Name: fleet}
	require.NoError(f, admin.Get(f.Context(), key, &o))
	before := o.DeepCopy()
	change(&o.Spec)
	require.NoError(f, admin.Patch(f.Context(), &o, client.MergeFrom(before)))
	generation := o.Generation
	require.Eventually(f, func() bool {
		return admin.Get(f.Context(), key, &o) == nil && o.Status.ObservedGeneration == generation
	}, waitTimeout, waitInterval)
}

func (f *fixture) changeStatus(change func(*v1beta1.OutboxRelayStatus)) {
	f.Helper()
	o := f.get()
	base := o.DeepCopy()
	change(&o.Status)
	require.NoError(f, admin.Status().Patch(f.Context(), o, client.MergeFrom(base)))
}

// wait returns the resource once it meets the condition.
func (f *fixture) wait(what string, condition func(*v1beta1.OutboxRelay) bool) *v1beta1.OutboxRelay {
	f.Helper()
	var last *v1beta1.OutboxRelay
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(waitInterval) {
		last = f.get()
		if condition(last) {
			requireInCatalog(f.T, last.Status.Conditions)
			return last
		}
		if time.Now().After(deadline) {
			text, _ := yaml.Marshal(last.Status)
			f.Fatalf("%s: timed out; status:\n%s", what, text)
		}
	}
}

// waitForAll waits until all resources meet the condition.
func (f *fixture) waitForAll(what string, limit time.Duration, condition func(*v1beta1.OutboxRelay) bool) {
	f.Helper()
	var late []string
	for deadline := time.Now().Add(limit); ; time.Sleep(10 * waitInterval) {
		var list v1beta1.OutboxRelayList
		require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
		late = nil
		for i := range list.Items {
			if !condition(&list.Items[i]) {
				late = append(late, list.Items[i].Name)
			}
		}
		if len(late) == 0 {
			return
		}
		if time.Now().After(deadline) {
			f.Fatalf("%s: %d resources are late after %s: %v", what, len(late), limit, late)
		}
	}
}

func (f *fixture) waitFor(condition string, value metav1.ConditionStatus, reason string) metav1.Condition {
	f.Helper()
	o := f.wait(condition+" "+string(value)+" "+reason, func(o *v1beta1.OutboxRelay) bool {
		c := meta.FindStatusCondition(o.Status.Conditions, condition)
		return c != nil && c.Status == value && c.Reason == reason && c.ObservedGeneration == o.Generation
	})
	return *meta.FindStatusCondition(o.Status.Conditions, condition)
}

func (f *fixture) waitForText(condition, reason, text string) {
	f.Helper()
	f.wait(text, func(o *v1beta1.OutboxRelay) bool {
		c := f.conditionOf(o, condition)
		return c != nil && c.Reason == reason && strings.Contains(c.Message, text)
	})
}

func (f *fixture) conditionOf(o *v1beta1.OutboxRelay, condition string) *metav1.Condition {
	return meta.FindStatusCondition(o.Status.Conditions, condition)
}

func (f *fixture) waitForDesired(n int32) *v1beta1.OutboxRelay {
	f.Helper()
	return f.wait("a size", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.Scaling != nil && *o.Status.Scaling.DesiredReplicas == n
	})
}

func (f *fixture) waitForDecision(reason scaling.Reason, desired int32) *v1beta1.OutboxRelay {
	f.Helper()
	return f.wait(string(reason), func(o *v1beta1.OutboxRelay) bool {
		d := o.Status.Scaling
		return d != nil && d.Reason == string(reason) && *d.DesiredReplicas == desired && o.Status.ObservedGeneration == o.Generation
	})
}

// countEvents counts the events of that reason; they are written a little later.
func (f *fixture) countEvents(reason string) (n int) {
	f.Helper()
	require.Eventually(f, func() bool {
		var list eventsv1.EventList
		require.NoError(f, admin.List(context.Background(), &list, client.InNamespace(f.namespace)))
		n = 0
		for _, e := range list.Items {
			if e.Reason == reason {
				n++
			}
		}
		return n > 0
	}, waitTimeout, waitInterval, reason)
	return n
}

// kstatus is the resource's health as GitOps tools compute it.
func (f *fixture) kstatus() status.Status {
	f.Helper()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(f.get())
	require.NoError(f, err)
	u := &unstructured.Unstructured{Object: object}
	u.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind("OutboxRelay"))
	result, err := status.Compute(u)
	require.NoError(f, err)
	return result.Status
}

// child reads the fleet's child of that kind and reports whether it exists.
func (f *fixture) child(object client.Object) bool {
	f.Helper()
	err := admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders-relay"}, object)
	require.NoError(f, client.IgnoreNotFound(err))
	return err == nil
}

func (f *fixture) deployment() *appsv1.Deployment {
	f.Helper()
	var d appsv1.Deployment
	require.NoError(f, admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders-relay"}, &d))
	return &d
}

func (f *fixture) deploymentOf(fleet string) *appsv1.Deployment {
	f.Helper()
	var d appsv1.Deployment
	require.NoError(f, admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: fleet + "-relay"}, &d))
	return &d
}

// markDeployed marks the Deployment as rolled out, with that many ready relays.
func (f *fixture) markDeployed(ready int32) {
	f.Helper()
	f.wait("a Deployment", func(*v1beta1.OutboxRelay) bool {
		var d appsv1.Deployment
		return admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders-relay"}, &d) == nil
	})
	d := f.deployment()
	d.Status = appsv1.DeploymentStatus{
		ObservedGeneration: d.Generation, Replicas: *d.Spec.Replicas, UpdatedReplicas: *d.Spec.Replicas,
		ReadyReplicas: ready, AvailableReplicas: ready,
	}
	require.NoError(f, admin.Status().Update(f.Context(), d))
}

func (f *fixture) waitForReplicas(replicas int32) {
	f.Helper()
	require.Eventually(f, func() bool { return *f.deployment().Spec.Replicas == replicas }, waitTimeout, waitInterval)
}

// requireInCatalog checks that the catalog has each reason under its condition and status.
func requireInCatalog(t *testing.T, all []metav1.Condition) {
	t.Helper()
	for _, c := range all {
		mayRepeat := (c.Type == v1beta1.ConditionReady || c.Type == v1beta1.ConditionPublishing) && c.Status == metav1.ConditionFalse ||
			c.Type == v1beta1.ConditionStalled || meta.IsStatusConditionFalse(all, v1beta1.ConditionProvisioned)
		require.True(t, slices.ContainsFunc(conditions.Catalog, func(info conditions.Condition) bool {
			return slices.ContainsFunc(info.Reasons, func(r conditions.Reason) bool {
				return r.Name == c.Reason && (mayRepeat || info.Name == c.Type && r.Status == c.Status)
			})
		}), "the catalog lacks %s %s %s", c.Type, c.Status, c.Reason)
	}
}
