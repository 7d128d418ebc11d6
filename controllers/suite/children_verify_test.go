//go:build verify

//verify:check operator/api_server

package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func TestForeignNetworkPolicyIsKept(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(&networkingv1.NetworkPolicy{ObjectMeta: metav1.ObjectMeta{
		Namespace: f.namespace, Name: "orders-relay", Labels: map[string]string{resources.LabelManagedBy: resources.FieldOwner},
	}})
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitForPolls(2)
	require.True(t, f.child(&networkingv1.NetworkPolicy{}))
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.NetworkPolicy.Mode = v1beta1.ModeCreate })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonForeignObject)
}
