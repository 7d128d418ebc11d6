//go:build verify

//verify:check operator/api_server

package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// An earlier operator has made the Deployment from the spec as the user wrote it, with or without
// the defaults of v1alpha1.
func TestDefaultThatBecomesExplicitReplacesNoRelay(t *testing.T) {
	t.Parallel()
	for name, asWritten := range map[string]func(*v1alpha1.OutboxRelay){
		"left out": func(*v1alpha1.OutboxRelay) {},
		"preset":   func(o *v1alpha1.OutboxRelay) { o.Spec.Mapping.Preset = v1alpha1.PresetRelayfleet },
		"written out": func(o *v1alpha1.OutboxRelay) {
			o.Spec.Mapping.Preset, o.Spec.Kafka.Compression = v1alpha1.PresetRelayfleet, "LZ4"
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.storeWithoutDefaults(metav1.ManagedFieldsOperationUpdate, asWritten)
			earlier := f.outbox(asWritten)
			earlier.UID = f.get().UID
			rendered := must(resources.RenderSettings(earlier))
			deployment := resources.Deployment(earlier, resources.Fleet{Replicas: 1, Image: "relayfleet:test", Settings: rendered.Name})
			deployment.WithAnnotations(map[string]string{
				"outbox.relayfleet.io/made-from-spec": must(children.HashOf(earlier.Spec)),
				resources.AnnotationTemplate:          must(children.HashOf(deployment.Spec.Template)),
			})
			require.NoError(t, admin.Apply(t.Context(), deployment, client.FieldOwner(resources.FieldOwner)))
			before := f.deployment().Spec.Template

			f.pod(earlier, noProblem)
			f.startOperator()
			f.markDeployed(1)
			f.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
			require.Equal(t, v1alpha1.OrderingNone, f.get().Status.Summary.Ordering)
			f.kubectl(f.manifest("v1beta1", func(o *v1alpha1.OutboxRelay) {
				o.Spec.Mapping.Preset, o.Spec.Kafka.Compression, o.Spec.Scaling.MaxReplicas = v1alpha1.PresetRelayfleet, "LZ4", 3
				o.Spec.Delivery = v1alpha1.DeliveryAtLeastOnce
			}), "apply", "-f", "-")
			f.wait("the change", func(o *v1alpha1.OutboxRelay) bool {
				return o.Generation > 1 && o.Status.ObservedGeneration == o.Generation
			})
			require.Equal(t, before, f.deployment().Spec.Template)
		})
	}
}
