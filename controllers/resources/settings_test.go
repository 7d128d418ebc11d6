package resources

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestSettingsNameExactlyTheMountedFiles(t *testing.T) {
	samples, err := filepath.Glob("../../config/samples/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, samples)
	path := regexp.MustCompile(`/etc/relayfleet/\S+`)
	for _, sample := range samples {
		data, err := os.ReadFile(sample)
		require.NoError(t, err)
		var r v1beta1.OutboxRelay
		require.NoError(t, yaml.Unmarshal(data, &r))
		v1beta1.SetDefaults(&r.Spec)
		s, err := RenderSettings(&r)
		require.NoError(t, err)
		require.ElementsMatch(t, projectedFiles(&r), path.FindAllString(string(s.Content), -1), sample)
		if a := r.Spec.Kafka.Authentication; a != nil {
			for name, value := range ptr.Deref(a.Extensions, nil) {
				require.Contains(t, string(s.Content), name+": "+string(value))
			}
		}
	}
}

func TestOnlyAnotherPartitionerChangesTheSettings(t *testing.T) {
	data, err := os.ReadFile("../../config/samples/provision.yaml")
	require.NoError(t, err)
	var r v1beta1.OutboxRelay
	require.NoError(t, yaml.Unmarshal(data, &r))
	v1beta1.SetDefaults(&r.Spec)
	inputs := ProvisionInputs(r.Spec.DeepCopy())
	render := func(partitioner string) string {
		r.Spec.Kafka.Partitioner = partitioner
		require.Equal(t, inputs, ProvisionInputs(&r.Spec))
		s, err := RenderSettings(&r)
		require.NoError(t, err)
		return string(s.Content)
	}
	require.NotContains(t, render(""), "partitioner", "writing the default out must not replace the relays")
	require.Equal(t, render(""), render("Murmur2"))
	require.Contains(t, render("FNV1a"), "partitioner: FNV1a")
}

func projectedFiles(r *v1beta1.OutboxRelay) (paths []string) {
	for _, volume := range volumes(r, Fleet{}) {
		if volume.Projected == nil {
			continue
		}
		directory := "/etc/relayfleet/" + *volume.Name + "/"
		for _, source := range volume.Projected.Sources {
			if token := source.ServiceAccountToken; token != nil {
				paths = append(paths, directory+*token.Path)
				continue
			}
			if source.ConfigMap != nil {
				paths = append(paths, directory+*source.ConfigMap.Items[0].Path)
				continue
			}
			for _, item := range source.Secret.Items {
				paths = append(paths, directory+*item.Path)
			}
		}
	}
	return paths
}

// settingsOf matches fields by their JSON path, which the compiler cannot check.
func TestEverySettingHasItsPathInTheSpec(t *testing.T) {
	inSpec := jsonPaths("", reflect.TypeFor[v1beta1.OutboxRelaySpec]())
	setByOperator := regexp.MustCompile(`^\.(version$|fleet\.|table\.)|File$`)
	for _, path := range jsonPaths("", reflect.TypeFor[settings.Settings]()) {
		require.Equal(t, !setByOperator.MatchString(path), slices.Contains(inSpec, path), path)
	}
}

func jsonPaths(prefix string, t reflect.Type) (paths []string) {
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		return jsonPaths(prefix, t.Elem())
	}
	if t.Kind() != reflect.Struct {
		return []string{prefix}
	}
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			paths = append(paths, jsonPaths(prefix+"."+name, field.Type)...)
		}
	}
	return paths
}

// A relay image that predates Auto must read the file, and an unset mode must not become Poll.
func TestWakeUpModeAutoIsNotRendered(t *testing.T) {
	t.Parallel()
	for mode, usesTrigger := range map[string]bool{"": true, v1beta1.WakeUpAuto: true, v1beta1.WakeUpPoll: false} {
		rendered, err := RenderSettings(relay(func(r *v1beta1.OutboxRelay) { r.Spec.WakeUp.Mode = mode }))
		require.NoError(t, err)
		require.Equal(t, usesTrigger, !strings.Contains(string(rendered.Content), "wakeUp"), mode)
		parsed, err := settings.Parse(rendered.Content)
		require.NoError(t, err)
		require.Equal(t, usesTrigger, parsed.UsesWakeTrigger(), mode)
	}
}

// Writing the default must not restart the relays. ExactlyOnce is in the file, so an image that
// predates it refuses the file.
func TestOnlyExactlyOnceChangesTheSettingsFile(t *testing.T) {
	t.Parallel()
	render := func(delivery string) string {
		rendered, err := RenderSettings(relay(func(r *v1beta1.OutboxRelay) {
			r.Spec.Mapping.Preset, r.Spec.Delivery = v1beta1.PresetQueue, delivery
		}))
		require.NoError(t, err)
		return string(rendered.Content)
	}
	require.NotContains(t, render(""), "delivery")
	require.Equal(t, render(""), render(v1beta1.DeliveryAtLeastOnce))
	require.Contains(t, render(v1beta1.DeliveryExactlyOnce), "\ndelivery: ExactlyOnce\n")
}
