package outboxrelay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func (r *reconciler) writeStatus(ctx context.Context, s *relayScope) error {
	before := s.state.newestStatus(s.relay)
	after := s.status(before)
	wrongTopics := s.observation.WrongTopics(s.relay.Spec.EffectiveTopic())
	r.metrics.set(client.ObjectKeyFromObject(s.relay), fleetSnapshot{after, s.upgrade.Waiting, wrongTopics})
	if !shouldWriteStatus(before, after, s.now.Sub(s.state.writtenAt)) {
		return nil
	}
	// The point is added after the check, so that it never causes a write.
	after.ChartData = chartdata.Encode(extendedHistory(after, s.now))
	base := s.relay.DeepCopy()
	base.Status = before
	changed := base.DeepCopy()
	changed.Status = after
	err := r.client.Status().Patch(ctx, changed, client.MergeFrom(base), client.FieldOwner(resources.FieldOwner))
	if apierrors.IsNotFound(err) {
		return nil // It was deleted meanwhile.
	}
	if err != nil {
		return fmt.Errorf("write status: %w", err)
	}
	s.state.status, s.state.statusVersion, s.state.writtenAt = changed.Status.DeepCopy(), changed.ResourceVersion, s.now
	reconciling.LogConditions(ctx, before.Conditions, after.Conditions)
	r.recordEvents(s.relay, before, after)
	return nil
}

func (s *relayScope) status(before v1beta1.OutboxRelayStatus) v1beta1.OutboxRelayStatus {
	status := *before.DeepCopy()
	if !reconciling.IsRetried(s.problem) {
		status.ObservedGeneration = s.relay.Generation
	}
	s.setRelays(&status)
	s.setBacklog(&status)
	s.setEventsInDoubt(&status)
	s.setTopic(&status)
	s.setScaling(&status)
	s.setLease(&status)
	for _, set := range []func(*v1beta1.OutboxRelayStatus){
		s.setProvisioned,
		s.forgetOutdatedJobFailure,
		s.setDatabaseReachable,
		s.setSchemaValid,
		s.setTableOwned,
		s.setBrokerReachable,
		s.setSchemaRegistryReachable,
		s.setPublishing,
		s.setBacklogKnown,
		s.setBacklogWithinTarget,
		s.setBacklogOverLimit,
		s.setFailedEvents,
		s.setScalingActive,
		s.setScalingLimited,
		s.setLeaseSafe,
		s.setKeyOrderKept,
		s.setNotificationsHeard,
		s.setSpansExported,
		s.warnOfRefusedCredentials,
		s.setAvailable,
		s.setStalled,
		s.setReconciling,
		s.setReady,
		s.blameMissingIndexes,
		putReadyFirst,
		s.setSummary,
	} {
		set(&status)
	}
	return status
}

// forgetOutdatedJobFailure replaces the failure of a Job for an earlier spec. It would otherwise
// stay for as long as a new mistake keeps the provision step from running.
func (s *relayScope) forgetOutdatedJobFailure(status *v1beta1.OutboxRelayStatus) {
	c := valueOf(meta.FindStatusCondition(status.Conditions, v1beta1.ConditionProvisioned))
	if c.Status == metav1.ConditionFalse && c.ObservedGeneration != s.relay.Generation {
		s.set(status, c.Type, c.Status, conditions.ReasonProvisioning, "no Job has run for the current spec yet")
	}
}

// putReadyFirst moves Ready to where a reader of kubectl describe looks first.
func putReadyFirst(status *v1beta1.OutboxRelayStatus) {
	all := status.Conditions
	if i := slices.IndexFunc(all, func(c metav1.Condition) bool { return c.Type == v1beta1.ConditionReady }); i > 0 {
		status.Conditions = slices.Concat(all[i:i+1], all[:i], all[i+1:])
	}
}

// spares returns the number of relays without shards. At least one ready relay counts as working,
// because a spare may have taken over since its last report.
func (s *relayScope) spares() int32 {
	if s.deployment == nil {
		return 0
	}
	return max(0, min(s.observation.Spares(), s.deployment.Status.ReadyReplicas-1))
}

func (s *relayScope) setRelays(status *v1beta1.OutboxRelayStatus) {
	status.SpareReplicas = s.spares()
	status.Selector = resources.Selector(s.relay).String()
	status.Version = cmp.Or(s.observation.Versions(), status.Version)
	if s.deployment == nil {
		status.Replicas, status.ReadyReplicas = nil, nil
		return
	}
	status.Replicas = new(s.deployment.Status.Replicas)
	status.ReadyReplicas = new(s.deployment.Status.ReadyReplicas)
	if containers := s.deployment.Spec.Template.Spec.Containers; len(containers) > 0 {
		status.Image = containers[0].Image
	}
}

// set sets a condition. The message should not contain numbers that keep changing, because each new
// message causes a status write.
func (s *relayScope) set(status *v1beta1.OutboxRelayStatus, condition string, value metav1.ConditionStatus, reason, message string) {
	meta.SetStatusCondition(&status.Conditions, metav1.Condition{
		Type: condition, Status: value, Reason: reason, Message: message,
		ObservedGeneration: s.relay.Generation, LastTransitionTime: metav1.NewTime(s.now),
	})
}

// statusTime truncates to whole seconds, as the API server does.
func statusTime(t time.Time) metav1.Time { return metav1.NewTime(t.UTC().Truncate(time.Second)) }

func valueOf[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}

// setSummary fills in status.summary. It runs after the conditions are set.
func (s *relayScope) setSummary(status *v1beta1.OutboxRelayStatus) {
	spec := &s.relay.Spec
	headline := conditions.Headline(spec, status, conditions.Problems(spec, status))
	status.Summary = &v1beta1.Summary{State: string(headline.State), Reason: headline.Reason, Ordering: spec.EffectiveOrderingMode()}
	if b := status.Backlog; conditions.IsSampled(status) {
		status.Summary.LagSeconds = b.OldestEligibleAgeSeconds
		status.Summary.Blocked = b.Blocked
		status.Summary.OldestUnsentSeconds = b.OldestUnsentAgeSeconds
	}
	if catchingUp(status) != nil {
		status.Summary.DrainSeconds = valueOf(status.Scaling).EstimatedDrainSeconds
	}
}
