package plugin

import (
	"context"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// patience bounds every wait; nothing is expected to take this long.
const patience, glance = time.Minute, 20 * time.Millisecond

func kubeconfigForServer(t *testing.T, cluster clientcmdapi.Cluster, token string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:  map[string]*clientcmdapi.Cluster{"test": &cluster},
		AuthInfos: map[string]*clientcmdapi.AuthInfo{"test": {Token: token}},
		Contexts:  map[string]*clientcmdapi.Context{"test": {Cluster: "test", AuthInfo: "test"}}, CurrentContext: "test",
	}, path))
	return path
}

func TestBadSurroundingsGetASentence(t *testing.T) {
	plugintest.Need(t)
	stopped := httptest.NewServer(nil)
	stopped.Close()
	apiServer := clientcmdapi.Cluster{Server: plugintest.Config.Host, CertificateAuthorityData: plugintest.Config.CAData}
	for sentence, kubeconfig := range map[string]string{
		"no kubeconfig names a cluster":              os.DevNull,
		"the kubeconfig cannot be used":              filepath.Join(t.TempDir(), "missing"),
		"the cluster cannot be reached":              kubeconfigForServer(t, clientcmdapi.Cluster{Server: stopped.URL}, ""),
		"which may have expired: log in again":       kubeconfigForServer(t, apiServer, "expired"),
		"refuses the request|ClusterRole relayfleet": plugintest.Kubeconfig(t, "without-rights"),
	} {
		for _, args := range [][]string{{"status"}, {"status", "--watch"}, {"status", "orders"}, {"suspend", "orders"}, {"replay", "orders", "--reason=test"}} {
			out, _, err := runWith(t, kubeconfig, args...)
			require.Error(t, err, sentence)
			assert.Regexp(t, "^.*("+sentence+").*$", err.Error(), args)
			assert.Empty(t, out)
		}
	}
}

func TestUnknownFleetIsSoughtInOtherNamespaces(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "elsewhere", nil)
	for _, command := range []string{"status", "resume"} {
		_, err := run(t, command, "nowhere")
		require.EqualError(t, err, `there is no fleet "nowhere" in namespace "default"`)
		_, err = run(t, command, "elsewhere")
		require.EqualError(t, err, `there is no fleet "elsewhere" in namespace "default"; to use the fleet of that name elsewhere, add -n `+namespace)
	}
}

func TestStatusShowsTheNamespacesThatTheUserMaySee(t *testing.T) {
	mine, foreign := plugintest.Namespace(t), plugintest.Namespace(t)
	plugintest.Fleet(t, mine, "visible", nil)
	plugintest.Fleet(t, foreign, "hidden", nil)
	local, global := metav1.ObjectMeta{Namespace: mine, Name: mine}, metav1.ObjectMeta{Name: mine}
	user := []rbacv1.Subject{{Kind: "User", Name: mine}}
	for _, object := range []client.Object{
		&rbacv1.Role{ObjectMeta: local, Rules: []rbacv1.PolicyRule{{APIGroups: []string{v1beta1.GroupVersion.Group}, Resources: []string{"outboxrelays"}, Verbs: []string{"list"}}}},
		&rbacv1.RoleBinding{ObjectMeta: local, Subjects: user, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: mine}},
		&rbacv1.ClusterRole{ObjectMeta: global, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"list"}}}},
		&rbacv1.ClusterRoleBinding{ObjectMeta: global, Subjects: user, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: mine}},
	} {
		require.NoError(t, plugintest.Admin.Create(t.Context(), object))
	}
	kubeconfig := plugintest.Kubeconfig(t, mine)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		out, notes, err := runWith(t, kubeconfig, "status")
		require.NoError(c, err)
		assert.Contains(c, out, "visible")
		assert.NotContains(c, out, "hidden")
		assert.Equal(c, "You may not list fleets in the whole cluster. These are the fleets of: "+mine+".\n", notes)
	}, patience, glance)

	_, _, err := runWith(t, kubeconfig, "status", "visible")
	require.ErrorContains(t, err, "add -n "+mine)
	_, _, err = runWith(t, kubeconfig, "status", "--watch", "-n", mine)
	require.ErrorContains(t, err, "cannot watch")
}

// The test changes the shared API server, so it must not be parallel.
func TestMissingCRDs(t *testing.T) {
	ctx, kubeconfig := context.WithoutCancel(t.Context()), plugintest.Kubeconfig(t, "admin", "system:masters")
	waitFor := func(pattern string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			_, notes, err := runWith(t, kubeconfig, "status", "-n", "default")
			if err != nil {
				notes = err.Error()
			}
			assert.Regexp(c, pattern, notes)
		}, patience, glance)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	require.NoError(t, plugintest.Admin.Get(ctx, client.ObjectKey{Name: "outboxrelays." + v1beta1.GroupVersion.Group}, crd))
	original := &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: crd.Name}, Spec: *crd.Spec.DeepCopy()}
	defer func() {
		require.NoError(t, client.IgnoreNotFound(plugintest.Admin.Delete(ctx, crd)))
		require.Eventually(t, func() bool { return plugintest.Admin.Create(ctx, original.DeepCopy()) == nil }, patience, glance)
		waitFor("^There are no fleets")
	}()

	require.NoError(t, plugintest.Admin.Delete(ctx, crd))
	waitFor("^Relayfleet's CRDs are not installed")
	for _, command := range []string{"status", "suspend"} {
		_, _, err := runWith(t, kubeconfig, command, "orders")
		require.ErrorContains(t, err, "CRDs are not installed")
	}
}
