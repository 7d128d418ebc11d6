//go:build verify

//verify:check cluster/scenarios

package e2e

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
)

const secretsNamespace = "secrets"

// A recreated immutable Secret does not reach running pods; a Secret with a new name does. No
// credential may appear in any object, log, report or metric.
func TestImmutableSecretRotationLeaksNoCredentials(t *testing.T) {
	needCluster(t)
	kubectl := testStack.Kubectl
	_, err := kubectl.Run(t.Context(), "delete", "namespace", secretsNamespace, "--ignore-not-found", "--wait")
	require.NoError(t, err)
	database, err := testStack.FreshDatabase(t.Context(), secretsNamespace)
	require.NoError(t, err)
	_ = testStack.Admin().DeleteTopic(t.Context(), secretsNamespace) // It may be there from an earlier run.
	t.Parallel()

	require.NoError(t, testStack.Admin().CreateTopic(t.Context(), admin.Topic{Name: secretsNamespace, Partitions: 3, Replicas: 1}))
	pool, err := pgxpool.New(t.Context(), database.URL)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, load.NewTables(pool, outbox.Table{Schema: "public", Name: "outbox"}).Create(t.Context()))
	owner, err := pool.Acquire(t.Context()) // It stays logged in, whatever the password is.
	require.NoError(t, err)
	defer owner.Release()
	rotate := func(password string) {
		_, err := owner.Exec(t.Context(), "ALTER ROLE CURRENT_USER PASSWORD '"+password+"'")
		require.NoError(t, err)
	}
	original := password(t, database.PodURL)
	defer rotate(original)

	rotate(specialChars + "First")
	require.NoError(t, kubectl.Apply(t.Context(), fmt.Sprintf(fleets, secretsNamespace, testStack.PodBrokers[0], specialChars+"Broker", specialChars+"Client")))
	require.NoError(t, kubectl.Apply(t.Context(), immutableSecret("first", database, specialChars+"First")))
	awaitReason(t, secretsNamespace, "Ready", "RelaysRunning")

	rotate(specialChars + "Second")
	_, err = kubectl.Run(t.Context(), "delete", "secret", "first", "-n", secretsNamespace)
	require.NoError(t, err)
	require.NoError(t, kubectl.Apply(t.Context(), immutableSecret("first", database, specialChars+"Second")))
	_, err = owner.Exec(t.Context(), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = CURRENT_USER AND pid <> pg_backend_pid()")
	require.NoError(t, err)
	awaitReason(t, secretsNamespace, "DatabaseReachable", "DatabaseAuthenticationFailed", `Secret "first"`)
	output := visibleOutput(t, secretsNamespace) // Read before the pod is replaced.

	require.NoError(t, kubectl.Apply(t.Context(), immutableSecret("second", database, specialChars+"Second")))
	_, err = kubectl.Run(t.Context(), "patch", "outboxrelay", "orders", "-n", secretsNamespace, "--type=merge",
		`--patch={"spec": {"database": {"uriFrom": {"secretKeyRef": {"name": "second"}}}}}`)
	require.NoError(t, err)
	awaitReason(t, secretsNamespace, "DatabaseReachable", "Reachable")

	require.Empty(t, secrecy.Found(output+visibleOutput(t, secretsNamespace),
		specialChars+"First", specialChars+"Second", specialChars+"Broker", specialChars+"Client", original))
}

// fleets has one working fleet, and two that cannot authenticate to Kafka.
const fleets = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Secret
metadata: {name: broker, namespace: %[1]s}
stringData: {password: %[3]q, client: %[4]q}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: %[1]s}
spec:
  table: outbox
  topic: %[1]s
  mapping: {preset: Relayfleet}
  ordering: {mode: None}
  destination: {protect: false}
  database:
    uriFrom: {secretKeyRef: {name: first, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: first, key: ca.crt}}}
  kafka: {bootstrapServers: [%[2]q]}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: passwords, namespace: %[1]s}
spec:
  table: passwords
  topic: %[1]s
  mapping: {preset: Relayfleet}
  ordering: {mode: None}
  destination: {protect: false}
  database: {uriFrom: {secretKeyRef: {name: first, key: uri}}}
  kafka:
    bootstrapServers: [%[2]q]
    authentication: {type: SCRAM-SHA-512, username: relay, passwordFrom: {secretKeyRef: {name: broker, key: password}}}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: tokens, namespace: %[1]s}
spec:
  table: tokens
  topic: %[1]s
  mapping: {preset: Relayfleet}
  ordering: {mode: None}
  destination: {protect: false}
  database: {uriFrom: {secretKeyRef: {name: first, key: uri}}}
  kafka:
    bootstrapServers: [%[2]q]
    tls: {}
    authentication:
      type: OAUTHBEARER
      oauth: {tokenEndpoint: "https://127.0.0.1:1/token", clientID: relay, clientSecretFrom: {secretKeyRef: {name: broker, key: client}}}
`

func immutableSecret(name string, database stack.Database, password string) string {
	u, _ := url.Parse(database.PodURL) // The URL has been parsed before.
	u.User = url.UserPassword(u.User.Username(), password)
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: %[1]s, namespace: %[2]s}
immutable: true
stringData: {uri: %[3]q, ca.crt: %[4]q}
`, name, secretsNamespace, u, database.CA)
}
