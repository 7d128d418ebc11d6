//go:build verify

//verify:check cluster/scenarios

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// The manifest has a wrong Secret key and a wrong table. Correcting the key changes only the pod
// template, and the first pod stays, because the second does not become ready either.
func TestStatusFollowsTwoCorrections(t *testing.T) {
	needCluster(t)
	const namespace = "corrections"
	kubectlOutput(t, "delete", "namespace", namespace, "--ignore-not-found", "--wait")
	database, err := testStack.FreshDatabase(t.Context(), namespace)
	require.NoError(t, err)
	pool, err := pgxpool.New(t.Context(), database.URL)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, load.NewTables(pool, outbox.Table{Schema: "public", Name: "outbox"}).Create(t.Context()))
	// The topic may be there from an earlier run. If it is missing, the last step fails.
	_ = testStack.Admin().CreateTopic(t.Context(), admin.Topic{Name: namespace, Partitions: 1, Replicas: 1})
	apply := func(key, table string) {
		require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: %[1]s}
stringData: {uri: %[2]q, ca.crt: %[3]q}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: %[1]s}
spec:
  table: %[4]s
  topic: %[1]s
  mapping: {preset: Relayfleet}
  ordering: {mode: None}
  destination: {protect: false}
  database:
    uriFrom: {secretKeyRef: {name: db, key: %[5]s}}
    tls: {caFrom: {secretKeyRef: {name: db, key: ca.crt}}}
  kafka: {bootstrapServers: [%[6]q]}
`, namespace, database.PodURL, database.CA, table, key, testStack.PodBrokers[0])))
	}
	conditions := func(path string) string {
		return kubectlOutput(t, "get", "outboxrelay/orders", "-n", namespace, "-o", "jsonpath={.status.conditions"+path+"}")
	}

	apply("url", "outbx")
	awaitReason(t, namespace, "Ready", "CredentialsMissing", `key "url"`)

	apply("uri", "outbx")
	awaitReason(t, namespace, "Ready", "TableMissing", `"public.outbx"`)
	require.Len(t, strings.Fields(kubectlOutput(t, "get", "pods", "-n", namespace, "-o", "name")), 2)
	require.NotContains(t, conditions("[*].reason"), "CredentialsMissing")
	command := strings.Fields(strings.Trim(resources.FindExecCommand(conditions("[0].message")), "`"))
	require.NotEmpty(t, command)
	output, err := testStack.Kubectl.Run(t.Context(), command[1:]...)
	require.Contains(t, fmt.Sprint(output, err), `there is no table "public"."outbx"`, "only the second pod can connect")

	apply("uri", "outbox")
	awaitReason(t, namespace, "Ready", "RelaysRunning")
	require.NotContains(t, conditions("[*].reason"), "TableMissing")
	kubectlOutput(t, "delete", "namespace", namespace, "--wait=false")
}
