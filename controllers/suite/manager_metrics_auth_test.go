package suite

import (
	"crypto/tls"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Metrics name every fleet of the cluster, so they are not public.
func TestMetricsRequireAuthorization(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	address := testnet.UnusedAddress(t)
	f.create(f.outbox())
	f.startOperator(func(o *manager.Options) { o.MetricsAddress, o.Metrics = address, nil })
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)

	account := func(name string) (token string) {
		sa := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: name}}
		f.create(sa)
		request := &authenticationv1.TokenRequest{}
		require.NoError(t, admin.SubResource("token").Create(t.Context(), sa, request))
		return request.Status.Token
	}
	reader, unauthorized := account("prometheus"), account("unauthorized")
	f.create(&rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace + "-metrics"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "relayfleet-metrics-reader"},
		Subjects:   []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: f.namespace, Name: "prometheus"}},
	})
	// The operator would remember a refusal from before the binding has taken effect.
	require.Eventually(t, func() bool {
		review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
			User:                  "system:serviceaccount:" + f.namespace + ":prometheus",
			NonResourceAttributes: &authorizationv1.NonResourceAttributes{Verb: "get", Path: "/metrics"},
		}}
		return admin.Create(t.Context(), review) == nil && review.Status.Allowed
	}, waitTimeout, waitInterval)
	scrape := func(token string) (int, string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+address+"/metrics", nil)
		require.NoError(t, err)
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		c := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
		response, err := c.Do(request)
		if err != nil {
			return 0, err.Error()
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, string(body)
	}
	var text string
	require.Eventually(t, func() bool {
		var code int
		code, text = scrape(reader)
		return code == http.StatusOK
	}, waitTimeout, waitInterval)
	require.Contains(t, text, `relayfleet_fleet_ready{name="orders",namespace="`+f.namespace+`"} 0`)
	code, _ := scrape("")
	require.Equal(t, http.StatusUnauthorized, code)
	code, _ = scrape("invalid")
	require.Equal(t, http.StatusUnauthorized, code)
	// On a busy machine, the review of a token can time out.
	require.Eventually(t, func() bool {
		code, _ = scrape(unauthorized)
		return code != http.StatusUnauthorized
	}, waitTimeout, waitInterval)
	require.Equal(t, http.StatusForbidden, code)
}
