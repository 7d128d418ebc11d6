package controllers

import (
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// setReady comes last, because it sums up.
func (s *scope) setReady(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionReady, value, reason, message)
	}
	if stalled := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionStalled); stalled != nil {
		set(metav1.ConditionFalse, stalled.Reason, stalled.Message)
		return
	}
	if s.relay.Spec.Suspend {
		set(metav1.ConditionTrue, reasonSuspended, s.aboutSuspension())
		return
	}
	ready := s.deployment != nil && s.deployment.Status.ReadyReplicas > 0
	for _, c := range s.trouble() {
		if c.advice.gravity == misconfigured || !ready {
			set(metav1.ConditionFalse, c.advice.reason, c.advice.say(&s.relay.Spec, c.finding))
			return
		}
	}
	switch {
	case ready:
		set(metav1.ConditionTrue, reasonRelaysRunning, aboutRunning(s.deployment))
	case s.deployment != nil && arePodsRefused(s.deployment):
		set(metav1.ConditionFalse, reasonPodsRefused, podsRefused(s.deployment))
	case s.deployment != nil && isStuck(s.deployment):
		set(metav1.ConditionFalse, reasonRelaysNotReady,
			fmt.Sprintf("no relay becomes ready: look at the pods of Deployment %q", s.deployment.Name))
	default:
		set(metav1.ConditionFalse, reasonRelaysNotReady, "no relay is ready yet")
	}
}

func (s *scope) setAvailable(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionAvailable, value, reason, message)
	}
	ready := s.deployment != nil && s.deployment.Status.ReadyReplicas > 0
	switch {
	case ready:
		set(metav1.ConditionTrue, reasonRelaysRunning, "at least one relay is ready")
	case s.unmanagedPod != "":
		set(metav1.ConditionUnknown, reasonUnmanagedRelays, s.aboutUnmanagedPod())
	case s.relay.Spec.Suspend:
		set(metav1.ConditionTrue, reasonSuspended, "no relay shall run")
	case s.deployment == nil:
		set(metav1.ConditionUnknown, reasonWaitingForRelays, "the relays have not been made yet")
	default:
		set(metav1.ConditionFalse, reasonRelaysNotReady, fmt.Sprintf("no relay is ready: look at the pods of Deployment %q", s.deployment.Name))
	}
}

func (s *scope) setStalled(status *v1alpha1.OutboxRelayStatus) {
	if blocked, ok := errors.AsType[*blockedError](s.problem); ok {
		s.set(status, v1alpha1.ConditionStalled, metav1.ConditionTrue, blocked.reason, blocked.message)
		return
	}
	for _, c := range s.trouble() {
		if c.advice.gravity == needsHuman && !s.relay.Spec.Suspend {
			s.set(status, v1alpha1.ConditionStalled, metav1.ConditionTrue, c.advice.reason, c.advice.say(&s.relay.Spec, c.finding))
			return
		}
	}
	meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionStalled)
}

func (s *scope) setReconciling(status *v1alpha1.OutboxRelayStatus) {
	set := func(reason, message string) {
		s.set(status, v1alpha1.ConditionReconciling, metav1.ConditionTrue, reason, message)
	}
	var waiting *waitingError
	switch {
	case meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled):
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionReconciling)
	case errors.As(s.problem, &waiting):
		set(waiting.reason, waiting.message)
	case s.problem != nil:
		set(reasonRetrying, aboutRetry(s.problem))
	case s.relay.Spec.Suspend && !s.isSuspended():
		set(reasonSuspending, s.aboutSuspension())
	case s.isHeldByPause():
		set(reasonRolloutPaused, rolloutPaused(s.deployment))
	case s.waitsForRelaysOfBefore():
		set(reasonRelaysOfBefore, aboutTable(&s.relay.Spec, finding{code: report.RelaysOfBefore}))
	case s.relay.Spec.Suspend || isRolledOut(s.deployment, s.track.templateGeneration):
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionReconciling)
	case arePodsRefused(s.deployment):
		set(reasonPodsRefused, podsRefused(s.deployment))
	default:
		set(reasonRolloutInProgress, "the relays are being replaced by ones of the current template")
	}
}

// aboutRunning also names what would hold up a change, since no other condition does without one.
func aboutRunning(deployment *appsv1.Deployment) string {
	message := "relays are running"
	if arePodsRefused(deployment) {
		message += "; " + podsRefused(deployment)
	}
	if deployment.Spec.Paused {
		message += "; " + rolloutPaused(deployment)
	}
	return message
}
