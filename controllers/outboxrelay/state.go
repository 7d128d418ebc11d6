package outboxrelay

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/lease"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// relayState is the in-memory state of an OutboxRelay. The parts that must survive a restart are in
// the status too.
type relayState struct {
	// restored is set once the state has been restored from the status.
	restored bool
	// specChangedAt is when the operator first saw specGeneration; zero if that was before its start.
	specGeneration int64
	specChangedAt  time.Time
	// provisionFailure is nil unless the last Job of the current spec has failed.
	provisionFailure *provisionFailure
	// createdRecordedFor is the last Job whose result has been turned into events.
	createdRecordedFor types.UID
	// isRepairJob means that the latest provisioning Job was started because something had gone
	// missing, and not for a new spec.
	isRepairJob bool
	// desired is the number of relays from the last scaling decision, or 0 before the first.
	desired int32
	history scaling.History
	// recent lists the latest size changes, for status.scaling.recent.
	recent []v1beta1.ScaleChange
	// backlog is the last known backlog, even if it was not written to the status. It is nil until the
	// first sample.
	backlog *v1beta1.BacklogStatus
	// eventsInDoubt is the last known count of events that may have been published twice.
	eventsInDoubt *int64
	// insertedAtLastPublish is the table's count of inserts when the relays last reported published
	// events.
	insertedAtLastPublish *int64
	// templateGeneration is the last generation of the Deployment that may have changed its template.
	// Later ones only changed the size. deploymentUID says which Deployment that is.
	templateGeneration int64
	deploymentUID      types.UID
	// size is the Deployment's size as the operator has last left it, and resetReportedAt the time of
	// the last event about another one.
	size            deploymentSize
	resetReportedAt time.Time
	// shortOfRelaysSince is when fewer relays became ready than are wanted, or zero.
	shortOfRelaysSince time.Time
	// annotations are those last applied to the Deployment.
	annotations map[string]string
	lease       lease.Peaks
	// withinFleetLimitSince is when the fleet was first counted among those that its namespace may
	// have, or zero. isAdmitted is set once that can no longer change.
	withinFleetLimitSince time.Time
	isAdmitted            bool
	// upgradeQueued is set once the wait for an upgrade has been logged.
	upgradeQueued bool
	// adoptedRelaysSeen is when relays of an earlier resource of this name last ran.
	adoptedRelaysSeen time.Time
	// commonMetadata is spec.commonMetadata as of the last reconcile.
	commonMetadata v1beta1.CommonMetadata
	// podMonitor is nil until the PodMonitor has been applied or found absent.
	podMonitor   *podMonitorState
	kafkaCluster kafkaClusterState

	// status is the last written status, and statusVersion the resource version after that write.
	status        *v1beta1.OutboxRelayStatus
	statusVersion string
	writtenAt     time.Time
}

// restore rebuilds the state from the status after a restart. It takes the larger size if a crash
// between two writes has left status and Deployment different.
func (s *relayState) restore(relay *v1beta1.OutboxRelay, deployment *appsv1.Deployment) {
	s.restored = true
	s.specGeneration = relay.Status.ObservedGeneration
	s.restoreScaling(relay.Status.Scaling)
	if deployment != nil && deployment.Spec.Replicas != nil {
		s.desired = max(s.desired, *deployment.Spec.Replicas)
	}
	if sample := relay.Status.Backlog; sample != nil && sample.SampledAt != nil {
		s.writtenAt, s.kafkaCluster.recordedUntil = sample.SampledAt.Time, sample.SampledAt.Time
	}
}

// follow resets templateGeneration when it sees a Deployment for the first time, after a restart of
// the operator or a replacement. It has to assume that the last change affected the pod template.
func (s *relayState) follow(deployment *appsv1.Deployment) {
	if deployment != nil && deployment.UID != s.deploymentUID {
		s.deploymentUID, s.templateGeneration, s.size = deployment.UID, deployment.Generation, deploymentSize{}
	}
}

// restoreScaling restores the scaling history from the status after a restart.
func (s *relayState) restoreScaling(last *v1beta1.ScalingStatus) {
	if last == nil {
		return
	}
	if last.DesiredReplicas != nil {
		s.desired = *last.DesiredReplicas
	}
	kept := scaling.Saved{From: valueOf(last.LastScaleFrom), To: valueOf(last.LastScaleTo)}
	if last.LastScaleTime != nil {
		kept.LastScale = last.LastScaleTime.Time
	}
	if last.ScaleUpBlockedUntil != nil {
		kept.BlockedUntil = last.ScaleUpBlockedUntil.Time
	}
	kept.PerRelay, kept.BaselineRate = float64(valueOf(last.PerRelayPerMinute))/60, float64(valueOf(last.BaselinePerMinute))/60
	kept.WithEase = float64(valueOf(last.ProvenPerRelayPerMinute)) / 60
	kept.BaselineHasOutages = last.BaselineHasOutages
	s.history, s.recent = scaling.Restore(kept), last.Recent
}

// newestStatus returns a copy of the resource's status. It prefers the last written status while
// the cache is behind.
func (s *relayState) newestStatus(relay *v1beta1.OutboxRelay) v1beta1.OutboxRelayStatus {
	if s.status == nil {
		return *relay.Status.DeepCopy()
	}
	order, err := resourceversion.CompareResourceVersion(relay.ResourceVersion, s.statusVersion)
	if err == nil && order < 0 {
		return *s.status.DeepCopy()
	}
	return *relay.Status.DeepCopy()
}
