package cmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

func TestReadmeExampleIsValid(t *testing.T) {
	blocks, err := docs.NamedBlocks("..")
	require.NoError(t, err)
	example := blocks["readme/example"].Code
	require.Contains(t, example, "kind: OutboxRelay")
	require.NoError(t, validate(t, []byte(example)))

	required, _, hasOptionalKeys := strings.Cut(example, "  # The rest is optional.")
	require.True(t, hasOptionalKeys)
	require.NoError(t, validate(t, []byte(required)))
	for _, key := range []string{"table", "topic", "database", "kafka"} {
		without := regexp.MustCompile(`(?m)^  `+key+`:.*\n(    .*\n)*`).ReplaceAllString(required, "")
		require.ErrorContains(t, validate(t, []byte(without)), key)
	}
}
