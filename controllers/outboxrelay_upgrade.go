package controllers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	applyappsv1 "k8s.io/client-go/applyconfigurations/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/territory"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// A Deployment carries what its relays were made from, so that a new operator can tell
// its own wish for other pods from the user's, and when it was last replaced because of
// an operator's wish, so that the order goes on after a restart.
const (
	annotationSpec     = "outbox.relayfleet.io/made-from-spec"
	annotationTemplate = "outbox.relayfleet.io/made-from-template"
	annotationUpgraded = "outbox.relayfleet.io/upgraded-at"
)

// retryUpgrade is when a fleet that waits for its turn is looked at although nothing
// has told of it.
const retryUpgrade = 15 * time.Second

// takeTurn says whether the wanted Deployment may be applied now. What the user wants
// is; what only a new operator wants waits for its turn.
func (r *OutboxRelayReconciler) takeTurn(ctx context.Context, s *scope, wanted *applyappsv1.DeploymentApplyConfiguration) (bool, error) {
	template, err := hashOf(wanted.Spec.Template)
	if err != nil {
		return false, err
	}
	spec, err := hashOf(rollingSpec(&s.relay.Spec))
	if err != nil {
		return false, err
	}
	marks := map[string]string{annotationSpec: spec, annotationTemplate: template}
	s.upgrade = upgrades.Fleet{Name: client.ObjectKeyFromObject(s.relay), Well: s.runsWell()}
	if s.deployment != nil {
		made := s.deployment.Annotations
		if s.track.made != nil { // The cache may be behind, and anybody may have written annotations.
			made = s.track.made
		}
		begun, _ := time.Parse(time.RFC3339, made[annotationUpgraded]) // What is no time was never.
		if begun.After(s.now) {
			begun = s.now
		}
		switch {
		case made[annotationTemplate] == template:
			s.upgrade.Begun = begun
		case s.changedByUser(made[annotationSpec], spec) || valueOf(s.deployment.Spec.Replicas) == 0:
		case !isMadeFor(s.relay, s.deployment.Spec.Template.Labels): // Adopted relays do not report to this resource.
		default:
			s.upgrade.Waits, s.upgrade.Begun = true, begun
			if !r.upgrades.Begin(ctx, s.now, s.upgrade) {
				return false, nil
			}
			s.upgrade = upgrades.Fleet{Name: s.upgrade.Name, Begun: s.now}
		}
	}
	if !s.upgrade.Begun.IsZero() {
		marks[annotationUpgraded] = s.upgrade.Begun.UTC().Format(time.RFC3339)
	}
	wanted.WithAnnotations(marks)
	return true, nil
}

// changedByUser says whether the user wants other relays than those that run. Where a
// Deployment does not say what it was made from, the status says whether it is behind.
func (s *scope) changedByUser(before, now string) bool {
	if before == "" {
		return s.relay.Status.ObservedGeneration != s.relay.Generation
	}
	return before != now
}

// rollingSpec is the part of a spec that the relays are made from. A field that is
// forgotten here costs no more than an upgrade before its turn.
func rollingSpec(spec *v1alpha1.OutboxRelaySpec) v1alpha1.OutboxRelaySpec {
	part := *spec
	part.Replicas, part.Suspend = nil, false
	part.Scaling, part.Backlog = v1alpha1.Scaling{}, v1alpha1.BacklogLimits{}
	part.PodMonitor, part.NetworkPolicy = v1alpha1.PodMonitor{}, v1alpha1.NetworkPolicy{}
	return part
}

func (s *scope) runsWell() bool {
	d := s.deployment
	return d != nil && (valueOf(d.Spec.Replicas) == 0 || d.Status.ReadyReplicas > 0 && isRolledOut(d, s.track.templateGeneration))
}

// reportUpgrade tells the queue how the fleet stands after the pass.
func (r *OutboxRelayReconciler) reportUpgrade(ctx context.Context, s *scope) {
	if s.upgrade.Name.Name == "" {
		r.upgrades.Blocked(ctx, s.now, client.ObjectKeyFromObject(s.relay))
		return
	}
	s.upgrade.Well = s.runsWell() && !s.refused
	r.upgrades.Report(ctx, s.now, s.upgrade)
}

// checkImage asks whether the relays know their settings: an image that somebody has
// pinned may be older than a field of the spec. The new relays say so and do nothing, so
// that they never become ready and those of before go on with their settings.
func (r *OutboxRelayReconciler) checkImage(_ context.Context, s *scope) error {
	refused := s.observation.Refused(s.settings.Hash)
	if len(refused) == 0 {
		return nil
	}
	// The words of a report are believed only where they are the operator's own.
	named := slices.DeleteFunc(refused, func(path string) bool { return !settings.Sets(s.settings.Content, path) })
	what := "the settings that the spec makes"
	if len(named) > 0 {
		what = strings.Join(named, ", ")
	}
	pinned := "spec.image"
	if s.relay.Spec.Image == "" {
		pinned = "the operator's --relay-image"
	}
	return &blockedError{reasonImageTooOld, fmt.Sprintf(
		"the relays' image is too old for %s: let %s be a newer one, or do without; relays that run already go on as they were",
		what, pinned)}
}

// fleetsIn lists the fleets that the operator looks after.
func fleetsIn(reader client.Reader, lands *territory.Territory) func(context.Context) ([]types.NamespacedName, error) {
	return func(ctx context.Context) (names []types.NamespacedName, err error) {
		var list v1alpha1.OutboxRelayList
		if err := reader.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list resources: %w", err)
		}
		for i := range list.Items {
			if relay := &list.Items[i]; relay.DeletionTimestamp.IsZero() && !lands.Lost(relay.Namespace) {
				names = append(names, client.ObjectKeyFromObject(relay))
			}
		}
		return names, nil
	}
}
