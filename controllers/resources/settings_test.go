package resources

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

func TestSettingsNameExactlyTheMountedFiles(t *testing.T) {
	samples, err := filepath.Glob("../../config/samples/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, samples)
	path := regexp.MustCompile(`/etc/relayfleet/\S+`)
	for _, sample := range samples {
		data, err := os.ReadFile(sample)
		require.NoError(t, err)
		var r v1alpha1.OutboxRelay
		require.NoError(t, yaml.Unmarshal(data, &r))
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

func projectedFiles(r *v1alpha1.OutboxRelay) (paths []string) {
	for _, volume := range volumes(r, Fleet{}) {
		if volume.Projected == nil {
			continue
		}
		directory := "/etc/relayfleet/" + *volume.Name + "/"
		for _, source := range volume.Projected.Sources {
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
