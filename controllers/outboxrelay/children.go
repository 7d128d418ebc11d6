package outboxrelay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func (r *reconciler) hasForbiddenCloudRole(s *relayScope) bool {
	return r.limits.ForbidCloudRoles && resources.BindsCloudRole(&s.relay.Spec)
}

// applyServiceAccount applies the relays' ServiceAccount. If the operator forbids cloud roles, it
// removes an AWS role that was bound earlier.
func (r *reconciler) applyServiceAccount(ctx context.Context, s *relayScope) error {
	account := resources.ServiceAccount(s.relay)
	if r.hasForbiddenCloudRole(s) {
		delete(account.Annotations, resources.AnnotationAWSRole)
	}
	return r.applier.Apply(ctx, s.relay, account, &corev1.ServiceAccount{})
}

func (r *reconciler) checkCloudRole(_ context.Context, s *relayScope) error {
	if !r.hasForbiddenCloudRole(s) {
		return nil
	}
	return reconciling.Stalled(conditions.ReasonCloudRoleForbidden,
		"the operator runs with --forbid-cloud-roles: remove spec.serviceAccount, identity.azure and identity.google; "+
			"for AWS, an administrator can bind the role to the service account "+resources.Name(s.relay))
}

// removeForbiddenCloudRole takes a forbidden cloud role away from the fleet's pods. It runs even
// after a failed step, so that a fleet with another problem loses its role too.
func (r *reconciler) removeForbiddenCloudRole(ctx context.Context, s *relayScope) error {
	if !r.hasForbiddenCloudRole(s) {
		return nil
	}
	err := r.removeProvisionJob(ctx, s, false)
	if s.deployment == nil {
		return err
	}
	return errors.Join(err, r.applyServiceAccount(ctx, s), r.removeIdentityTokens(ctx, s))
}

// removeIdentityTokens removes the tokens for Azure and Google from the pod template. The
// Deployment must replace all pods at once. Pods without a token never become ready, so a gradual
// rollout would keep the previous ReplicaSet, which goes on making pods with a token.
func (r *reconciler) removeIdentityTokens(ctx context.Context, s *relayScope) error {
	changed := s.deployment.DeepCopy()
	if !resources.RemoveIdentityTokens(&changed.Spec.Template.Spec) {
		return nil
	}
	if rollout := changed.Spec.Strategy.RollingUpdate; rollout != nil {
		rollout.MaxUnavailable = new(intstr.FromString("100%"))
	}
	if err := r.applier.Patch(ctx, s.deployment, changed); err != nil {
		return err
	}
	s.deployment = changed
	return nil
}

// maxSettingsProblemsLength limits the message about invalid settings. It has room for about five
// problems, which one wrong preset can cause.
const maxSettingsProblemsLength = 900

// applySettings renders the relays' settings and applies their ConfigMap. Invalid settings make the
// resource Stalled instead. The CRD cannot catch them all, because some rules depend on the preset.
func (r *reconciler) applySettings(ctx context.Context, s *relayScope) error {
	var err error
	s.settings, err = resources.RenderSettings(s.relay)
	if err != nil {
		problems := reconciling.Truncate(strings.ReplaceAll(err.Error(), "\n", "; "), maxSettingsProblemsLength)
		stalled := reconciling.Stalled(conditions.ReasonSettingsInvalid,
			"the spec results in invalid relay "+problems+s.runningRelaysNote())
		return errors.Join(stalled, r.scaleRunningRelays(ctx, s))
	}
	err = r.applier.Apply(ctx, s.relay, resources.ConfigMap(s.relay, s.settings), &corev1.ConfigMap{})
	if _, refused := errors.AsType[*reconciling.StalledError](err); refused && s.deployment != nil {
		return errors.Join(err, r.applySize(ctx, s)) // Keep scaling the relays on their old settings.
	}
	return err
}

func (r *reconciler) applyDeployment(ctx context.Context, s *relayScope) error {
	fleet := r.image.Fleet(s.relay, s.settings)
	fleet.Replicas, fleet.ReplaceAtOnce = s.decision.Desired, s.hasAdoptedRelays
	wanted := resources.Deployment(s.relay, fleet)
	if allowed, err := r.mayRollOut(ctx, s, wanted); err != nil {
		return err
	} else if !allowed {
		return r.applySize(ctx, s)
	}
	var deployment appsv1.Deployment
	if err := r.applier.Apply(ctx, s.relay, wanted, &deployment); err != nil {
		s.refused = s.deployment != nil
		if s.refused { // The existing relays can still be scaled.
			err = errors.Join(err, r.applySize(ctx, s))
		}
		return err
	}
	if s.deployment == nil || !equality.Semantic.DeepEqual(s.deployment.Spec.Template, deployment.Spec.Template) {
		logRollout(ctx, s, fleet, deployment.Generation)
		s.state.templateGeneration = deployment.Generation
		if s.upgrade.StartedAt.Equal(s.now) {
			r.events.Eventf(s.relay, nil, corev1.EventTypeNormal, "Upgraded", "Upgrade", "upgrading the relays to the operator's version")
		}
	}
	s.state.annotations = deployment.Annotations
	s.deployment = &deployment
	return nil
}

// scaleRunningRelays keeps scaling the existing relays while a new spec cannot be rolled out. A
// fleet at zero replicas stays there, because its old pod template may no longer match the table or
// the topic.
func (r *reconciler) scaleRunningRelays(ctx context.Context, s *relayScope) error {
	if s.deployment == nil || valueOf(s.deployment.Spec.Replicas) == 0 {
		return nil
	}
	return r.applySize(ctx, s)
}

// applySize scales the Deployment without changing its pod template.
func (r *reconciler) applySize(ctx context.Context, s *relayScope) error {
	s.settings = resources.SettingsOf(s.deployment)
	if valueOf(s.deployment.Spec.Replicas) == s.decision.Desired {
		return nil
	}
	sized := s.deployment.DeepCopy()
	sized.Spec.Replicas = new(s.decision.Desired)
	if err := r.applier.Patch(ctx, s.deployment, sized); err != nil {
		return err
	}
	s.deployment = sized
	return nil
}

// removeOldSettings deletes old settings ConfigMaps, but keeps the newest few for a rollback.
// During a rollout it keeps all, because relays of any older template may have to restart.
func (r *reconciler) removeOldSettings(ctx context.Context, s *relayScope) error {
	if !isRolledOut(s.deployment, s.state.templateGeneration) {
		return nil
	}
	var list corev1.ConfigMapList
	err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace),
		client.MatchingLabels(resources.Selector(s.relay)))
	if err != nil {
		return fmt.Errorf("list settings: %w", err)
	}
	old := slices.DeleteFunc(list.Items, func(c corev1.ConfigMap) bool {
		return c.Name == s.settings.Name || !resources.Owns(s.relay, &c)
	})
	slices.SortFunc(old, func(a, b corev1.ConfigMap) int {
		if order := b.CreationTimestamp.Compare(a.CreationTimestamp.Time); order != 0 {
			return order
		}
		return strings.Compare(a.Name, b.Name)
	})
	for i := resources.KeptSettings - 1; i < len(old); i++ {
		if err := r.applier.Delete(ctx, &old[i]); err != nil {
			return fmt.Errorf("delete old settings: %w", err)
		}
	}
	return nil
}

func (r *reconciler) applyDisruptionBudget(ctx context.Context, s *relayScope) error {
	return r.applier.Apply(ctx, s.relay, resources.DisruptionBudget(s.relay), &policyv1.PodDisruptionBudget{})
}

func (r *reconciler) applyNetworkPolicy(ctx context.Context, s *relayScope) error {
	if s.relay.Spec.NetworkPolicy.Mode == v1beta1.ModeCreate {
		return r.applier.Apply(ctx, s.relay, resources.NetworkPolicy(s.relay, r.namespace), &networkingv1.NetworkPolicy{})
	}
	var policy networkingv1.NetworkPolicy
	err := r.client.Get(ctx, types.NamespacedName{Namespace: s.relay.Namespace, Name: resources.Name(s.relay)}, &policy)
	if err != nil {
		return client.IgnoreNotFound(err)
	}
	return r.remove(ctx, s.relay, &policy)
}

// remove deletes the object if the resource owns it.
func (r *reconciler) remove(ctx context.Context, relay *v1beta1.OutboxRelay, object client.Object) error {
	if err := r.applier.Adopt(ctx, relay, object); err != nil {
		return err
	}
	if !resources.Owns(relay, object) || object.GetDeletionTimestamp() != nil {
		return nil
	}
	if err := r.applier.Delete(ctx, object); err != nil {
		return fmt.Errorf("delete %s: %w", resources.KindOf(object), err)
	}
	return nil
}
