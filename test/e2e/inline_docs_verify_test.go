//go:build verify

package e2e

import "github.com/stretchr/testify/require"

// checkInlineCommands runs the kubectl commands that pages name in their prose, on the quickstart's
// fleet.
func (s *docsShell) checkInlineCommands() {
	require.Contains(s.t, s.bash("kubectl -n shop describe outboxrelay orders", ""), "RelaysRunning")
	require.Contains(s.t, s.bash("kubectl explain outboxrelay.spec", ""), "leaseDurationSeconds")

	s.bash("kubectl replace -f config/samples/orders.yaml", "")
	s.bash(`kubectl -n shop patch outboxrelay orders --type merge -p '{"spec": {"scaling": {"mode": "Manual"}, "replicas": 1}}'`, "")
	s.bash("kubectl -n shop scale outboxrelay orders --replicas 2", "")
	s.await("deployment/orders-relay", "{.status.readyReplicas}=2")

	s.bash("kubectl -n shop rollout pause deployment orders-relay", "")
	s.bash(`kubectl -n shop patch outboxrelay orders --type merge -p '{"spec": {"batchSize": 77}}'`, "")
	s.await("outboxrelay/orders", `{.status.conditions[?(@.reason=="RolloutPaused")].type}`)
	s.bash("kubectl -n shop rollout resume deployment orders-relay", "")
	s.bash("kubectl -n shop rollout status deployment orders-relay --timeout 3m", "")

	s.bash("kubectl -n shop delete --cascade=orphan outboxrelay orders", "")
	s.bash("kubectl -n shop get deployment orders-relay", "")
	s.run("quickstart/fleet")
	s.await("deployment/orders-relay", "{.metadata.ownerReferences[0].name}=orders")
}

func (s *docsShell) await(object, jsonPath string) {
	s.t.Helper()
	s.bash("kubectl -n shop wait --timeout 3m "+object+" '--for=jsonpath="+jsonPath+"'", "")
}
