package plugin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

const scaleByHand = "`kubectl scale deployment -n \\S+ -l app.kubernetes.io/component=relay,app.kubernetes.io/instance=orders,app.kubernetes.io/name=relayfleet --replicas=0 --kubeconfig "

func TestSuspendWaitsUntilTheRelaysHaveStopped(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	deployment := plugintest.Deployment(t, relay)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: relay.Namespace, Name: "a", Labels: resources.Selector(relay)}, Spec: deployment.Spec.Template.Spec}
	require.NoError(t, plugintest.Admin.Create(t.Context(), pod))
	suspend := func(timeout string) (string, error) {
		return run(t, "suspend", "orders", "-n", relay.Namespace, "--timeout", timeout)
	}
	out, err := suspend("0")
	require.NoError(t, err)
	assert.Contains(t, out, "may still be running")
	out, err = suspend("1ms")
	assert.Regexp(t, "have not stopped: the wait timed out.*"+scaleByHand, err)
	assert.Empty(t, out)

	deployment.Spec.Replicas = new(int32(0))
	require.NoError(t, plugintest.Admin.Update(t.Context(), deployment))
	_, err = suspend("1ms")
	require.ErrorContains(t, err, "kubectl describe pods", "a pod is left")

	time.AfterFunc(300*time.Millisecond, func() { assert.NoError(t, plugintest.Admin.Delete(t.Context(), pod)) })
	out, err = suspend("1m")
	require.NoError(t, err)
	assert.Contains(t, out, "its relays have stopped")
}

func TestSuspendWithoutAnOperatorSaysHowToStopTheRelays(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	plugintest.Deployment(t, relay)
	plugintest.AbandonNamespace(t, relay.Namespace)
	_, err := run(t, "suspend", "orders", "-n", relay.Namespace)
	assert.Regexp(t, "have not stopped: no operator serves this namespace.*"+scaleByHand, err)
	out, err := run(t, "status", "orders", "-n", relay.Namespace)
	require.NoError(t, err)
	assert.Regexp(t, "(?s)OperatorGone.*"+scaleByHand, out)
}

func TestSuspendWithFewRights(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	name := metav1.ObjectMeta{Namespace: relay.Namespace, Name: relay.Namespace}
	role := &rbacv1.Role{ObjectMeta: name, Rules: []rbacv1.PolicyRule{{APIGroups: []string{v1beta1.GroupVersion.Group}, Resources: []string{"outboxrelays"}, Verbs: []string{"patch"}}}}
	require.NoError(t, plugintest.Admin.Create(t.Context(), role))
	require.NoError(t, plugintest.Admin.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: name, Subjects: []rbacv1.Subject{{Kind: "User", Name: name.Name}}, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: name.Name},
	}))
	kubeconfig := plugintest.Kubeconfig(t, name.Name)
	await := func(want string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			out, _, err := runWith(t, kubeconfig, "suspend", "orders", "-n", relay.Namespace, "--timeout=1ms")
			if err != nil {
				out = "error: " + err.Error()
			}
			assert.Regexp(c, want, out)
		}, patience, glance)
	}
	await(`^\S+: spec.suspend is true, but you may not read`)

	role.Rules[0].Verbs = []string{"patch", "get"}
	require.NoError(t, plugintest.Admin.Update(t.Context(), role))
	await("^error: .* have not stopped")

	require.NoError(t, plugintest.Admin.Get(t.Context(), client.ObjectKeyFromObject(relay), relay))
	relay.Status.ObservedGeneration, relay.Status.Replicas = relay.Generation, new(int32(0))
	plugintest.SetCondition(relay, v1beta1.ConditionAvailable, "True", "Suspended", "the fleet is scaled to zero")
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), relay))
	await("its relays have stopped")
}
