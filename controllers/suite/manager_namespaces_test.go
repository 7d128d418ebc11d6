package suite

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The second operator names the owner, is not ready, and takes over when the Lease expires.
func TestTwoOperatorsDoNotWorkInOneNamespace(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	stop := f.startOperator(func(o *manager.Options) { o.Pod.Namespace, o.RelayImage = "team-a", "a" })
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)

	probes := testnet.UnusedAddress(t)
	f.startOperator(func(o *manager.Options) { o.Pod.Namespace, o.RelayImage, o.ProbeAddress = "team-b", "b", probes })
	ready := func() (int, string) {
		response, err := http.Get("http://" + probes + "/readyz?verbose")
		if err != nil {
			return 0, err.Error()
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, string(text)
	}
	require.Eventually(t, func() bool {
		code, text := ready()
		return code == http.StatusInternalServerError && strings.Contains(text, "[-]territory failed")
	}, waitTimeout, waitInterval)
	require.Eventually(t, func() bool { return f.countEvents("HeldByAnotherOperator") == 1 }, waitTimeout, waitInterval)
	require.Equal(t, "a", image(f.deployment().Spec))

	// A cluster-wide operator stays ready, or the users of one namespace could take it down.
	everywhere := namespaces.NewOwner(namespaces.Options{
		Client: admin, Live: admin, Holder: "relayfleet-system", Events: events.NewFakeRecorder(9), Log: logr.Discard(),
	})
	held, err := everywhere.Holds(t.Context(), f.namespace)
	require.NoError(t, err)
	require.False(t, held)
	require.NoError(t, everywhere.Check(nil))

	stop()
	var lease coordinationv1.Lease
	require.NoError(t, admin.Get(t.Context(), types.NamespacedName{Namespace: f.namespace, Name: namespaces.LeaseName}, &lease))
	require.Equal(t, "team-a", *lease.Spec.HolderIdentity)
	require.EqualValues(t, 60, *lease.Spec.LeaseDurationSeconds, "a successor of the first one would come first")
	require.Equal(t, resources.FieldOwner, lease.Labels[resources.LabelManagedBy], "by which docs/operations/install.md removes it")
	before := lease.DeepCopy()
	lease.Spec.RenewTime = new(metav1.NewMicroTime(time.Now().Add(-time.Minute)))
	require.NoError(t, admin.Patch(t.Context(), &lease, client.MergeFrom(before)))
	require.Eventually(t, func() bool { return image(f.deployment().Spec) == "b" }, waitTimeout, waitInterval)
	require.Eventually(t, func() bool { code, _ := ready(); return code == http.StatusOK }, waitTimeout, waitInterval)
	require.Equal(t, 1, f.countEvents("TakenOver"))
}

// An operator for some namespaces works with the roles of config/namespaced, and those
// reach nowhere else.
func TestAnOperatorForOneNamespace(t *testing.T) {
	t.Parallel()
	elsewhere := newFixture(t).namespace
	f := newFixtureIn(t, "shop")
	account, err := installation(t.Context(), "namespaced")
	require.NoError(t, err)
	f.account = account
	f.create(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "relayfleet-shop", Name: "manager"},
		Spec: corev1.PodSpec{
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: new(true), SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
			Containers: []corev1.Container{{
				Name: managerContainer, Image: "relayfleet:own",
				SecurityContext: &corev1.SecurityContext{
					AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				},
			}},
		},
	})
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.NetworkPolicy.Mode = v1beta1.ModeCreate })
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator(func(o *manager.Options) {
		o.RelayImage, o.LeaderElection = "", true
		o.Pod = types.NamespacedName{Namespace: "relayfleet-shop", Name: "manager"}
	})
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	require.Equal(t, "relayfleet:own", image(f.deployment().Spec))

	c, err := client.New(account, client.Options{Scheme: admin.Scheme()})
	require.NoError(t, err)
	require.NoError(t, c.List(t.Context(), &corev1.PodList{}, client.InNamespace("shop")))
	for name, err := range map[string]error{
		"pods elsewhere":   c.List(t.Context(), &corev1.PodList{}, client.InNamespace(elsewhere)),
		"fleets elsewhere": c.List(t.Context(), &v1beta1.OutboxRelayList{}, client.InNamespace(elsewhere)),
		"secrets":          c.List(t.Context(), &corev1.SecretList{}, client.InNamespace("shop")),
		"another's lease":  c.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "other"}, &coordinationv1.Lease{}),
	} {
		require.True(t, apierrors.IsForbidden(err), "%s: %v", name, err)
	}
}
