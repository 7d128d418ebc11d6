package controllers

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/lease"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// track is the memory of an OutboxRelay. What must survive it (the size, what was
// learned, the last changes) is in status too.
type track struct {
	// started is set once size and last change were taken over from status.
	started bool
	// desired is the size that was decided last; 0 is none yet.
	desired int32
	history scaling.History
	// recent are the last changes of the size, as status has them.
	recent []v1alpha1.ScaleChange
	// backlog is the last known one, written or not; nil is none since the start.
	backlog *v1alpha1.BacklogStatus
	// templateGeneration is the Deployment's generation when its template last
	// changed: later ones only changed the size.
	templateGeneration int64
	// made are the Deployment's annotations as they were applied last.
	made  map[string]string
	lease lease.Memory
	// adoptedRelaysSeen is when relays of an earlier resource of this name last ran.
	adoptedRelaysSeen time.Time
	// monitoring is nil until a PodMonitor was made sure of, or its absence.
	monitoring *monitoring

	// status is what was written last, and statusVersion the resource's version
	// after that: the cache may still show an older one.
	status        *v1alpha1.OutboxRelayStatus
	statusVersion string
	writtenAt     time.Time
}

// start takes the size over. Status and Deployment are written one after the
// other; where they differ, the larger one cannot make the fleet too small.
func (t *track) start(relay *v1alpha1.OutboxRelay, deployment *appsv1.Deployment) {
	t.started = true
	t.rememberScaling(relay.Status.Scaling)
	if deployment != nil && deployment.Spec.Replicas != nil {
		t.desired = max(t.desired, *deployment.Spec.Replicas)
	}
	if look := relay.Status.Backlog; look != nil && look.SampledAt != nil {
		t.writtenAt = look.SampledAt.Time
	}
}

// rememberScaling takes over what must survive a restart: status is the only memory
// that does. What is not there is learned anew.
func (t *track) rememberScaling(last *v1alpha1.ScalingStatus) {
	if last == nil {
		return
	}
	if last.DesiredReplicas != nil {
		t.desired = *last.DesiredReplicas
	}
	kept := scaling.Kept{From: valueOf(last.LastScaleFrom), To: valueOf(last.LastScaleTo)}
	if last.LastScaleTime != nil {
		kept.LastScale = last.LastScaleTime.Time
	}
	if last.ScaleUpBlockedUntil != nil {
		kept.BlockedUntil = last.ScaleUpBlockedUntil.Time
	}
	if last.PerRelayPerMinute != nil {
		kept.PerRelay = float64(*last.PerRelayPerMinute) / 60
	}
	t.history, t.recent = scaling.Remember(kept), last.Recent
}

// newestStatus is the newer of what the cache shows and what was written last.
func (t *track) newestStatus(relay *v1alpha1.OutboxRelay) v1alpha1.OutboxRelayStatus {
	if t.status == nil {
		return *relay.Status.DeepCopy()
	}
	order, err := resourceversion.CompareResourceVersion(relay.ResourceVersion, t.statusVersion)
	if err == nil && order < 0 {
		return *t.status.DeepCopy()
	}
	return *relay.Status.DeepCopy()
}
