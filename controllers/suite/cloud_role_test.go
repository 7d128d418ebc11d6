package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

func TestCloudRoleIsBoundToTheFleetsOwnAccountUnlessForbidden(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::111122223333:role/orders"
	f := newFixture(t)
	f.create(f.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.ServiceAccount = &v1alpha1.ServiceAccount{AWS: &v1alpha1.AWSRole{RoleARN: role}}
	}))
	var account corev1.ServiceAccount
	awaitRole := func(wanted string) {
		require.Eventually(t, func() bool {
			account = corev1.ServiceAccount{}
			return f.child(&account) && account.Annotations["eks.amazonaws.com/role-arn"] == wanted
		}, waitTimeout, waitInterval)
	}
	stop := f.startOperator()
	awaitRole(role)
	var first appsv1.Deployment
	require.Eventually(t, func() bool { return f.child(&first) }, waitTimeout, waitInterval)
	require.Equal(t, account.Name, first.Spec.Template.Spec.ServiceAccountName)
	require.False(t, *account.AutomountServiceAccountToken)

	f.change(func(s *v1alpha1.OutboxRelaySpec) { s.ServiceAccount.AWS.RoleARN += "-2" })
	awaitRole(role + "-2")
	require.Eventually(t, func() bool { return f.deployment().Generation > first.Generation }, waitTimeout, waitInterval, "only new pods get the role")

	stop()
	f.startOperator(func(o *manager.Options) { o.Limits.ForbidCloudRoles = true })
	f.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonCloudRoleForbidden)
	awaitRole("")
}
