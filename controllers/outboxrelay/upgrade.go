package outboxrelay

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	applyappsv1 "k8s.io/client-go/applyconfigurations/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// These annotations on the Deployment track operator upgrades. annotationSpec is a hash of the
// spec: if the pod template changes while this hash does not, the cause is an upgrade and not the
// user. annotationUpgraded is when the last upgrade began, so that the queue survives a restart.
const (
	annotationSpec     = "outbox.relayfleet.io/made-from-spec"
	annotationUpgraded = "outbox.relayfleet.io/upgraded-at"
)

// retryUpgrade is the requeue interval of a fleet in the upgrade queue.
const retryUpgrade = 15 * time.Second

// mayRollOut reports whether the Deployment may be applied. A change by the user is applied at
// once, while one caused by an operator upgrade waits for its turn in the queue.
func (r *reconciler) mayRollOut(ctx context.Context, s *relayScope, wanted *applyappsv1.DeploymentApplyConfiguration) (bool, error) {
	template, err := children.HashOf(wanted.Spec.Template)
	if err != nil {
		return false, err
	}
	annotations := s.deploymentAnnotations()
	spec, err := podSpecHash(&s.relay.Spec, annotations[annotationSpec])
	if err != nil {
		return false, err
	}
	next := map[string]string{annotationSpec: spec, resources.AnnotationTemplate: template}
	s.upgrade = upgrades.Fleet{Name: client.ObjectKeyFromObject(s.relay), Healthy: s.isHealthy()}
	if s.deployment != nil {
		begun, _ := time.Parse(time.RFC3339, annotations[annotationUpgraded]) // An invalid time counts as never.
		if begun.After(s.now) {
			begun = s.now
		}
		switch {
		case annotations[resources.AnnotationTemplate] == template:
			s.upgrade.StartedAt = begun
		case annotations[annotationSpec] != spec || valueOf(s.deployment.Spec.Replicas) == 0:
		case !resources.IsCreatedFor(s.relay, s.deployment.Spec.Template.Labels): // Adopted relays do not report to this resource.
		default:
			s.upgrade.Waiting, s.upgrade.StartedAt = true, begun
			if !r.upgrades.Begin(ctx, s.now, s.upgrade) {
				return false, nil
			}
			s.upgrade = upgrades.Fleet{Name: s.upgrade.Name, StartedAt: s.now}
		}
	}
	if !s.upgrade.StartedAt.IsZero() {
		next[annotationUpgraded] = s.upgrade.StartedAt.UTC().Format(time.RFC3339)
	}
	wanted.WithAnnotations(next)
	return true, nil
}

// deploymentAnnotations returns the Deployment's annotations. It prefers those that were applied
// last, because the cache may be behind and users can edit annotations.
func (s *relayScope) deploymentAnnotations() map[string]string {
	if s.state.annotations != nil || s.deployment == nil {
		return s.state.annotations
	}
	return s.deployment.Annotations
}

// podRelevantSpec drops the fields that do not affect pods. If such a field is forgotten here, the
// only harm is that editing it lets a pending upgrade skip the queue.
func podRelevantSpec(spec *v1beta1.OutboxRelaySpec) v1beta1.OutboxRelaySpec {
	part := *spec
	part.Replicas, part.Suspend, part.Provision = nil, false, v1beta1.Provision{}
	part.Scaling, part.Backlog = v1beta1.Scaling{}, v1beta1.BacklogLimits{}
	part.PodMonitor, part.NetworkPolicy = v1beta1.PodMonitor{}, v1beta1.NetworkPolicy{}
	part.Pod, part.CommonMetadata = resources.PodOverrides(spec), v1beta1.CommonMetadata{}
	return part
}

func (s *relayScope) isHealthy() bool {
	d := s.deployment
	if d == nil {
		return false
	}
	runsCurrentRelays := d.Status.ReadyReplicas > 0 && isRolledOut(d, s.state.templateGeneration)
	return valueOf(d.Spec.Replicas) == 0 || runsCurrentRelays
}

// reportUpgrade passes the fleet's state to the upgrade queue.
func (r *reconciler) reportUpgrade(ctx context.Context, s *relayScope) {
	if s.upgrade.Name.Name == "" {
		r.upgrades.Blocked(ctx, s.now, client.ObjectKeyFromObject(s.relay))
		return
	}
	logUpgradeQueue(ctx, s)
	s.upgrade.Healthy = s.isHealthy() && !s.refused
	r.upgrades.Report(ctx, s.now, s.upgrade)
}

// checkImage detects a pinned image that is older than a field of the spec. Its relays report the
// unknown settings and never become ready, so the previous relays keep running.
func (r *reconciler) checkImage(_ context.Context, s *relayScope) error {
	refused := s.observation.Refused(s.settings.Hash)
	if len(refused) == 0 {
		return nil
	}
	// Reports are not trusted: quote only settings that the operator wrote.
	named := slices.DeleteFunc(refused, func(path string) bool { return !settings.Sets(s.settings.Content, path) })
	what := "the settings of this spec"
	if len(named) > 0 {
		what = strings.Join(named, ", ")
	}
	pinned := "spec.image"
	if s.relay.Spec.Image == "" {
		pinned = "the operator's --relay-image"
	}
	return reconciling.Stalled(conditions.ReasonImageTooOld, fmt.Sprintf(
		"the relays' image is too old for %s: set %s to a newer image, or remove the setting; running relays keep their previous settings",
		what, pinned))
}

// fleetsIn lists the fleets in the namespaces that this operator owns.
func fleetsIn(reader client.Reader, namespaceOwner *namespaces.Owner) func(context.Context) ([]types.NamespacedName, error) {
	return func(ctx context.Context) (names []types.NamespacedName, err error) {
		var list v1beta1.OutboxRelayList
		if err := reader.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list resources: %w", err)
		}
		for i := range list.Items {
			if relay := &list.Items[i]; relay.DeletionTimestamp.IsZero() && !namespaceOwner.Lost(relay.Namespace) {
				names = append(names, client.ObjectKeyFromObject(relay))
			}
		}
		return names, nil
	}
}
