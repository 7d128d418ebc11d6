package remedies

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEverySchemaWarningIsDocumented(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/reference/findings.md")
	require.NoError(t, err)
	for _, code := range report.FindingCodes() {
		require.NotEmpty(t, schemaWarnings[code], code)
		require.Contains(t, string(text), "| "+string(code)+" |", code)
	}
	require.Len(t, schemaWarnings, len(report.FindingCodes()))
}

func TestSchemaWarningsAreTruncated(t *testing.T) {
	t.Parallel()
	require.Empty(t, WarningsNote(nil))
	require.Equal(t, "; warnings: an index is missing, which an ORM's migrations drop unless its model declares it (IndexMissing); relayfleet schema check prints the fix", WarningsNote([]report.Code{report.IndexMissing}))
	require.Contains(t, WarningsNote(report.FindingCodes()), fmt.Sprintf("and %d more", len(report.FindingCodes())-4))
}

func TestSchemaRemediesOfClaimsByShardNameTheObject(t *testing.T) {
	t.Parallel()
	message := func(code report.Code, detail string) string {
		return Schema[code].Message(&v1alpha1.OutboxRelaySpec{}, []string{detail})
	}
	require.Contains(t, message(report.TableMissing, "crashes"), "relayfleet_crashes")
	require.Regexp(t, "an ORM's migration .* --own-schema", message(report.TableMissing, "crashes"))
	require.Contains(t, message(report.PermissionDenied, "crashes"), "relayfleet_crashes")
	require.Contains(t, message(report.TableMissing, "journal"), "schema apply --delivery ExactlyOnce")
	for _, code := range []report.Code{
		report.TableMissing, report.PermissionDenied, report.RowSecurity, report.Unlogged, report.ReplicaIdentityMissing, report.StatementRefused,
	} {
		require.Contains(t, message(code, "journal"), "relayfleet_journal", code)
	}
	require.Contains(t, message(report.PermissionDenied, "delete"), "grant DELETE")
	require.Contains(t, message(report.StatusNotAllowed, "constraint"), "a CHECK or a rule")
}
