package outboxrelay

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// selectReports tells the relays of the current spec from previous ones. No relay is current while
// the Deployment is behind the spec, for example until a provisioning Job has succeeded. A fleet
// that only waits for an operator upgrade is not behind.
func (r *reconciler) selectReports(_ context.Context, s *relayScope) error {
	if s.deployment == nil {
		return nil
	}
	deployed := s.deployment.Annotations[annotationSpec]
	spec, err := podSpecHash(&s.relay.Spec, deployed)
	if err != nil {
		return err
	}
	current := ""
	if spec == deployed {
		template := &s.deployment.Spec.Template
		current = resources.Configuration(template.Labels, &template.Spec)
	}
	s.observation = s.polled.For(current)
	return nil
}

// These texts stand in for those that take names from the spec, which would be false if only
// relays with a previous configuration have reported.
const (
	outdatedProblemMessage = "relays with the previous configuration report this problem, and their log has the details"
	outdatedSuccessMessage = "relays with the previous configuration find no problem, and no new relay has checked this yet"
	outdatedTable          = "the previous relays' table"
)

// isRolledOut reports whether all pods have the current template. It ignores the size, because
// scaling is not a rollout.
func isRolledOut(deployment *appsv1.Deployment, templateGeneration int64) bool {
	if deployment == nil {
		return false
	}
	status := deployment.Status
	return status.ObservedGeneration >= templateGeneration && status.UpdatedReplicas > 0 &&
		status.UpdatedReplicas >= status.Replicas
}

func (s *relayScope) isRolloutStuck() bool {
	d := s.deployment
	if d == nil || isRolledOut(d, s.state.templateGeneration) {
		return false
	}
	isStatusCurrent := d.Status.ObservedGeneration >= d.Generation
	// A rollout whose pods the API server refuses to create does not count as stuck.
	return isStatusCurrent && isStuck(d) && !arePodsRefused(d)
}

// previousRelaysNote returns a suffix for messages about a rollout, saying that the previous relays
// still publish. It is empty if there are none.
func (s *relayScope) previousRelaysNote() string {
	if d := s.deployment; d == nil || d.Status.Replicas <= d.Status.UpdatedReplicas {
		return ""
	}
	return s.runningRelaysNote()
}

func (s *relayScope) runningRelaysNote() string {
	if !slices.ContainsFunc(s.observation.Responses, func(r backlog.Response) bool { return r.Report.State == report.Running }) {
		return ""
	}
	return "; the previous relays still publish with the previous spec"
}

func (s *relayScope) isRolloutPaused() bool {
	if s.deployment == nil || s.relay.Spec.Suspend {
		return false
	}
	return s.deployment.Spec.Paused && !isRolledOut(s.deployment, s.state.templateGeneration)
}

func rolloutPausedMessage(deployment *appsv1.Deployment) string {
	return fmt.Sprintf("the rollout is paused, so changes do not reach the relays: run kubectl -n %s rollout resume deployment/%s",
		deployment.Namespace, deployment.Name)
}

func isStuck(deployment *appsv1.Deployment) bool {
	return hasDeploymentCondition(deployment, appsv1.DeploymentProgressing, corev1.ConditionFalse)
}

func arePodsRefused(deployment *appsv1.Deployment) bool {
	return deployment != nil && children.PodsRefused(deployment) != ""
}

func hasDeploymentCondition(deployment *appsv1.Deployment, kind appsv1.DeploymentConditionType, value corev1.ConditionStatus) bool {
	return slices.ContainsFunc(deployment.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
		return c.Type == kind && c.Status == value
	})
}
