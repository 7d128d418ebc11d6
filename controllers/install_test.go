package controllers

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// rendered returns the objects of a folder of config, by kind, namespace and name.
func rendered(t *testing.T, folder string) map[string]unstructured.Unstructured {
	t.Helper()
	objects, err := render(t.Context(), folder)
	require.NoError(t, err)
	byName := map[string]unstructured.Unstructured{}
	for _, object := range objects {
		byName[object.GetKind()+" "+client.ObjectKeyFromObject(&object).String()] = object
	}
	return byName
}

// `kubectl delete -k` deletes exactly what a folder renders.
func TestInstallationsHaveNoObjectInCommon(t *testing.T) {
	t.Parallel()
	folders := map[string]string{}
	for _, folder := range []string{"install/shared", "install/operator", "namespaced"} {
		for name, object := range rendered(t, folder) {
			require.Empty(t, folders[name], "%s is in %s too", name, folder)
			folders[name] = folder
			if folder == "namespaced" {
				require.Contains(t, name, "shop", "a copy for another namespace would share it")
			}
			if object.GetKind() == "CustomResourceDefinition" {
				require.Equal(t, "install/shared", folder)
			}
		}
	}
	require.NotContains(t, folders, "Namespace /shop")
	require.Equal(t, "install/shared", folders["ClusterRole /relayfleet-metrics-authentication"])
}

func TestPrivateRegistryAddon(t *testing.T) {
	t.Parallel()
	manager := rendered(t, "addons/testdata/private-registry")["Deployment relayfleet-shop/relayfleet-manager"].Object
	require.Equal(t, "relayfleet-registry", at(manager, "spec.template.spec.imagePullSecrets.name"))
	require.Contains(t, at(manager, "spec.template.spec.containers.args"), "--relay-image-pull-secrets=relayfleet-registry")
}

func TestSupportedVersionsAreTheTestedOnes(t *testing.T) {
	t.Parallel()
	var supported map[string]struct{ Oldest, Newest string }
	require.NoError(t, yaml.UnmarshalStrict(must(os.ReadFile("../config/supported-versions.yaml")), &supported))
	oldest, newest := supported["kubernetes"].Oldest, supported["kubernetes"].Newest
	for file, pattern := range map[string]string{
		"hack/fetch":                   `kubernetes\)\s+version=` + oldest + `\.`,
		"hack/tools/kubernetes/go.mod": `k8s.io/kubernetes v` + newest + `\.`,
		"docs/operations/install.md":   "Kubernetes " + oldest + " to " + newest,
	} {
		require.Regexp(t, pattern, string(must(os.ReadFile("../"+file))), file)
	}
	server, err := discovery.NewDiscoveryClientForConfigOrDie(adminConfig).ServerVersion()
	require.NoError(t, err)
	running := utilversion.MustParseGeneric(server.GitVersion).WithPatch(0)
	require.False(t, running.LessThan(utilversion.MustParseGeneric(oldest)) || running.GreaterThan(utilversion.MustParseGeneric(newest)), server.GitVersion)
}

func TestPrometheusAddonGrantsScrapingAndDiscovery(t *testing.T) {
	t.Parallel()
	_, err := installation(t.Context(), "addons/prometheus")
	require.NoError(t, err)
	requireAllowed := func(spec authorizationv1.SubjectAccessReviewSpec) {
		require.Eventually(t, func() bool {
			review := &authorizationv1.SubjectAccessReview{Spec: spec}
			return admin.Create(t.Context(), review) == nil && review.Status.Allowed
		}, waitTimeout, waitInterval, spec.String())
	}
	objects := rendered(t, "addons/prometheus")
	monitor := objects["ServiceMonitor relayfleet-system/relayfleet-manager"].Object
	require.NotContains(t, fmt.Sprint(monitor), "File", "OpenShift refuses a monitor that reads a file")
	token := objects[fmt.Sprint("Secret relayfleet-system/", at(monitor, "spec.endpoints.authorization.credentials.name"))]
	account := token.GetAnnotations()[corev1.ServiceAccountNameKey]
	require.Contains(t, objects, "ServiceAccount relayfleet-system/"+account)
	requireAllowed(authorizationv1.SubjectAccessReviewSpec{
		User:                  "system:serviceaccount:relayfleet-system:" + account,
		NonResourceAttributes: &authorizationv1.NonResourceAttributes{Verb: "get", Path: "/metrics"},
	})
	for _, target := range []authorizationv1.ResourceAttributes{
		{Namespace: "shop", Resource: "pods"},
		{Namespace: installNamespace, Resource: "services"},
		{Namespace: installNamespace, Resource: "endpoints"},
		{Namespace: installNamespace, Resource: "endpointslices", Group: "discovery.k8s.io"},
	} {
		for _, verb := range []string{"list", "watch"} {
			target.Verb = verb
			requireAllowed(authorizationv1.SubjectAccessReviewSpec{User: "system:serviceaccount:monitoring:prometheus-k8s", ResourceAttributes: &target})
		}
	}
}
