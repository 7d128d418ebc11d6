package suite

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/docs"
)

// rendered returns the objects of a folder of config, by kind, namespace and name.
func rendered(t *testing.T, folder string) map[string]unstructured.Unstructured {
	t.Helper()
	needAPIServer(t)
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

func TestSupportedVersionsMatchTheManualAndTheAPIServer(t *testing.T) {
	t.Parallel()
	needAPIServer(t)
	var supported map[string]struct{ Oldest, Newest string }
	require.NoError(t, yaml.UnmarshalStrict(must(os.ReadFile("../../config/supported-versions.yaml")), &supported))
	for name, versions := range supported {
		require.Regexp(t, fmt.Sprintf(`(?i)\| %s \| %s \| %s \|`, name, versions.Oldest, versions.Newest),
			string(must(os.ReadFile("../../docs/operations/upgrade.md"))))
	}
	oldest, newest := supported["kubernetes"].Oldest, supported["kubernetes"].Newest
	require.Contains(t, string(must(os.ReadFile("../../docs/operations/install.md"))), "Kubernetes ["+oldest+" or newer]")
	server, err := discovery.NewDiscoveryClientForConfigOrDie(adminConfig).ServerVersion()
	require.NoError(t, err)
	running := utilversion.MustParseGeneric(server.GitVersion).WithPatch(0)
	require.False(t, running.LessThan(utilversion.MustParseGeneric(oldest)) || running.GreaterThan(utilversion.MustParseGeneric(newest)), server.GitVersion)
}

func TestDocsNameTheRelease(t *testing.T) {
	t.Parallel()
	settings := string(must(os.ReadFile("../../config/release.env")))
	checked := 0
	for _, page := range must(docs.Read("../..")) {
		text := string(must(os.ReadFile("../../" + page.Path)))
		for name, pattern := range map[string]string{
			"REPOSITORY": `(https://[^\s"']+?)(?:/releases/(?:latest/)?download/|//config/)`,
			"VERSION":    `(?:/releases/download/|\?ref=)(v[\w.-]+)`,
		} {
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
				require.Contains(t, settings, "\n"+name+"="+match[1]+"\n", page.Path)
				checked++
			}
		}
	}
	require.NotZero(t, checked)
}

func TestPrometheusAddonGrantsScrapingAndDiscovery(t *testing.T) {
	t.Parallel()
	needAPIServer(t)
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
