package suite

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// forbidden lists the resources that give access to Secrets or to further permissions.
var forbidden = map[string][]string{
	"": {
		"secrets", "serviceaccounts/token", "nodes/proxy", "services/proxy",
		"pods/proxy", "pods/exec", "pods/attach", "pods/portforward", "pods/log", "pods/ephemeralcontainers",
	},
	"rbac.authorization.k8s.io": {"roles", "rolebindings", "clusterroles", "clusterrolebindings"},
	"certificates.k8s.io":       {"certificatesigningrequests", "certificatesigningrequests/approval"},
}

// role is a Role or ClusterRole, or a binding of one.
type role struct {
	Kind     string
	Metadata struct{ Name string }
	Rules    []rbacv1.PolicyRule
	RoleRef  rbacv1.RoleRef
	Subjects []rbacv1.Subject
}

// shippedRoles reads all roles and bindings in config.
func shippedRoles(t *testing.T) (roles, bindings []role) {
	t.Helper()
	require.NoError(t, filepath.WalkDir("../../config", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".yaml" {
			return err
		}
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		for document := range strings.SplitSeq(string(data), "\n---") {
			var r role
			if !strings.Contains(document, "rbac.authorization.k8s.io/v1") || yaml.Unmarshal([]byte(document), &r) != nil {
				continue
			}
			switch r.Kind {
			case "Role", "ClusterRole":
				roles = append(roles, r)
			case "RoleBinding", "ClusterRoleBinding":
				bindings = append(bindings, r)
			}
		}
		return nil
	}))
	return roles, bindings
}

func TestNoRoleGrantsAccessToSecrets(t *testing.T) {
	t.Parallel()
	roles, bindings := shippedRoles(t)
	var names []string
	for _, r := range roles {
		names = append(names, r.Metadata.Name)
		for _, rule := range r.Rules {
			for _, all := range [][]string{rule.APIGroups, rule.Resources, rule.Verbs} {
				require.NotContains(t, strings.Join(all, " "), "*", "%s names what it needs", r.Metadata.Name)
			}
			for _, verb := range []string{"impersonate", "escalate", "bind"} {
				require.NotContains(t, rule.Verbs, verb, r.Metadata.Name)
			}
			for group, resources := range forbidden {
				if slices.Contains(rule.APIGroups, group) {
					for _, resource := range resources {
						require.NotContains(t, rule.Resources, resource, r.Metadata.Name)
					}
				}
			}
		}
	}
	require.Subset(t, names, []string{"relayfleet-manager", "relayfleet-edit", "relayfleet-view"})
	require.NotEmpty(t, bindings)
	for _, b := range bindings {
		require.Contains(t, names, b.RoleRef.Name, "%s binds a role of the project", b.Metadata.Name)
	}
}

// operatorMay asks the API server for the operator's permissions.
func operatorMay(t *testing.T) func(namespace, verb, group, resource string) bool {
	t.Helper()
	needAPIServer(t)
	asOperator, err := client.New(operator, client.Options{Scheme: admin.Scheme()})
	require.NoError(t, err)
	may := func(namespace, verb, group, resource string) bool {
		resource, subresource, _ := strings.Cut(resource, "/")
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: namespace, Verb: verb, Group: group, Resource: resource, Subresource: subresource,
			},
		}}
		require.NoError(t, asOperator.Create(t.Context(), review))
		return review.Status.Allowed
	}
	require.True(t, may("", "list", "", "pods"), "the review tells what is allowed")
	return may
}

var writeVerbs = []string{"create", "update", "patch", "delete", "deletecollection"}

func TestTheOperatorMayNotReachASecret(t *testing.T) {
	t.Parallel()
	may := operatorMay(t)
	// A review in the operator's namespace covers its roles there and its cluster roles.
	places := effort.Pick([]string{installNamespace}, []string{"", "default", "kube-system", installNamespace})
	for group, resources := range forbidden {
		for _, resource := range resources {
			for _, verb := range append([]string{"get", "list", "watch"}, writeVerbs...) {
				for _, namespace := range places {
					require.False(t, may(namespace, verb, group, resource), "%s %s in %q", verb, resource, namespace)
				}
			}
		}
	}
	for _, verb := range writeVerbs {
		require.False(t, may("default", verb, "", "pods"), "%s a pod", verb)
	}
}

func TestTheOperatorMayNotWriteASpec(t *testing.T) {
	t.Parallel()
	may, group := operatorMay(t), v1beta1.GroupVersion.Group
	for _, resource := range []string{"outboxrelays", "outboxreplays"} {
		require.True(t, may("default", "patch", group, resource+"/status"))
		for _, verb := range writeVerbs {
			require.False(t, may("default", verb, group, resource), "%s %s", verb, resource)
			require.False(t, may("default", verb, group, resource+"/scale"), "%s %s/scale", verb, resource)
		}
	}
}

// The operator of every test runs with the generated roles. They have no verb on
// Secrets.
func TestTheOperatorReadsNoSecret(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "orders-db-app"}}
	f.create(secret)
	asOperator, err := client.New(operator, client.Options{Scheme: admin.Scheme()})
	require.NoError(t, err)
	for verb, do := range map[string]func() error{
		"get": func() error { return asOperator.Get(t.Context(), client.ObjectKeyFromObject(secret), &corev1.Secret{}) },
		"list": func() error {
			return asOperator.List(t.Context(), &corev1.SecretList{}, client.InNamespace(f.namespace))
		},
		"update": func() error { return asOperator.Update(t.Context(), secret.DeepCopy()) },
		"delete": func() error { return asOperator.Delete(t.Context(), secret.DeepCopy()) },
		"create": func() error {
			return asOperator.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "x"}})
		},
	} {
		require.ErrorContains(t, do(), "forbidden", "%s of a Secret", verb)
	}
}
