package cmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// validate runs the command over a file of that content.
func validate(t *testing.T, content []byte) error {
	t.Helper()
	file := filepath.Join(t.TempDir(), "settings.yaml")
	require.NoError(t, os.WriteFile(file, content, 0o600))
	_, err := run(t, "validate", file)
	return err
}

// The relay takes what the operator writes for a sample.
func TestEverySampleIsValid(t *testing.T) {
	files, err := filepath.Glob("../config/samples/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		var sample v1beta1.OutboxRelay
		require.NoError(t, yaml.UnmarshalStrict(data, &sample), file)
		v1beta1.SetDefaults(&sample.Spec)
		rendered, err := resources.RenderSettings(&sample)
		require.NoError(t, err, file)
		require.NoError(t, validate(t, rendered.Content), file)
	}
}

func TestAMappingThatContradictsItselfIsInvalid(t *testing.T) {
	const start = validSettings + "fleet: {}\n"
	require.NoError(t, validate(t, []byte(start)))
	require.ErrorContains(t, validate(t, []byte(start+"mapping: {preset: Relayfleet, statuses: {sent: READY}}")), `mapping.statuses: ready and sent are both "READY"`)
	require.ErrorContains(t, validate(t, []byte(start+"mapping: {preset: Relayfleet, columns: {attempts: lease_until}}")), `are both "lease_until"`)
	require.ErrorContains(t, validate(t, []byte(start+"mapping: {preset: Relayfleet, columns: {id: ''}}")), "mapping.columns.id")
	require.ErrorContains(t, validate(t, []byte(start+"mapping: {preset: Relayfleet}\nretention: {policy: Delete, statuses: [FAILED]}")),
		`retention.statuses: rows with status "FAILED" are not done and must not be deleted`)
}

const validSettings = "version: 2\ntable: {schema: public, name: outbox}\ntopic: t\nordering: {mode: None}\n" +
	"database: {uriFile: /uri}\nkafka: {bootstrapServers: [\"kafka:9092\"]}\n"

func TestValidateNamesASpaceThatSilentlyChangesAName(t *testing.T) {
	require.ErrorContains(t, validate(t, []byte(strings.Replace(validSettings, " outbox", " \u00a0outbox", 1))), "line 2: has a no-break space")
}

func TestValidateTellsManifestsFromSettingsInEveryEncoding(t *testing.T) {
	manifest, err := os.ReadFile("../config/samples/orders.yaml")
	require.NoError(t, err)
	for _, as := range []encoding.Encoding{unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)} {
		for file, want := range map[string]string{validSettings: "valid\n", string(manifest): "OutboxRelay shop/orders: valid\n"} {
			var out strings.Builder
			root := newRoot()
			root.SetArgs([]string{"validate", "-"})
			root.SetIn(transform.NewReader(strings.NewReader(file), as.NewEncoder()))
			root.SetOut(&out)
			require.NoError(t, root.ExecuteContext(t.Context()))
			require.Equal(t, want, out.String())
		}
	}
	require.ErrorContains(t, validate(t, append(manifest, "  batchSize: 0\n"...)), "OutboxRelay shop/orders: spec.batchSize: ")
}

func TestValidateDoesNotPrintAURIGivenAsTheFile(t *testing.T) {
	for _, name := range []string{"postgres://app:made-up-word@db/shop", "app:made-up-word@db/shop", "host=db password = made-up-word"} {
		out, err := run(t, "validate", name)
		require.ErrorContains(t, err, "FILE takes no URI")
		require.NotContains(t, out+err.Error(), "made-up-word")
	}
	_, err := run(t, "validate", "missing.yaml")
	require.ErrorContains(t, err, "missing.yaml")
}

func TestValidateTakesTheFlagsOfARelay(t *testing.T) {
	file := filepath.Join(t.TempDir(), "relay.yaml")
	require.NoError(t, os.WriteFile(file, []byte("version: 2\ntable: {schema: public, name: outbox}\n"), 0o600))
	_, err := run(t, "validate", file)
	require.Regexp(t, `(?s)topic: is required.*database.uriFile: is required.*kafka.bootstrapServers: is required`, err)
	t.Setenv("RELAYFLEET_DATABASE_URL", "postgres://app@127.0.0.1:1/shop")
	out, err := run(t, "validate", file, "--brokers", "127.0.0.1:1", "--topic", "orders")
	require.NoError(t, err)
	require.Equal(t, "valid\n", out)
}
