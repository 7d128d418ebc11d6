package suite

import (
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/authority"
)

// Each spec of docs/guides/brokers.md must give a pod the same settings and files as the settings
// block beside it, with which TestSecurity in relay/publish publishes to a real broker.
func TestSpecsOfTheBrokerGuideEqualItsSettings(t *testing.T) {
	t.Parallel()
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	ca := must(authority.New("tests"))
	pair := must(ca.Issue(authority.Request{CommonName: "orders"}))
	readersFiles := map[string]string{
		"/etc/relay/kafka-ca.crt": string(ca.PEM()), "/etc/relay/kafka-password": `a "pass word", $1=`,
		"/etc/relay/kafka-client.crt": string(pair.Certificate), "/etc/relay/kafka-client.key": string(pair.Key),
	}
	for _, example := range []string{"brokers/scram", "brokers/private-ca", "brokers/certificate"} {
		t.Run(path.Base(example), func(t *testing.T) {
			f := newFixture(t)
			f.createSecretsOfGuide(blocks[example+"-secrets"].Code, readersFiles)

			written, fields := unstructuredOf(t, f.minimal()), map[string]any{}
			require.NoError(t, yaml.UnmarshalStrict([]byte(blocks[example+"-spec"].Code), &fields))
			maps.Copy(written.Object["spec"].(map[string]any), fields)
			f.kubectl(written, "create", "--validate=strict", "-f", "-")
			relay := f.get()
			rendered := must(resources.RenderSettings(relay))

			require.Equal(t, kafkaWithFiles(t, []byte(blocks[example+"-settings"].Code), readersFiles),
				kafkaWithFiles(t, rendered.Content, f.mountedSecrets(relay)))
		})
	}
}

// createSecretsOfGuide runs the commands in the fixture's namespace, in a directory with the files.
func (f *fixture) createSecretsOfGuide(commands string, files map[string]string) {
	f.Helper()
	cmd := exec.CommandContext(f.Context(), "bash", "-euc", strings.ReplaceAll(commands, "-n shop", "-n "+f.namespace))
	cmd.Dir = f.TempDir()
	for name, content := range files {
		require.NoError(f, os.WriteFile(filepath.Join(cmd.Dir, path.Base(name)), []byte(content), 0o600))
	}
	cmd.Env = []string{
		"PATH=" + filepath.Dir(kubectl), "HOME=" + cmd.Dir, "KUBECONFIG=" + adminKubeconfig,
		"KAFKA_PASSWORD=" + files["/etc/relay/kafka-password"],
	}
	output, err := cmd.CombinedOutput()
	require.NoError(f, err, "%s", output)
}

// mountedSecrets returns the files that a kubelet would project from Secrets into a relay, by path.
func (f *fixture) mountedSecrets(relay *v1beta1.OutboxRelay) map[string]string {
	f.Helper()
	pod := resources.Deployment(relay, resources.Fleet{}).Spec.Template.Spec
	directories, files := map[string]string{}, map[string]string{}
	for _, mount := range pod.Containers[0].VolumeMounts {
		directories[*mount.Name] = *mount.MountPath
	}
	for _, volume := range pod.Volumes {
		if volume.Projected == nil {
			continue
		}
		for _, source := range volume.Projected.Sources {
			var secret corev1.Secret
			err := admin.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: *source.Secret.Name}, &secret)
			require.NoError(f, client.IgnoreNotFound(err))
			for _, item := range source.Secret.Items {
				files[path.Join(directories[*volume.Name], *item.Path)] = string(secret.Data[*item.Key])
			}
		}
	}
	return files
}

// kafkaWithFiles returns the Kafka settings of a file, with each path replaced by the content.
func kafkaWithFiles(t *testing.T, file []byte, files map[string]string) settings.Kafka {
	t.Helper()
	var s settings.Settings
	require.NoError(t, yaml.UnmarshalStrict(file, &s))
	require.NotNil(t, s.Kafka.TLS)
	paths := []*string{&s.Kafka.TLS.CAFile, &s.Kafka.TLS.CertificateFile, &s.Kafka.TLS.PrivateKeyFile}
	if login := s.Kafka.Authentication; login != nil {
		paths = append(paths, &login.PasswordFile)
	}
	for _, name := range paths {
		if *name != "" {
			require.NotEmpty(t, files[*name], "%s is missing", *name)
			*name = files[*name]
		}
	}
	return s.Kafka.WithDefaults()
}
