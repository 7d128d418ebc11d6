package plugin

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// withKubelet returns a kubeconfig for the test's API server, with a handler in place of the
// kubelet that it lacks. The handler gets the requests for a subresource of pods, with the path
// value "pod".
func withKubelet(t *testing.T, subresource string, handler http.HandlerFunc) (kubeconfig string) {
	t.Helper()
	return kubeconfigFor(t, startWithKubelet(t, subresource, handler).URL)
}

func startWithKubelet(t *testing.T, subresource string, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	plugintest.Need(t)
	target, err := url.Parse(plugintest.Config.Host)
	require.NoError(t, err)
	transport, err := rest.TransportFor(plugintest.Config)
	require.NoError(t, err)
	mux := http.NewServeMux()
	mux.Handle("/", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: transport, FlushInterval: -1})
	mux.Handle("/api/v1/namespaces/{namespace}/pods/{pod}/"+subresource, handler)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server
}

func kubeconfigFor(t *testing.T, server string) (kubeconfig string) {
	t.Helper()
	kubeconfig = filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil,
		"{current-context: c, contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: %q}}]}", server), 0o600))
	return kubeconfig
}

// createRelayPod creates a running relay that is not ready. change may be nil, and may edit the
// status too.
func createRelayPod(t *testing.T, relay *v1beta1.OutboxRelay, name string, change func(*corev1.Pod)) *corev1.Pod {
	t.Helper()
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: relay.Namespace, Name: name,
			Labels: labels.Merge(resources.Selector(relay), labels.Set{resources.LabelResource: string(relay.UID)}),
		},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: resources.ContainerName, Image: "relayfleet:test"}}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{
			{Name: resources.ContainerName, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		}},
	}
	if change != nil {
		change(pod)
	}
	status := *pod.Status.DeepCopy()
	require.NoError(t, plugintest.Admin.Create(t.Context(), pod))
	status.QOSClass = pod.Status.QOSClass
	pod.Status = status
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), pod))
	return pod
}

func markPodReady(pod *corev1.Pod) {
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
}

func markPodRestarted(pod *corev1.Pod) {
	status := &pod.Status.ContainerStatuses[0]
	status.RestartCount++
	status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 137}
}

func markPodPending(pod *corev1.Pod) { pod.Status = corev1.PodStatus{Phase: corev1.PodPending} }

// userWithRule returns the kubeconfig of a user who may read fleets in a namespace, and do what the
// rule allows.
func userWithRule(t *testing.T, namespace string, rule rbacv1.PolicyRule) (kubeconfig string) {
	t.Helper()
	name := metav1.ObjectMeta{Namespace: namespace, Name: "user-of-" + namespace}
	read := rbacv1.PolicyRule{APIGroups: []string{v1beta1.GroupVersion.Group}, Resources: []string{"outboxrelays"}, Verbs: []string{"get"}}
	require.NoError(t, plugintest.Admin.Create(t.Context(), &rbacv1.Role{ObjectMeta: name, Rules: []rbacv1.PolicyRule{read, rule}}))
	require.NoError(t, plugintest.Admin.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: name, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: name.Name}, Subjects: []rbacv1.Subject{{Kind: "User", Name: name.Name}},
	}))
	review := authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{User: name.Name, ResourceAttributes: &authorizationv1.ResourceAttributes{
		Namespace: namespace, Verb: "get", Group: v1beta1.GroupVersion.Group, Resource: "outboxrelays",
	}}}
	require.Eventually(t, func() bool {
		answer := review.DeepCopy()
		return plugintest.Admin.Create(t.Context(), answer) == nil && answer.Status.Allowed
	}, time.Minute, 20*time.Millisecond, "the API server applies the role")
	return plugintest.Kubeconfig(t, name.Name)
}

var ruleToListPods = rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"list", "watch"}}
