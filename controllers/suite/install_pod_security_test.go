package suite

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The samples cover every field.
func TestPodsAreOfTheRestrictedProfile(t *testing.T) {
	t.Parallel()
	needAPIServer(t)
	const namespace = "restricted"
	require.NoError(t, admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: namespace, Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"},
	}}))
	admit := func(t *testing.T, template corev1.PodTemplateSpec) error {
		t.Helper()
		return admin.Create(t.Context(), &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "probe", Labels: template.Labels, Annotations: template.Annotations},
			Spec:       template.Spec,
		}, client.DryRunAll)
	}
	require.NoError(t, admin.Create(t.Context(), &schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: "business-critical"}}))
	for _, sample := range relaysKind().sampleObjects(t, namespace) {
		t.Run(sample.GetName(), func(t *testing.T) {
			var relay v1beta1.OutboxRelay
			require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(sample.Object, &relay))
			require.NoError(t, admit(t, relayTemplate(t, &relay)))
		})
	}
	t.Run("the manager", func(t *testing.T) {
		data, err := os.ReadFile("../../config/install/manager/deployment.yaml")
		require.NoError(t, err)
		var manager appsv1.Deployment
		require.NoError(t, yaml.UnmarshalStrict(data, &manager))
		require.NoError(t, admit(t, manager.Spec.Template))
	})
	t.Run("another pod", func(t *testing.T) {
		template := relayTemplate(t, (&fixture{namespace: namespace}).outbox())
		template.Spec.Containers[0].SecurityContext = nil
		require.ErrorContains(t, admit(t, template), "restricted")
	})
}

func relayTemplate(t *testing.T, relay *v1beta1.OutboxRelay) corev1.PodTemplateSpec {
	t.Helper()
	data, err := yaml.Marshal(resources.Deployment(relay, resources.Fleet{Replicas: 1, Image: "relayfleet:test", Settings: "settings"}))
	require.NoError(t, err)
	var deployment appsv1.Deployment
	require.NoError(t, yaml.UnmarshalStrict(data, &deployment))
	return deployment.Spec.Template
}
