package resources

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// No spec makes a builder panic or points a relay at a file outside its mounts.
func FuzzSpec(f *testing.F) {
	samples, err := filepath.Glob(filepath.Join("..", "..", "config", "samples", "*.yaml"))
	require.NoError(f, err)
	for _, path := range samples {
		data, err := os.ReadFile(path)
		require.NoError(f, err)
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var read v1beta1.OutboxRelay
		if yaml.Unmarshal(data, &read) != nil {
			return
		}
		r := relay(func(r *v1beta1.OutboxRelay) { r.Spec = read.Spec })
		s, err := RenderSettings(r)
		if err != nil {
			return
		}
		Deployment(r, Fleet{Image: "image", Settings: s.Name})
		NetworkPolicy(r, "operator")
		PodMonitor(r)
		DisruptionBudget(r)
		ServiceAccount(r)

		parsed, err := settings.Parse(s.Content)
		require.NoError(t, err)
		for _, path := range filesOf(parsed) {
			require.True(t, path == "" || strings.HasPrefix(path, "/etc/relayfleet/") && !strings.Contains(path, ".."), path)
		}
	})
}

func filesOf(s settings.Settings) []string {
	files := []string{s.Database.URIFile, s.Database.TLS.CAFile, s.Database.TLS.CertificateFile, s.Database.TLS.PrivateKeyFile}
	if t := s.Kafka.TLS; t != nil {
		files = append(files, t.CAFile, t.CertificateFile, t.PrivateKeyFile)
	}
	if a := s.Kafka.Authentication; a != nil {
		files = append(files, a.UsernameFile, a.PasswordFile)
		if a.OAuth != nil {
			files = append(files, a.OAuth.ClientSecretFile, a.OAuth.CAFile)
		}
	}
	return files
}
