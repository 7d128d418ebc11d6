package outboxrelay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// provisioning is the condition Provisioned of one reconcile.
type provisioning struct {
	status          metav1.ConditionStatus
	reason, message string
	// succeededFor is set when the Job has succeeded.
	succeededFor string
}

// provisionFailure outlasts its Job, so that the conditions do not change while the next one runs.
type provisionFailure struct {
	reason, message string
	recovery        problem.Recovery
	// since is when the first of the Jobs failed.
	since time.Time
}

// provision holds a new pod template back until the table and the topic are ready for it. The relays that run can still be scaled.
func (r *reconciler) provision(ctx context.Context, s *relayScope) error {
	if s.relay.Spec.Provision == (v1alpha1.Provision{}) {
		return r.removeProvisionJob(ctx, s, false)
	}
	inputs, err := children.HashOf(resources.ProvisionInputs(&s.relay.Spec))
	if err != nil {
		return err
	}
	isDone := s.state.newestStatus(s.relay).ProvisionedFor == inputs
	switch {
	case isDone && (s.relay.Spec.Suspend || !s.lacksProvisioned()):
		s.provisioning, s.state.provisionFailure = provisioned(inputs), nil
		return r.removeProvisionJob(ctx, s, true)
	case s.relay.Spec.Suspend:
		s.provisioning = provisioning{status: metav1.ConditionUnknown, reason: conditions.ReasonSuspended, message: "the fleet is suspended"}
		return r.removeProvisionJob(ctx, s, false)
	}
	if err = r.runProvisionJob(ctx, s, inputs, isDone); err == nil && !isDone {
		err = s.provisionProblem()
	}
	// A fleet that was suspended has its new template already, so it must not grow from zero.
	if err != nil && s.deployment != nil && valueOf(s.deployment.Spec.Replicas) > 0 {
		err = errors.Join(err, r.applySize(ctx, s))
	}
	return err
}

func provisioned(inputs string) provisioning {
	return provisioning{metav1.ConditionTrue, conditions.ReasonProvisioned, "what spec.provision names exists", inputs}
}

// lacksProvisioned is true if relays miss what another run would make, as in a new database.
func (s *relayScope) lacksProvisioned() bool {
	p, creatable := s.relay.Spec.Provision, []problem.Code{problem.TableMissing, problem.ColumnsMissing, problem.PermissionDenied}
	return p.Table != nil && slices.Contains(creatable, schemaHealth(s.observation).code) ||
		p.Topic != nil && brokerHealth(s.observation).code == problem.TopicMissing
}

// provisionProblem is nil once the Job has succeeded.
func (s *relayScope) provisionProblem() error {
	p, failure := s.provisioning, s.state.provisionFailure
	switch {
	case p.status == metav1.ConditionTrue:
		return nil
	case failure != nil && needsUser(failure.recovery, s.now.Sub(failure.since)):
		return reconciling.Stalled(p.reason, p.message+s.runningRelaysNote())
	default:
		return reconciling.Waiting(p.reason, p.message+s.runningRelaysNote())
	}
}

// recordProvisionFailure keeps the time of the first failure.
func (s *relayScope) recordProvisionFailure(reason, message string, recovery problem.Recovery) {
	since := s.now
	if last := s.state.provisionFailure; last != nil && last.reason == reason {
		since = last.since
	}
	s.state.provisionFailure = &provisionFailure{reason, message, recovery, since}
}

// unfinishedProvisioning names the last failure, if there was one.
func (s *relayScope) unfinishedProvisioning() provisioning {
	if failure := s.state.provisionFailure; failure != nil {
		return provisioning{status: metav1.ConditionFalse, reason: failure.reason, message: failure.message}
	}
	message := fmt.Sprintf("Job %q creates what is missing", resources.ProvisionName(s.relay))
	return provisioning{status: metav1.ConditionFalse, reason: conditions.ReasonProvisioning, message: message}
}

// setProvisioned leaves the condition as it is if an earlier step has failed.
func (s *relayScope) setProvisioned(status *v1alpha1.OutboxRelayStatus) {
	switch p := s.provisioning; {
	case s.relay.Spec.Provision == v1alpha1.Provision{}:
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionProvisioned)
		status.ProvisionedFor = ""
	case p.reason != "":
		s.set(status, v1alpha1.ConditionProvisioned, p.status, p.reason, p.message)
		status.ProvisionedFor = cmp.Or(p.succeededFor, status.ProvisionedFor)
	}
}
