package cmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryCommandRefusesAFileAboveTheLimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "large.yaml")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, os.Truncate(file, 16<<20+1))
	for _, args := range [][]string{
		{"relayfleet", "validate"},
		{"relayfleet", "compare", "--manifest"},
		{"relayfleet", "relay", "--config"},
		{"relayfleet", "provision", "--config"},
		{"relayfleet", "replay", "--config"},
		{"kubectl-relayfleet", "check"},
	} {
		root := rootFor(args[0])
		root.SetArgs(append(args[1:], file))
		require.ErrorContains(t, root.ExecuteContext(t.Context()), "larger than the limit of 16 MiB", args)
	}
}

func TestValidateRefusesASecondDocumentUnlessItIsEmpty(t *testing.T) {
	for _, file := range []string{
		"---\n" + validSettings,
		"# ours\n%YAML 1.1\n---\n" + validSettings + "...\n",
		validSettings + "---\n# batchSize: 5\n---\n",
	} {
		require.NoError(t, validate(t, []byte(file)), file)
	}
	for _, rest := range []string{"---\nbatchSize: 5", "---\n---\nbatchSize: 5", "...\nbatchSize: 5", "---\npassword: *made-up-word"} {
		err := validate(t, []byte(validSettings+rest))
		require.ErrorContains(t, err, "has a second YAML document", rest)
		require.NotContains(t, err.Error(), "made-up-word")
	}
}

func TestOtherCommandsWarnOfASecondDocumentAndGoOn(t *testing.T) {
	file := filepath.Join(t.TempDir(), "relay.yaml")
	require.NoError(t, os.WriteFile(file, []byte(validSettings+"---\ntable: {name: ignored}"), 0o600))
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	stderr := os.Stderr
	t.Cleanup(func() { os.Stderr = stderr; _ = log.Close() })
	os.Stderr = log

	out, err := run(t, "schema", "print", "--config", file)
	require.NoError(t, err)
	require.NotContains(t, out, "ignored")
	logged, err := os.ReadFile(log.Name())
	require.NoError(t, err)
	require.Regexp(t, `"WARN".*has a second YAML document`, string(logged))
}
