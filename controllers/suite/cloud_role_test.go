package suite

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

const (
	azureID        = "11111111-2222-3333-4444-555555555555"
	googleAccount  = "relay@shop.iam.gserviceaccount.com"
	googleProvider = "identitynamespace:shop.svc.id.goog:https://issuer.example.com"
)

func TestCloudRoleIsBoundToTheFleetsOwnAccountUnlessForbidden(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::111122223333:role/orders"
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.ServiceAccount = &v1beta1.ServiceAccount{AWS: &v1beta1.AWSRole{RoleARN: role}}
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

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.ServiceAccount.AWS.RoleARN += "-2" })
	awaitRole(role + "-2")
	require.Eventually(t, func() bool { return f.deployment().Generation > first.Generation }, waitTimeout, waitInterval, "only new pods get the role")

	stop()
	f.startOperator(func(o *manager.Options) { o.Limits.ForbidCloudRoles = true })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonCloudRoleForbidden)
	awaitRole("")
}

func useAzureAndGoogle(o *v1beta1.OutboxRelay) {
	o.Spec.Database.TLS = v1beta1.DatabaseTLS{}
	o.Spec.Database.Identity = &v1beta1.Identity{Azure: &v1beta1.AzureIdentity{TenantID: azureID, ClientID: azureID}}
	o.Spec.Kafka.TLS = &v1beta1.KafkaTLS{}
	o.Spec.Kafka.Authentication = &v1beta1.KafkaAuthentication{Type: "OAUTHBEARER", Identity: &v1beta1.Identity{Google: &v1beta1.GoogleIdentity{
		ServiceAccount: googleAccount, Provider: googleProvider,
	}}}
}

// tokenAudiences returns the audience of each projected token, by volume.
func tokenAudiences(pod corev1.PodSpec) map[string]string {
	audiences := map[string]string{}
	for _, volume := range pod.Volumes {
		if volume.Projected == nil {
			continue
		}
		for _, source := range volume.Projected.Sources {
			if token := source.ServiceAccountToken; token != nil {
				audiences[volume.Name] = token.Audience
			}
		}
	}
	return audiences
}

func TestTokensForAzureAndGoogleAreProjectedUnlessForbidden(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	f.create(f.outbox(useAzureAndGoogle))
	awaitAudiences := func(wanted map[string]string) {
		require.Eventually(t, func() bool {
			var deployment appsv1.Deployment
			return f.child(&deployment) && maps.Equal(wanted, tokenAudiences(deployment.Spec.Template.Spec))
		}, waitTimeout, waitInterval)
	}
	both := map[string]string{"database": "api://AzureADTokenExchange", "kafka": "shop.svc.id.goog"}
	stop := f.startOperator()
	awaitAudiences(both)
	require.Equal(t, map[string]string{"database": "api://AzureADTokenExchange"}, tokenAudiences(f.job("again-dry-run", "").Spec.Template.Spec))

	stop()
	stop = f.startOperator(func(o *manager.Options) { o.Limits.ForbidCloudRoles = true })
	f.fixture.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonCloudRoleForbidden)
	awaitAudiences(nil)
	require.Equal(t, "100%", f.deployment().Spec.Strategy.RollingUpdate.MaxUnavailable.String(), "the pods that have a token would stay")
	f.waitFor(conditions.ReasonCloudRoleForbidden)
	var jobs batchv1.JobList
	require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)))
	for _, job := range jobs.Items {
		require.NotNil(t, job.DeletionTimestamp, "the Job would make more pods with a token")
	}

	stop()
	f.startOperator()
	awaitAudiences(both)
	require.Equal(t, "0", f.deployment().Spec.Strategy.RollingUpdate.MaxUnavailable.String())
}

func TestReplayOfAFleetWithAForbiddenCloudRoleGetsNoJob(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*v1beta1.OutboxRelay){
		"Azure and Google": useAzureAndGoogle,
		"AWS": func(o *v1beta1.OutboxRelay) {
			o.Spec.ServiceAccount = &v1beta1.ServiceAccount{AWS: &v1beta1.AWSRole{RoleARN: "arn:aws:iam::111122223333:role/orders"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newReplayFixture(t)
			f.create(f.outbox(change))
			f.startOperator(func(o *manager.Options) { o.Limits.ForbidCloudRoles = true })
			f.waitFor(conditions.ReasonCloudRoleForbidden)
			var jobs batchv1.JobList
			require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)))
			require.Empty(t, jobs.Items)
		})
	}
}

func TestFleetWithAnotherProblemLosesItsForbiddenTokensAndItsProvisionJob(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = "a" }))
	f.create(f.outbox(useAzureAndGoogle))
	hasJobWithToken := func() bool {
		var jobs batchv1.JobList
		require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)))
		return slices.ContainsFunc(jobs.Items, func(job batchv1.Job) bool {
			return job.DeletionTimestamp == nil && len(tokenAudiences(job.Spec.Template.Spec)) > 0
		})
	}
	stop := f.startOperator()
	f.markDeployed(1)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Provision.Topic = &v1beta1.ProvisionTopic{} })
	require.Eventually(t, hasJobWithToken, waitTimeout, waitInterval)
	require.NotEmpty(t, tokenAudiences(f.deployment().Spec.Template.Spec))

	stop()
	f.startOperator(func(o *manager.Options) { o.Limits.ForbidCloudRoles, o.Limits.Fleets = true, 1 })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonTooManyFleets)
	require.Empty(t, tokenAudiences(f.deployment().Spec.Template.Spec))
	require.False(t, hasJobWithToken())
}
