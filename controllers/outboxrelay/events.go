package outboxrelay

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

// recordEvents records an event when a condition turns unhealthy, changes its reason or recovers,
// and when the causes of FAILED events change.
func (r *reconciler) recordEvents(relay *v1beta1.OutboxRelay, before, after v1beta1.OutboxRelayStatus) {
	recorded := map[string]bool{}
	for _, info := range conditions.Catalog {
		now := meta.FindStatusCondition(after.Conditions, info.Name)
		if now == nil || !info.Events {
			continue
		}
		was := meta.FindStatusCondition(before.Conditions, info.Name)
		isAlreadyReported := needsAttention(was) && was.Reason == now.Reason && was.Status == now.Status && !hasOtherCauses(*was, *now)
		switch {
		case needsAttention(now) && !isAlreadyReported:
			recorded[now.Reason] = true
			r.events.Eventf(relay, nil, eventTypeOf(now), now.Reason, "Check", "%s", now.Message)
		case now.Status == info.Healthy && !needsAttention(now) && needsAttention(was): // The problem has just cleared.
			r.events.Eventf(relay, nil, corev1.EventTypeNormal, now.Reason, "Check", "%s: %s", info.Name, now.Message)
		}
	}
	if areRelaysMissing(&after) && !areRelaysMissing(&before) { // Available has no other events, because it is False at every start.
		message := meta.FindStatusCondition(after.Conditions, v1beta1.ConditionAvailable).Message
		r.events.Eventf(relay, nil, corev1.EventTypeWarning, conditions.ReasonRelaysMissing, "Check", "%s", message)
	}
	// The loop above may have recorded the same reason.
	stalled := meta.FindStatusCondition(after.Conditions, v1beta1.ConditionStalled)
	previous := valueOf(meta.FindStatusCondition(before.Conditions, v1beta1.ConditionStalled))
	if stalled != nil && !recorded[stalled.Reason] && stalled.Reason != previous.Reason {
		r.events.Eventf(relay, nil, corev1.EventTypeWarning, stalled.Reason, "Reconcile", "%s", stalled.Message)
	}
	r.recordScaleEvent(relay, before, after)
}

// hasOtherCauses reports whether the condition FailedEvents names other causes than it did.
func hasOtherCauses(was, now metav1.Condition) bool {
	if now.Type != v1beta1.ConditionFailedEvents {
		return false
	}
	previous, _ := remedies.CausesAndSteps(was.Message)
	causes, _ := remedies.CausesAndSteps(now.Message)
	return causes != "" && causes != previous
}

func needsAttention(c *metav1.Condition) bool {
	return conditions.IsUnhealthy(c) || conditions.IsWarning(c)
}

// eventTypeOf returns the type of the event for a condition that needs attention. A backlog that
// drains as planned is still over its target, but nobody has to act.
func eventTypeOf(c *metav1.Condition) string {
	if c.Reason == conditions.ReasonCatchingUp {
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// recordCreated records what a Job of spec.provision has created, once for each Job.
func (r *reconciler) recordCreated(s *relayScope, job types.UID, created report.Created) {
	if s.state.createdRecordedFor == job {
		return
	}
	s.state.createdRecordedFor = job
	record := func(eventType, reason, message string) {
		r.events.Eventf(s.relay, nil, eventType, reason, "Provision", "%s", message)
	}
	table, topic := "table "+remedies.TableName(&s.relay.Spec), remedies.TopicName(&s.relay.Spec)
	switch {
	case created.Table && s.state.isRepairJob:
		record(corev1.EventTypeWarning, "TableCreated", "created "+table+" again, empty, because it was missing. "+
			"If it was renamed or moved to another schema, the events in that table are not being published: correct spec.table")
	case created.Table:
		record(corev1.EventTypeNormal, "TableCreated", "created "+table)
	}
	if created.Additions {
		record(corev1.EventTypeNormal, "TableCompleted", "added the missing parts of "+table+"; the Job's log has the statements")
	}
	if len(created.Publications) > 0 {
		record(corev1.EventTypeWarning, "SubscribersNeedDDL", describePublications(created.Publications))
	}
	if created.Topic && created.Replicas > 0 {
		topic += fmt.Sprintf(" (partitions: %d, replicas: %d)", created.Partitions, created.Replicas)
	}
	wanted := valueOf(s.relay.Spec.Provision.Topic)
	warnings := strings.Join(created.TopicWarnings(int(wanted.Partitions), int(wanted.ReplicationFactor)), "; ")
	switch {
	case created.Topic && warnings == "":
		record(corev1.EventTypeNormal, "TopicCreated", "created "+topic)
	case created.Topic:
		record(corev1.EventTypeWarning, "TopicCreated", "created "+topic+"; "+warnings)
	case warnings != "":
		record(corev1.EventTypeWarning, "TopicExists", topic+" already exists; "+warnings)
	}
}

func (r *reconciler) recordScaleEvent(relay *v1beta1.OutboxRelay, before, after v1beta1.OutboxRelayStatus) {
	from, to, changed := scaled(before, after)
	if !changed {
		return
	}
	action := "ScaleUp"
	if to < from {
		action = "ScaleDown"
	}
	reason, message := explainStep(from, to, after.Scaling)
	r.events.Eventf(relay, nil, corev1.EventTypeNormal, reason, action, "%s", message)
}

// explainStep returns the reason and the message of the event for a change of size. The message
// always begins with the two sizes.
func explainStep(from, to int32, status *v1beta1.ScalingStatus) (reason, message string) {
	step := scaling.DescribeStep(from, to)
	switch reason := scaling.Reason(status.Reason); {
	case strings.HasPrefix(status.Message, step):
		return status.Reason, status.Message
	case reason == scaling.Manual, reason == scaling.Suspended, reason == scaling.TableOwnedBy:
		return status.Reason, step + "; " + status.Message
	case len(status.Recent) > 0 && status.Recent[0].To == to:
		// The status write after the step has failed, so the message belongs to a later decision.
		return status.Recent[0].Reason, step
	default:
		return status.Reason, step
	}
}

func scaled(before, after v1beta1.OutboxRelayStatus) (from, to int32, changed bool) {
	was, is := valueOf(before.Scaling).DesiredReplicas, valueOf(after.Scaling).DesiredReplicas
	if was == nil || is == nil {
		return 0, 0, false
	}
	from, to = *was, *is
	return from, to, from != to
}

// The functions below log changes of size, rollouts and upgrades. Package children logs the writes
// to children, and writeStatus the conditions. Nothing is logged for an unchanged fleet.

// logSize logs a decision that changes the size.
func logSize(ctx context.Context, from int32, d scaling.Decision) {
	message := "scaling the fleet"
	switch {
	case from == d.Desired:
		return
	case d.Reason == scaling.Suspended:
		message = "suspending the fleet"
	case from == 0:
		message = "starting the fleet"
	}
	ctrllog.FromContext(ctx).Info(message,
		"from", from, "to", d.Desired, "reason", d.Reason, "limitedBy", d.LimitedBy, "message", d.Message)
}

// logRollout logs a new pod template. The rollout has ended when the condition Reconciling is
// removed.
func logRollout(ctx context.Context, s *relayScope, fleet resources.Fleet, generation int64) {
	if s.deployment == nil || generation == s.state.templateGeneration { // A stale cache shows the change again.
		return
	}
	ctrllog.FromContext(ctx).Info("rollout started",
		"image", fleet.Image, "settings", fleet.Settings, "operatorUpgrade", s.upgrade.StartedAt.Equal(s.now))
}

// logUpgradeQueue logs when a fleet begins to wait for its upgrade.
func logUpgradeQueue(ctx context.Context, s *relayScope) {
	if s.upgrade.Waiting && !s.state.upgradeQueued {
		ctrllog.FromContext(ctx).Info("upgrade queued behind other fleets")
	}
	s.state.upgradeQueued = s.upgrade.Waiting
}
