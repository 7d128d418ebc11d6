package cmd

import (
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
}
