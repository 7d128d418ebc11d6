package cmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/compare"
)

func TestJSONEscapesWhatTextOutputReplaces(t *testing.T) {
	t.Parallel()
	report := compare.Report{Topics: []compare.Topic{{Name: "é<\x1b\x7f\u009b\u202e\U000e0001\n"}}}
	var text strings.Builder
	require.NoError(t, writeComparison(&text, "json", report))
	require.Contains(t, text.String(), `"é<\u001b\u007f\u009b\u202e\udb40\udc01\n"`)
	var decoded compare.Report
	require.NoError(t, json.Unmarshal([]byte(text.String()), &decoded))
	require.Equal(t, report.Topics[0].Name, decoded.Topics[0].Name)
}
