package plugin

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestSuspendScaleAndResume(t *testing.T) {
	namespace := plugintest.Namespace(t)
	key := client.ObjectKeyFromObject(plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) { r.Spec.Scaling.MinReplicas = 2 }))
	specAfter := func(sentence string, args ...string) v1beta1.OutboxRelaySpec {
		out, err := run(t, append(args, "orders", "-n", namespace)...)
		require.NoError(t, err)
		assert.Contains(t, out, sentence)
		var relay v1beta1.OutboxRelay
		require.NoError(t, plugintest.Admin.Get(t.Context(), key, &relay))
		for _, fields := range relay.ManagedFields {
			assert.NotRegexp(t, "^kubectl", fields.Manager, "Flux would undo the change")
		}
		return relay.Spec
	}
	spec := specAfter("mode Manual: its size is 3", "scale", "--replicas=3")
	assert.Equal(t, new(int32(3)), spec.Replicas)
	assert.Equal(t, v1beta1.Scaling{Mode: "Manual", MinReplicas: 2}, spec.Scaling)

	assert.True(t, specAfter("is suspended", "suspend").Suspend)

	spec = specAfter("from 2 to 20 relays.\nThe fleet is suspended", "scale", "--max=20")
	assert.Nil(t, spec.Replicas)
	assert.Equal(t, v1beta1.Scaling{Mode: "Auto", MinReplicas: 2, MaxReplicas: 20}, spec.Scaling)

	assert.False(t, specAfter("is resumed", "resume").Suspend)
}

func TestBadArgumentsGetASentence(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", nil)
	for sentence, args := range map[string][]string{
		"name one fleet: kubectl relayfleet suspend NAME": {"suspend"},
		"is not text, wide, name, json or yaml":           {"status", "-o", "xml"},
		"add either --replicas":                           {"scale", "orders"},
		"or --min or --max":                               {"scale", "orders", "--replicas=1", "--min=1"},
		"a fleet has at least one relay":                  {"scale", "orders", "--replicas=0"},
		"--min 3 is greater than --max 2":                 {"scale", "orders", "--min=3", "--max=2"},
		"must not be less than minReplicas":               {"scale", "orders", "--min=11"},
		"add --reason":                                    {"replay", "orders"},
		"--id is empty":                                   {"replay", "orders", "--reason=x", "--id="},
		"--limit must be at least 1":                      {"replay", "orders", "--reason=x", "--limit=0"},
		"is not a time":                                   {"replay", "orders", "--reason=x", "--failed-before=yesterday"},
		"there is no fleet":                               {"replay", "unknown", "--reason=x"},
	} {
		_, err := run(t, append(args, "-n", namespace)...)
		require.ErrorContains(t, err, sentence)
	}
}
