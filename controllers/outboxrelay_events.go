package controllers

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// tellable are the conditions whose changes are told, with the status that is bad.
var tellable = map[string]metav1.ConditionStatus{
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

// tell records an event for what has changed between two statuses, and only then.
func (r *OutboxRelayReconciler) tell(relay *v1alpha1.OutboxRelay, before, after v1alpha1.OutboxRelayStatus) {
	told := map[string]bool{}
	for condition, bad := range tellable {
		now := meta.FindStatusCondition(after.Conditions, condition)
		if now == nil {
			continue // The spec does not ask for it.
		}
		was := meta.FindStatusCondition(before.Conditions, condition)
		wasBad := was != nil && was.Status == bad
		switch {
		case now.Status == bad && (!wasBad || was.Reason != now.Reason):
			told[now.Reason] = true
			r.events.Eventf(relay, nil, corev1.EventTypeWarning, now.Reason, "Check", "%s", now.Message)
		case now.Status != bad && now.Status != metav1.ConditionUnknown && wasBad:
			r.events.Eventf(relay, nil, corev1.EventTypeNormal, now.Reason, "Check", "%s: %s", condition, now.Message)
		}
	}
	// A report that stalls the resource has just been told of.
	stalled := meta.FindStatusCondition(after.Conditions, v1alpha1.ConditionStalled)
	if stalled != nil && !told[stalled.Reason] && !meta.IsStatusConditionTrue(before.Conditions, v1alpha1.ConditionStalled) {
		r.events.Eventf(relay, nil, corev1.EventTypeWarning, stalled.Reason, "Reconcile", "%s", stalled.Message)
	}
	r.tellSize(relay, before, after)
}

func (r *OutboxRelayReconciler) tellSize(relay *v1alpha1.OutboxRelay, before, after v1alpha1.OutboxRelayStatus) {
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
