package e2e

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

// checkRestore orphans a running fleet and creates its resource again. The adopted relay holds
// the table against its replacement, so an ordinary rolling update would never end.
func checkRestore(t *testing.T, checker load.Checker) {
	t.Helper()
	kubectl := func(args ...string) string {
		out, err := testStack.Kubectl.Run(t.Context(), append(args, "-n", mistakesNamespace)...)
		require.NoError(t, err)
		return out
	}
	backup := kubectl("get", "outboxrelay/orders", "-o", "json")
	adopted := strings.Fields(kubectl("get", "pods", "-l", "app.kubernetes.io/component=relay", "-o", "name"))
	kubectl("delete", "outboxrelay/orders", "--cascade=orphan")
	_, err := testStack.Kubectl.RunWithInput(t.Context(), backup, "create", "-f", "-")
	require.NoError(t, err)
	kubectl(append([]string{"wait", "--for=delete", "--timeout=120s"}, adopted...)...)

	require.NoError(t, load.NewProducer(checker.Tables, load.Plan{}).Burst(t.Context(), 100))
	kubectl("wait", "--for=condition=Ready", "outboxrelay/orders", "--timeout=120s")
	require.NoError(t, awaitDrained(t, checker).Err())
}
