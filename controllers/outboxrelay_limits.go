package controllers

import (
	"context"
	"fmt"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// Limits are what whoever runs the operator allows its users. Zero is no limit.
type Limits struct {
	// Fleets is how many OutboxRelays of one namespace get relays: the oldest.
	Fleets int
	// Replicas is how many relays a fleet has at most.
	Replicas int32
}

// check refuses what elsewhere means no limit, and here would leave no room for any relay.
func (l Limits) check() error {
	if l.Fleets < 0 || l.Replicas < 0 {
		return fmt.Errorf("--max-relays-per-namespace is %d and --max-replicas %d: no limit is 0", l.Fleets, l.Replicas)
	}
	return nil
}

// checkRoom ends the pass where the namespace has no room for the fleet. Relays that it
// has from before the limit was lowered stay as they are: a limit stops nobody's events.
func (r *OutboxRelayReconciler) checkRoom(ctx context.Context, s *scope) error {
	if r.limits.Fleets == 0 {
		return nil
	}
	var list v1alpha1.OutboxRelayList
	if err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list the namespace's resources: %w", err)
	}
	older := 0
	for i := range list.Items {
		if other := &list.Items[i]; other.DeletionTimestamp.IsZero() && isOlder(other, s.relay) {
			older++
		}
	}
	if older < r.limits.Fleets {
		return nil
	}
	return &blockedError{reasonTooManyFleets, fmt.Sprintf(
		"the operator serves the %d oldest OutboxRelays of a namespace, and this one is younger: delete another one, or ask for a higher --max-relays-per-namespace",
		r.limits.Fleets)}
}

// isOlder orders those of one second, as a restored cluster has them, by name.
func isOlder(a, b *v1alpha1.OutboxRelay) bool {
	if order := a.CreationTimestamp.Compare(b.CreationTimestamp.Time); order != 0 {
		return order < 0
	}
	return strings.Compare(a.Name, b.Name) < 0
}

// cap lets the policy decide within what the operator allows.
func (l Limits) cap(p scaling.Policy) scaling.Policy {
	if l.Replicas > 0 {
		p.MinReplicas, p.MaxReplicas = min(p.MinReplicas, l.Replicas), min(p.MaxReplicas, l.Replicas)
	}
	return p
}

// apply keeps a decision within what the operator allows, and says whose limit it was.
func (l Limits) apply(d scaling.Decision, wanted v1alpha1.EffectiveScaling) scaling.Decision {
	if l.Replicas == 0 || d.Desired < l.Replicas {
		return d
	}
	d.Recommended = max(d.Recommended, d.Desired)
	if wanted.Mode == v1alpha1.ScalingAuto {
		d.Recommended = max(d.Recommended, wanted.MinReplicas)
	}
	d.Desired = l.Replicas
	// A user's own limit that is as low is theirs.
	if d.Recommended > l.Replicas && (wanted.Mode == v1alpha1.ScalingManual || wanted.MaxReplicas > l.Replicas) {
		if d.LimitedBy == "" {
			d.Message += fmt.Sprintf("; the operator allows a fleet %d relays", l.Replicas)
		}
		d.LimitedBy = scaling.LimitOperator
	}
	return d
}
