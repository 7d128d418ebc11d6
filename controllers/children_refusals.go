package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// A resource's author cannot read the operator's log, so conditions quote the API server.

// maxRefusalLength leaves room for a policy's text behind the names of the policy and its binding.
const maxRefusalLength = 900

var (
	// denial matches webhooks, ValidatingAdmissionPolicies and quotas. The first two choose their status code.
	denial = regexp.MustCompile(`denied (the )?request|(exceeded|failed) quota`)
	// refusedPodName differs with each attempt, and would cause a status write each time.
	refusedPodName = regexp.MustCompile(`^(Error creating: |\(combined from similar events\): )*((pods|Pod) "[^"]*" is \w+: )?`)
)

// writeError classifies the failure of a write to a child.
func writeError(kind string, err error) error {
	switch {
	case apierrors.IsInvalid(err), denial.MatchString(err.Error()):
		return &stalledError{reasonChildRejected, fmt.Sprintf("the API server refuses the %s: %s", kind, cause(err))}
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return &waitingError{reasonChildTerminating, "the namespace is being removed"}
	default:
		return fmt.Errorf("write %s: %w", kind, err)
	}
}

// leaseRefusal returns nil unless a quota or a policy refuses the Lease of the namespace.
func leaseRefusal(err error) *stalledError {
	if err == nil {
		return nil
	}
	refusal, _ := errors.AsType[*stalledError](writeError("Lease", err))
	return refusal
}

func retryMessage(err error) string {
	return "the last reconcile failed and will be retried: " + cause(err)
}

// cause is the API server's answer. Other errors hold addresses that change with each attempt.
func cause(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return "see the operator's log"
	}
	if details := status.Status().Details; details != nil && len(details.Causes) > 0 {
		first := details.Causes[0]
		return truncate(strings.TrimPrefix(first.Field+": "+first.Message, ": "), maxRefusalLength)
	}
	return truncate(status.Status().Message, maxRefusalLength)
}

func podsRefused(deployment *appsv1.Deployment) string {
	for _, c := range deployment.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue || c.Reason == "ReplicaSetCreateError" {
			return refusedPodsMessage(deployment, c.Message)
		}
	}
	return ""
}

func refusedPodsMessage(workload client.Object, refusal string) string {
	return fmt.Sprintf("the cluster refuses pods of %s %q: %s",
		kindOf(workload), workload.GetName(), truncate(refusedPodName.ReplaceAllString(refusal, ""), maxRefusalLength))
}

// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=list

// findRefusal reads why a Job has no pod. A Job reports that in events only.
func (r *OutboxReplayReconciler) findRefusal(ctx context.Context, s *replayScope) error {
	if s.job == nil || s.hasEnded() || isSuspended(s.job) || s.job.Status.Active > 0 {
		return nil
	}
	var list eventsv1.EventList
	err := r.applier.live.List(ctx, &list, client.InNamespace(s.job.Namespace),
		client.MatchingFields{"regarding.uid": string(s.job.UID), "reason": "FailedCreate"})
	if err != nil || len(list.Items) == 0 {
		return err
	}
	newest := slices.MaxFunc(list.Items, func(a, b eventsv1.Event) int { return lastSeen(a).Compare(lastSeen(b)) })
	if s.pod == nil || lastSeen(newest).After(s.pod.CreationTimestamp.Time) {
		s.refusal = refusedPodsMessage(s.job, newest.Note)
	}
	return nil
}

func lastSeen(e eventsv1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	return cmp.Or(e.DeprecatedLastTimestamp, e.CreationTimestamp).Time
}
