package children

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// A resource's author cannot read the operator's log, so conditions quote the API server.

// maxRefusalLength limits the text that a condition quotes from the API server. It is generous
// because an admission policy's explanation comes last, after the names of the policy and its
// binding.
const maxRefusalLength = 900

var (
	// denial matches the error text of a refusal by a webhook, a ValidatingAdmissionPolicy or a
	// quota. The HTTP status cannot identify these, because webhooks and policies choose their own.
	denial = regexp.MustCompile(`denied (the )?request|(exceeded|failed) quota`)
	// refusedPodName matches the start of a refusal, up to the pod's name. That name differs with each
	// attempt, and would cause a status write each time.
	refusedPodName = regexp.MustCompile(`^(Error creating: |\(combined from similar events\): )*((pods|Pod) "[^"]*" is \w+: )?`)
)

// WriteError converts the error from writing a child object. A rejection becomes a StalledError,
// and a terminating namespace a WaitingError. Any other error is wrapped, and will be retried.
func WriteError(kind string, err error) error {
	switch {
	case apierrors.IsInvalid(err), denial.MatchString(err.Error()):
		return reconciling.Stalled(conditions.ReasonChildRejected, fmt.Sprintf("the API server refuses the %s: %s", kind, cause(err)))
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return reconciling.Waiting(conditions.ReasonChildTerminating, "the namespace is being removed")
	default:
		return fmt.Errorf("write %s: %w", kind, err)
	}
}

// LeaseRefusal returns a StalledError if err says that a quota or a policy refuses the namespace's
// Lease, and otherwise nil.
func LeaseRefusal(err error) *reconciling.StalledError {
	if err == nil {
		return nil
	}
	refusal, _ := errors.AsType[*reconciling.StalledError](WriteError("Lease", err))
	return refusal
}

// RetryMessage is the message of a condition after an error that is retried.
func RetryMessage(err error) string {
	return "the last reconcile failed and will be retried: " + cause(err)
}

// cause returns the API server's message in err, for use in a condition. Other errors are not
// quoted, because they hold addresses that change with each attempt.
func cause(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return "see the operator's log"
	}
	if details := status.Status().Details; details != nil && len(details.Causes) > 0 {
		first := details.Causes[0]
		return reconciling.Truncate(strings.TrimPrefix(first.Field+": "+first.Message, ": "), maxRefusalLength)
	}
	return reconciling.Truncate(status.Status().Message, maxRefusalLength)
}

// PodsRefused returns why the cluster refuses to create the Deployment's pods, or "".
func PodsRefused(deployment *appsv1.Deployment) string {
	for _, c := range deployment.Status.Conditions {
		cannotCreatePods := c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue
		if cannotCreatePods || c.Reason == "ReplicaSetCreateError" {
			return RefusedPodsMessage(deployment, c.Message)
		}
	}
	return ""
}

// RefusedPodsMessage quotes a refusal without the name of the pod.
func RefusedPodsMessage(workload client.Object, refusal string) string {
	return fmt.Sprintf("the cluster refuses pods of %s %q: %s",
		resources.KindOf(workload), workload.GetName(),
		reconciling.Truncate(refusedPodName.ReplaceAllString(refusal, ""), maxRefusalLength))
}
