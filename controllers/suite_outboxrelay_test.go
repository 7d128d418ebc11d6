package controllers

import (
	"context"
	"strings"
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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// outbox is the least that a user writes.
func (w *world) outbox(change ...func(*v1alpha1.OutboxRelay)) *v1alpha1.OutboxRelay {
	o := &v1alpha1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: "orders"},
		Spec: v1alpha1.OutboxRelaySpec{
			Table: "outbox", Topic: "orders.events",
			Database: v1alpha1.Database{URIFrom: v1alpha1.SecretSource{
				SecretKeyRef: v1alpha1.KeyReference{Name: "orders-db-app", Key: "uri"},
			}},
			Kafka: v1alpha1.Kafka{BootstrapServers: []string{"kafka:9092"}},
		},
	}
	for _, c := range change {
		c(o)
	}
	return o
}

// quick is a policy that decides at every report.
func quick(o *v1alpha1.OutboxRelay) {
	o.Spec.Scaling = v1alpha1.Scaling{
		MaxReplicas: 7, ScaleUpWindowSeconds: new(int32(0)), ScaleDownWindowSeconds: 10, CooldownSeconds: new(int32(0)),
	}
}

func (w *world) get() *v1alpha1.OutboxRelay {
	w.Helper()
	var o v1alpha1.OutboxRelay
	require.NoError(w, admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: "orders"}, &o))
	return &o
}

func (w *world) named(name string) *v1alpha1.OutboxRelay {
	w.Helper()
	var o v1alpha1.OutboxRelay
	require.NoError(w, admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: name}, &o))
	return &o
}

// change edits the spec as a user does, whatever else is written meanwhile, and returns the result.
func (w *world) change(edit func(*v1alpha1.OutboxRelaySpec)) *v1alpha1.OutboxRelay {
	w.Helper()
	o := w.get()
	before := o.DeepCopy()
	edit(&o.Spec)
	require.NoError(w, admin.Patch(w.Context(), o, client.MergeFrom(before)))
	return o
}

// edit changes a spec as a user does, and waits until the operator has seen it.
func (w *world) edit(fleet string, change func(*v1alpha1.OutboxRelaySpec)) {
	w.Helper()
	var o v1alpha1.OutboxRelay
	key := types.NamespacedName{Namespace: w.namespace, Name: fleet}
	require.NoError(w, admin.Get(w.Context(), key, &o))
	before := o.DeepCopy()
	change(&o.Spec)
	require.NoError(w, admin.Patch(w.Context(), &o, client.MergeFrom(before)))
	generation := o.Generation
	require.Eventually(w, func() bool {
		return admin.Get(w.Context(), key, &o) == nil && o.Status.ObservedGeneration == generation
	}, patience, pause)
}

func (w *world) changeStatus(change func(*v1alpha1.OutboxRelayStatus)) {
	w.Helper()
	o := w.get()
	base := o.DeepCopy()
	change(&o.Status)
	require.NoError(w, admin.Status().Patch(w.Context(), o, client.MergeFrom(base)))
}

// wait waits until the resource is as the condition asks.
func (w *world) wait(what string, condition func(*v1alpha1.OutboxRelay) bool) *v1alpha1.OutboxRelay {
	w.Helper()
	var last *v1alpha1.OutboxRelay
	for deadline := time.Now().Add(patience); ; time.Sleep(pause) {
		if last = w.get(); condition(last) {
			return last
		}
		if time.Now().After(deadline) {
			text, _ := yaml.Marshal(last.Status)
			w.Fatalf("%s: waited in vain; status:\n%s", what, text)
		}
	}
}

func (w *world) waitFor(condition string, value metav1.ConditionStatus, reason string) metav1.Condition {
	w.Helper()
	o := w.wait(condition+" "+string(value)+" "+reason, func(o *v1alpha1.OutboxRelay) bool {
		c := meta.FindStatusCondition(o.Status.Conditions, condition)
		return c != nil && c.Status == value && c.Reason == reason && c.ObservedGeneration == o.Generation
	})
	return *meta.FindStatusCondition(o.Status.Conditions, condition)
}

func (w *world) waitForText(condition, reason, text string) {
	w.Helper()
	w.wait(text, func(o *v1alpha1.OutboxRelay) bool {
		c := w.conditionOf(o, condition)
		return c != nil && c.Reason == reason && strings.Contains(c.Message, text)
	})
}

func (w *world) conditionOf(o *v1alpha1.OutboxRelay, condition string) *metav1.Condition {
	return meta.FindStatusCondition(o.Status.Conditions, condition)
}

func (w *world) desired(n int32) *v1alpha1.OutboxRelay {
	w.Helper()
	return w.wait("a size", func(o *v1alpha1.OutboxRelay) bool {
		return o.Status.Scaling != nil && *o.Status.Scaling.DesiredReplicas == n
	})
}

func (w *world) decided(reason scaling.Reason, desired int32) *v1alpha1.OutboxRelay {
	w.Helper()
	return w.wait(string(reason), func(o *v1alpha1.OutboxRelay) bool {
		d := o.Status.Scaling
		return d != nil && d.Reason == string(reason) && *d.DesiredReplicas == desired && o.Status.ObservedGeneration == o.Generation
	})
}

// events counts the events of that reason; they are written a little later.
func (w *world) events(reason string) (n int) {
	w.Helper()
	require.Eventually(w, func() bool {
		var list eventsv1.EventList
		require.NoError(w, admin.List(context.Background(), &list, client.InNamespace(w.namespace)))
		n = 0
		for _, e := range list.Items {
			if e.Reason == reason {
				n++
			}
		}
		return n > 0
	}, patience, pause, reason)
	return n
}

// kstatus is what tools that wait for objects make of the resource.
func (w *world) kstatus() status.Status {
	w.Helper()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(w.get())
	require.NoError(w, err)
	u := &unstructured.Unstructured{Object: object}
	u.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("OutboxRelay"))
	result, err := status.Compute(u)
	require.NoError(w, err)
	return result.Status
}

// child reads an object of the name that children have, and says whether it is there.
func (w *world) child(object client.Object) bool {
	w.Helper()
	err := admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: "orders-relay"}, object)
	require.NoError(w, client.IgnoreNotFound(err))
	return err == nil
}

func (w *world) deployment() *appsv1.Deployment {
	w.Helper()
	var d appsv1.Deployment
	require.NoError(w, admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: "orders-relay"}, &d))
	return &d
}

func (w *world) deploymentOf(fleet string) *appsv1.Deployment {
	w.Helper()
	var d appsv1.Deployment
	require.NoError(w, admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: fleet + "-relay"}, &d))
	return &d
}

// deployed does what the Deployment controller does: it counts.
func (w *world) deployed(ready int32) {
	w.Helper()
	w.wait("a Deployment", func(*v1alpha1.OutboxRelay) bool {
		var d appsv1.Deployment
		return admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: "orders-relay"}, &d) == nil
	})
	d := w.deployment()
	d.Status = appsv1.DeploymentStatus{
		ObservedGeneration: d.Generation, Replicas: *d.Spec.Replicas, UpdatedReplicas: *d.Spec.Replicas,
		ReadyReplicas: ready, AvailableReplicas: ready,
	}
	require.NoError(w, admin.Status().Update(w.Context(), d))
}

func (w *world) runs(replicas int32) {
	w.Helper()
	require.Eventually(w, func() bool { return *w.deployment().Spec.Replicas == replicas }, patience, pause)
}
