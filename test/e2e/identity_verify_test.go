//go:build verify

//verify:check cluster/scenarios

package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	// cloudShop names the namespace, the database, its owner and the topic.
	cloudShop = "clouds"

	cloudCA = `
apiVersion: v1
kind: Namespace
metadata: {name: clouds}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cloud, namespace: clouds}
data: {ca.crt: %q}
`
	cloudCAFrom = "caFrom: {configMapKeyRef: {name: cloud, key: ca.crt}}"

	fleetWithIdentity = `
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: clouds}
spec:
  table: outbox
  topic: clouds
  provision: {table: {}}
  database:
    host: %q
    port: %s
    name: clouds
    username: clouds
    tls: {` + cloudCAFrom + `}
    identity: {%s}
  kafka: {bootstrapServers: [%q]}
`
)

// cloudFleet has no password. Its database takes only the tokens that the stand-in gives out for
// those of the cluster.
type cloudFleet struct {
	*shop

	t      *testing.T
	cloud  *testnet.Cloud
	config *tls.Config
	tokens *podTokens
}

// TestCloudLoginInAPod logs in to Google and then to Azure with the token that a real kubelet
// projects into the pods.
func TestCloudLoginInAPod(t *testing.T) {
	needCluster(t)
	f := newCloudFleet(t)
	endpoint := "https://" + exposeToPods(t, strings.TrimPrefix(f.cloud.URL, "https://"))

	f.logInWith(testnet.GoogleDatabaseScope, fmt.Sprintf("google: {serviceAccount: %q, provider: %q, stsEndpoint: %[3]q, iamEndpoint: %[3]q}, %s",
		testnet.GoogleAccount, testnet.GoogleProvider, endpoint, cloudCAFrom))
	f.awaitPods("shop.svc.id.goog", "orders-provision-", "orders-relay-")
	f.requirePublishes(1)
	output := visibleOutput(t, cloudShop) // Read before the pod is replaced.

	f.logInWith(testnet.AzureDatabaseScope, fmt.Sprintf("azure: {tenantID: %q, clientID: %q, endpoint: %q}, %s",
		testnet.AzureTenant, testnet.AzureClient, endpoint, cloudCAFrom))
	f.awaitPods("api://AzureADTokenExchange", "orders-provision-", "orders-relay-")
	f.requirePublishes(2)

	for _, login := range f.cloud.Logins() {
		require.True(t, login.IsAccepted, login.Scope)
	}
	ordinary := strings.TrimSpace(kubectlOutput(t, "create", "token", "orders-relay", "-n", cloudShop))
	require.NoError(t, f.tokens.useAsCredential(ordinary), "the API server takes a token of the same account with its own audience")
	secrets := f.cloud.Secrets()
	for _, review := range f.tokens.accepted() {
		require.True(t, apierrors.IsUnauthorized(review.asCredential), "the API server must refuse the token of %s, and answers: %v", review.pod, review.asCredential)
		secrets = append(secrets, review.token)
	}
	require.Empty(t, secrecy.Found(output+visibleOutput(t, cloudShop), secrets...))
}

func newCloudFleet(t *testing.T) *cloudFleet {
	t.Helper()
	kubectlOutput(t, "delete", "namespace", cloudShop, "--ignore-not-found")
	host, _, err := net.SplitHostPort(testStack.PodBrokers[0])
	require.NoError(t, err)
	issuer, err := authority.New("cloud")
	require.NoError(t, err)
	config := testnet.ServerTLS(t, issuer, authority.Request{Hosts: []string{host}})
	f := &cloudFleet{shop: newShop(t, cloudShop, load.NewQueueTables), t: t, cloud: testnet.NewCloud(t, config, time.Hour), config: config, tokens: newPodTokens(t)}
	f.cloud.TrustPodTokens(f.tokens.verify)
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(cloudCA, issuer.PEM())))
	t.Cleanup(func() {
		_, _ = testStack.Kubectl.Run(context.WithoutCancel(t.Context()), "delete", "namespace", cloudShop)
	})
	return f
}

// exposeToPods returns an address of the cluster's network for a server on loopback.
func exposeToPods(t *testing.T, upstream string) string {
	t.Helper()
	address := unusedAddressForPods(t)
	testnet.NewProxyAt(t, address, upstream)
	return address
}

// logInWith applies the fleet with an identity, and with a new front of the database that takes
// only tokens of the scope.
func (f *cloudFleet) logInWith(scope, identity string) {
	f.t.Helper()
	host, port, err := net.SplitHostPort(exposeToPods(f.t, f.cloud.Database(f.t, f.config, f.database.URL, scope).Address()))
	require.NoError(f.t, err)
	require.NoError(f.t, testStack.Kubectl.Apply(f.t.Context(), fmt.Sprintf(fleetWithIdentity, host, port, identity, testStack.PodBrokers[0])))
}

// awaitPods waits until, for each prefix of a name, a pod has shown a token with the audience.
func (f *cloudFleet) awaitPods(audience string, prefixes ...string) {
	f.t.Helper()
	for _, prefix := range prefixes {
		isWanted := func(r reviewedToken) bool { return r.audience == audience && strings.HasPrefix(r.pod, prefix) }
		f.await("a pod "+prefix+"* shows a token for "+audience, func(*observedFleet) bool { return slices.ContainsFunc(f.tokens.accepted(), isWanted) })
	}
}

// requirePublishes writes an event once the previous relay has gone, so that only the present login
// can deliver it.
func (f *cloudFleet) requirePublishes(records int64) {
	f.t.Helper()
	kubectlOutput(f.t, "rollout", "status", "deployment/orders-relay", "-n", cloudShop, "--timeout=2m")
	f.await("one relay is left", func(o *observedFleet) bool { return o.pods == 1 && len(o.readyImages) == 1 })
	f.exec(f.t, `INSERT INTO outbox (key, payload) VALUES ('order-7', '{"paid": true}')`)
	f.await("the event arrives", func(*observedFleet) bool {
		n, _ := testStack.Admin().Records(cloudShop) // The next round asks again.
		return n == records
	})
}

func (f *cloudFleet) await(what string, isDone func(*observedFleet) bool) {
	f.t.Helper()
	require.NoError(f.t, stack.Await(f.t.Context(), 2*time.Minute, what, func(ctx context.Context) (bool, string, error) {
		fleets, err := readFleets(ctx, cloudShop)
		if err != nil {
			return false, "", err
		}
		return isDone(fleets["orders"]), fmt.Sprint(fleets["orders"].Status.Conditions), nil
	}))
}

// podTokens trusts the cluster as a provider does: a token must be valid, for the provider's
// audience, and of the fleet's service account.
type podTokens struct {
	t       *testing.T
	cluster *rest.Config
	client  authentication.AuthenticationV1Interface

	mu      sync.Mutex
	reviews []reviewedToken
}

type reviewedToken struct {
	token, audience, pod string
	// asCredential is the API server's answer to a request that had only this token.
	asCredential error
}

func newPodTokens(t *testing.T) *podTokens {
	t.Helper()
	cluster, err := clientcmd.BuildConfigFromFlags("", testStack.Kubectl.Kubeconfig)
	require.NoError(t, err)
	cluster.Proxy = http.ProxyURL(nil) // A proxy of the environment cannot reach the cluster.
	client, err := authentication.NewForConfig(cluster)
	require.NoError(t, err)
	return &podTokens{t: t, cluster: cluster, client: client}
}

func (p *podTokens) verify(token, audience string) bool {
	// This comes first, so the review proves that the refusal was not for a pod that had gone.
	asCredential := p.useAsCredential(token)
	request := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token, Audiences: []string{audience}}}
	review, err := p.client.TokenReviews().Create(p.t.Context(), request, metav1.CreateOptions{})
	if err != nil {
		p.t.Logf("review a token: %v", err)
		return false
	}
	status := review.Status
	if !status.Authenticated || !slices.Contains(status.Audiences, audience) || status.User.Username != "system:serviceaccount:"+cloudShop+":orders-relay" {
		p.t.Logf("a token of %q is refused for %s: %s", status.User.Username, audience, status.Error)
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	pod := strings.Join(status.User.Extra["authentication.kubernetes.io/pod-name"], "")
	p.reviews = append(p.reviews, reviewedToken{token: token, audience: audience, pod: pod, asCredential: asCredential})
	return true
}

// useAsCredential asks the API server who the bearer is, which everybody may do who is logged in.
func (p *podTokens) useAsCredential(token string) error {
	config := rest.AnonymousClientConfig(p.cluster)
	config.BearerToken = token
	client, err := authentication.NewForConfig(config)
	if err != nil {
		return err
	}
	_, err = client.SelfSubjectReviews().Create(p.t.Context(), &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	return err
}

func (p *podTokens) accepted() []reviewedToken {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.reviews)
}
