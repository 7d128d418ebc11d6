package resources

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// compare --manifest reads a spec without the API's types, and must agree with the operator.
func TestManifestGivesTheOperatorsSettings(t *testing.T) {
	samples, err := filepath.Glob("../../config/samples/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, samples)
	for _, sample := range samples {
		data, err := os.ReadFile(sample)
		require.NoError(t, err)
		var r v1beta1.OutboxRelay
		require.NoError(t, yaml.Unmarshal(data, &r))
		v1beta1.SetDefaults(&r.Spec)
		rendered, err := RenderSettings(&r)
		require.NoError(t, err)

		inPod, err := settingsOf(&r)
		require.NoError(t, err)
		inPod.Topic, inPod.Table.Name, inPod.TopicFrom.Column, inPod.Kafka.Partitioner = "old", "old", "old", settings.FNV1a
		inPod.Mapping, inPod.Encoding.Key = settings.Mapping{Preset: settings.PresetLab}, settings.KeyJSON
		file, err := settings.Render(inPod)
		require.NoError(t, err)
		got, err := settings.ParseWith(file, settings.Overrides{Manifest: data})
		require.NoError(t, err, sample)
		want, err := settings.Parse(rendered.Content)
		require.NoError(t, err)
		want.Destination = got.Destination
		if want.Tracing != nil {
			want.Tracing.Collector = nil
			if want.Tracing.ContextColumn == "" {
				want.Tracing = nil
			}
		}
		require.EqualExportedValues(t, want, got, sample)
	}
}

func TestManifestMayHaveEveryFieldOfTheAPI(t *testing.T) {
	data, err := yaml.Marshal(map[string]any{
		"apiVersion": "outbox.relayfleet.io/v1beta1", "kind": "OutboxRelay", "spec": withEveryField(reflect.TypeFor[v1beta1.OutboxRelaySpec]()),
	})
	require.NoError(t, err)
	_, err = settings.ParseWith([]byte("schemaRegistry: {}"), settings.Overrides{Manifest: data})
	require.ErrorContains(t, err, "table.name: is required", "only validation fails, which follows decoding")
}

func withEveryField(t reflect.Type) any {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	object := map[string]any{}
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			object[name] = withEveryField(field.Type)
		}
	}
	return object
}
