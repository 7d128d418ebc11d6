package outboxrelay

import (
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// setReady sets the condition Ready. It runs last, because it summarizes the other conditions.
func (s *relayScope) setReady(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionReady, value, reason, message)
	}
	if stalled := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionStalled); stalled != nil {
		set(metav1.ConditionFalse, stalled.Reason, stalled.Message)
		return
	}
	if s.relay.Spec.Suspend {
		set(metav1.ConditionTrue, conditions.ReasonSuspended, s.suspensionMessage())
		return
	}
	ready := s.deployment != nil && s.deployment.Status.ReadyReplicas > 0
	for _, p := range s.dependencyProblems() {
		if p.row.Recovery == problem.Misconfigured || !ready {
			set(metav1.ConditionFalse, p.row.Reason, p.health.message(&s.relay.Spec, p.row)+s.previousRelaysNote())
			return
		}
	}
	switch {
	case ready:
		set(metav1.ConditionTrue, conditions.ReasonRelaysRunning, runningMessage(s.deployment))
	case meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionProvisioned):
		job := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionProvisioned)
		set(metav1.ConditionFalse, job.Reason, job.Message)
	case s.deployment != nil && arePodsRefused(s.deployment):
		set(metav1.ConditionFalse, conditions.ReasonPodsRefused, children.PodsRefused(s.deployment))
	case s.deployment != nil && isStuck(s.deployment):
		set(metav1.ConditionFalse, conditions.ReasonRelaysNotReady,
			fmt.Sprintf("no relay has become ready: look at the pods of Deployment %q", s.deployment.Name))
	default:
		set(metav1.ConditionFalse, conditions.ReasonRelaysNotReady, "no relay is ready yet")
	}
}

func (s *relayScope) setAvailable(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionAvailable, value, reason, message)
	}
	ready := s.deployment != nil && s.deployment.Status.ReadyReplicas > 0
	switch missing := s.missingRelays(status); {
	case missing != "":
		set(metav1.ConditionTrue, conditions.ReasonRelaysMissing, missing)
	case ready:
		set(metav1.ConditionTrue, conditions.ReasonRelaysRunning, "at least one relay is ready")
	case s.unmanagedPod != "":
		set(metav1.ConditionUnknown, conditions.ReasonUnmanagedRelays, s.unmanagedPodMessage())
	case s.relay.Spec.Suspend:
		set(metav1.ConditionTrue, conditions.ReasonSuspended, "the fleet is scaled to zero")
	case s.deployment == nil:
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "the Deployment does not exist yet")
	default:
		set(metav1.ConditionFalse, conditions.ReasonRelaysNotReady,
			fmt.Sprintf("no relay is ready: look at the pods of Deployment %q", s.deployment.Name))
	}
}

func (s *relayScope) setStalled(status *v1beta1.OutboxRelayStatus) {
	if stalled, ok := errors.AsType[*reconciling.StalledError](s.problem); ok {
		s.set(status, v1beta1.ConditionStalled, metav1.ConditionTrue, stalled.Reason, stalled.Message)
		return
	}
	if reason, message := s.whyRelaysAreStalled(); reason != "" && !s.relay.Spec.Suspend {
		s.set(status, v1beta1.ConditionStalled, metav1.ConditionTrue, reason, message+s.previousRelaysNote())
		return
	}
	meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionStalled)
}

// misconfiguredGracePeriod is how long a misconfiguration may last before the fleet is Stalled. A
// Secret, table or topic that is deployed together with the fleet may appear a little later, and a
// GitOps tool should not report that as a failure.
const misconfiguredGracePeriod = time.Minute

func needsUser(recovery problem.Recovery, lasted time.Duration) bool {
	return recovery == problem.NeedsUser || (recovery == problem.Misconfigured && lasted >= misconfiguredGracePeriod)
}

// whyRelaysAreStalled returns the reason and message of the condition Stalled, or empty strings.
// Only problems of current relays count. The grace period restarts with each new spec, because a
// change such as spec.provision can fix a problem without replacing the relays.
func (s *relayScope) whyRelaysAreStalled() (reason, message string) {
	problems := slices.DeleteFunc(s.dependencyProblems(), func(p dependencyProblem) bool { return p.health.isOutdated })
	specAge := s.now.Sub(s.state.specChangedAt)
	for _, p := range problems {
		if needsUser(p.row.Recovery, min(p.health.lasted, specAge)) {
			return p.row.Reason, p.health.message(&s.relay.Spec, p.row)
		}
	}
	hasKnownCause := len(problems) > 0 || s.problem != nil
	if !hasKnownCause && specAge >= misconfiguredGracePeriod && s.isRolloutStuck() {
		return conditions.ReasonRolloutStuck,
			fmt.Sprintf("no new relay has become ready: look at the pods of Deployment %q", s.deployment.Name)
	}
	return "", ""
}

func (s *relayScope) setReconciling(status *v1beta1.OutboxRelayStatus) {
	set := func(reason, message string) {
		s.set(status, v1beta1.ConditionReconciling, metav1.ConditionTrue, reason, message)
	}
	var waiting *reconciling.WaitingError
	switch {
	case meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionStalled):
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionReconciling)
	case errors.As(s.problem, &waiting):
		set(waiting.Reason, waiting.Message)
	case s.problem != nil:
		set(conditions.ReasonRetrying, children.RetryMessage(s.problem))
	case s.relay.Spec.Suspend && !s.isSuspended():
		set(conditions.ReasonSuspending, s.suspensionMessage())
	case s.isRolloutPaused():
		set(conditions.ReasonRolloutPaused, rolloutPausedMessage(s.deployment))
	case s.waitsForPreviousRelays():
		set(string(problem.RelaysOfBefore), ownershipMessage(&s.relay.Spec, fleetHealth{code: problem.RelaysOfBefore}))
	case s.relay.Spec.Suspend || isRolledOut(s.deployment, s.state.templateGeneration):
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionReconciling)
	case arePodsRefused(s.deployment):
		set(conditions.ReasonPodsRefused, children.PodsRefused(s.deployment)+s.previousRelaysNote())
	default:
		set(conditions.ReasonRolloutInProgress, "relays with the current spec are being rolled out"+s.previousRelaysNote())
	}
}

// runningMessage returns the message of Ready while relays run. It also names obstacles to a future
// rollout, which no other condition reports.
func runningMessage(deployment *appsv1.Deployment) string {
	message := "relays are running"
	if arePodsRefused(deployment) {
		message += "; " + children.PodsRefused(deployment)
	}
	if deployment.Spec.Paused {
		message += "; " + rolloutPausedMessage(deployment)
	}
	return message
}
