package outboxrelay

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

// Limits are the administrator's limits on fleets. Zero means no limit.
type Limits struct {
	// Fleets is the maximum number of fleets per namespace. The oldest OutboxRelays take
	// precedence.
	Fleets int
	// Replicas is how many relays a fleet has at most.
	Replicas int32
	// ForbidCloudRoles refuses spec.serviceAccount, and the identities of Azure and Google.
	ForbidCloudRoles bool
}

// check refuses negative values: other tools read them as no limit, but here no relay would run.
func (l Limits) check() error {
	if l.Fleets < 0 || l.Replicas < 0 {
		return fmt.Errorf("--max-relays-per-namespace is %d and --max-replicas %d: use 0 for no limit", l.Fleets, l.Replicas)
	}
	return nil
}

// admissionDelay is how long a fleet must stay within the namespace's limit before its reconciles
// stop counting the others. Only an older fleet could displace it, and by then the cache has all
// that were created in the same second.
const admissionDelay = time.Minute

// checkFleetLimit sets the condition Stalled on a resource beyond the namespace's limit. Its
// existing relays keep publishing.
func (r *reconciler) checkFleetLimit(ctx context.Context, s *relayScope) error {
	if r.limits.Fleets == 0 || s.state.isAdmitted {
		return nil
	}
	var list v1beta1.OutboxRelayList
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
		s.state.withinFleetLimitSince = cmp.Or(s.state.withinFleetLimitSince, s.now)
		s.state.isAdmitted = s.now.Sub(s.state.withinFleetLimitSince) >= admissionDelay
		return nil
	}
	return reconciling.Stalled(conditions.ReasonTooManyFleets, fmt.Sprintf(
		"the operator runs only the %d oldest OutboxRelays in a namespace, and this one is newer: "+
			"delete another one, or ask for a higher --max-relays-per-namespace",
		r.limits.Fleets))
}

// isOlder reports whether a was created before b. It breaks ties by name, because a restore creates
// many resources in one second.
func isOlder(a, b *v1beta1.OutboxRelay) bool {
	if order := a.CreationTimestamp.Compare(b.CreationTimestamp.Time); order != 0 {
		return order < 0
	}
	return strings.Compare(a.Name, b.Name) < 0
}
