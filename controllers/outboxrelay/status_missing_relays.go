package outboxrelay

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// missingRelayPatience covers the two to four minutes in which an autoscaler adds a node.
const missingRelayPatience = 5 * time.Minute

// missingRelays says why fewer relays are ready than the operator wants, or returns "". It is
// silent while another condition explains that. A warning in the stored status outlasts a restart.
func (s *relayScope) missingRelays(status *v1beta1.OutboxRelayStatus) string {
	d := s.deployment
	isShort := d != nil && d.Status.ReadyReplicas > 0 && d.Status.ReadyReplicas < valueOf(d.Spec.Replicas)
	if !isShort || !isRolledOut(d, s.state.templateGeneration) || len(s.dependencyProblems()) > 0 {
		s.state.shortOfRelaysSince = time.Time{}
		return ""
	}
	s.state.shortOfRelaysSince = cmp.Or(s.state.shortOfRelaysSince, s.now)
	left := s.state.shortOfRelaysSince.Add(missingRelayPatience).Sub(s.now)
	if left > 0 && !arePodsRefused(d) && !areRelaysMissing(status) {
		s.recheckAfter = min(cmp.Or(s.recheckAfter, left), left)
		return ""
	}
	cause := cmp.Or(children.PodsRefused(d), s.schedulingObstacle, fmt.Sprintf("look at the pods of Deployment %q", d.Name))
	return fmt.Sprintf("only %d of %d relays are ready: %s", d.Status.ReadyReplicas, *d.Spec.Replicas, cause)
}

func areRelaysMissing(status *v1beta1.OutboxRelayStatus) bool {
	return valueOf(meta.FindStatusCondition(status.Conditions, v1beta1.ConditionAvailable)).Reason == conditions.ReasonRelaysMissing
}
