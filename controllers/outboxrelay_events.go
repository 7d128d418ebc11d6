package controllers

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// eventConditions maps the conditions that cause events to their bad status.
var eventConditions = map[string]metav1.ConditionStatus{
	v1alpha1.ConditionDatabaseReachable:   metav1.ConditionFalse,
	v1alpha1.ConditionSchemaValid:         metav1.ConditionFalse,
	v1alpha1.ConditionTableOwned:          metav1.ConditionFalse,
	v1alpha1.ConditionBrokerReachable:     metav1.ConditionFalse,
	v1alpha1.ConditionBacklogKnown:        metav1.ConditionFalse,
	v1alpha1.ConditionBacklogWithinTarget: metav1.ConditionFalse,
	v1alpha1.ConditionBacklogOverLimit:    metav1.ConditionTrue,
	v1alpha1.ConditionFailedEvents:        metav1.ConditionTrue,
	v1alpha1.ConditionLeaseSafe:           metav1.ConditionFalse,
	v1alpha1.ConditionKeyOrderKept:        metav1.ConditionFalse,
	v1alpha1.ConditionNotificationsHeard:  metav1.ConditionFalse,
}

// recordEvents records an event when a condition turns bad, changes its reason or recovers.
func (r *OutboxRelayReconciler) recordEvents(relay *v1alpha1.OutboxRelay, before, after v1alpha1.OutboxRelayStatus) {
	recorded := map[string]bool{}
	for condition, bad := range eventConditions {
		now := meta.FindStatusCondition(after.Conditions, condition)
		if now == nil {
			continue // The spec does not ask for it.
		}
		was := meta.FindStatusCondition(before.Conditions, condition)
		wasBad := was != nil && was.Status == bad
		switch {
		case now.Status == bad && (!wasBad || was.Reason != now.Reason):
			recorded[now.Reason] = true
			r.events.Eventf(relay, nil, corev1.EventTypeWarning, now.Reason, "Check", "%s", now.Message)
		case now.Status != bad && now.Status != metav1.ConditionUnknown && wasBad:
			r.events.Eventf(relay, nil, corev1.EventTypeNormal, now.Reason, "Check", "%s: %s", condition, now.Message)
		}
	}
	// The loop above may have recorded the same reason.
	stalled := meta.FindStatusCondition(after.Conditions, v1alpha1.ConditionStalled)
	if stalled != nil && !recorded[stalled.Reason] && !meta.IsStatusConditionTrue(before.Conditions, v1alpha1.ConditionStalled) {
		r.events.Eventf(relay, nil, corev1.EventTypeWarning, stalled.Reason, "Reconcile", "%s", stalled.Message)
	}
	r.recordScaleEvent(relay, before, after)
}

func (r *OutboxRelayReconciler) recordScaleEvent(relay *v1alpha1.OutboxRelay, before, after v1alpha1.OutboxRelayStatus) {
	from, to, changed := scaled(before, after)
	if !changed {
		return
	}
	action := "ScaleUp"
	if to < from {
		action = "ScaleDown"
	}
	r.events.Eventf(relay, nil, corev1.EventTypeNormal, after.Scaling.Reason, action, "%s", after.Scaling.Message)
}

func scaled(before, after v1alpha1.OutboxRelayStatus) (from, to int32, changed bool) {
	if before.Scaling == nil || before.Scaling.DesiredReplicas == nil ||
		after.Scaling == nil || after.Scaling.DesiredReplicas == nil {
		return 0, 0, false
	}
	from, to = *before.Scaling.DesiredReplicas, *after.Scaling.DesiredReplicas
	return from, to, from != to
}
