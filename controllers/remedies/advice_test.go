package remedies

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestMessageNamesTheMissingPin(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("shop.a_h-", 16) + "value"
	for subject, shown := range map[string]string{
		"refunds-value": "refunds-value", "orders-shop.Order$Paid_u": "orders-shop.Order$Paid_u", long: long, long + long: "SUBJECT",
	} {
		details := backlog.ClampDetails(problem.UnpinnedDetails(subject))
		message := Message(problem.Registry.Row(problem.SubjectUnavailable), &v1beta1.OutboxRelaySpec{}, details)
		require.Contains(t, message, "add {"+shown+": N} to spec.schemaRegistry.versions")
	}
}
