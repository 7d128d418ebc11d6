package cmd

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestMissingPayloadIsExplained(t *testing.T) {
	t.Parallel()
	for want, row := range map[string]sqlstore.FailedRow{
		"(the payload cannot be read)":             {Size: new(int64(5))},
		"(the payload is NULL, or cannot be read)": {},
	} {
		var text strings.Builder
		require.NoError(t, writeOne(&text, row, true))
		require.Contains(t, text.String(), want)
	}
}
