package e2e

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/broker/admin"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/load"
	"github.com/relayfleet/relayfleet/test/secrecy"
)

const keeping = "keeping"

// odd begins a secret with what every encoding treats in its own way.
const odd = `?#/@:%&=+,"\ü s3cret`

// A Secret that is immutable, and made again under its name, does not reach the pods
// that mount it; one of a new name does. Whatever passwords, client secrets and keys
// are like, nothing that a person can read of the cluster has them.
func TestSecretsAreKeptAndAnImmutableOneNeedsANewName(t *testing.T) {
	kubectl := onStage.Kubectl
	_, err := kubectl.Run(t.Context(), "delete", "namespace", keeping, "--ignore-not-found", "--wait")
	require.NoError(t, err)
	database, err := onStage.FreshDatabase(t.Context(), keeping)
	require.NoError(t, err)
	_ = onStage.Admin().DeleteTopic(t.Context(), keeping) // It may be there from an earlier run.
	t.Parallel()

	require.NoError(t, onStage.Admin().CreateTopic(t.Context(), admin.Topic{Name: keeping, Partitions: 3, Replicas: 1}))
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

	rotate(odd + "First")
	require.NoError(t, kubectl.Apply(t.Context(), fmt.Sprintf(fleets, keeping, onStage.PodBrokers[0], odd+"Broker", odd+"Client")))
	require.NoError(t, kubectl.Apply(t.Context(), immutable("first", database, odd+"First")))
	awaitReason(t, keeping, "Ready", "RelaysRunning")

	rotate(odd + "Second")
	_, err = kubectl.Run(t.Context(), "delete", "secret", "first", "-n", keeping)
	require.NoError(t, err)
	require.NoError(t, kubectl.Apply(t.Context(), immutable("first", database, odd+"Second")))
	_, err = owner.Exec(t.Context(), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = CURRENT_USER AND pid <> pg_backend_pid()")
	require.NoError(t, err)
	awaitReason(t, keeping, "DatabaseReachable", "DatabaseAuthenticationFailed", `Secret "first"`)
	said := everythingSaid(t, keeping) // Its pod will go.

	require.NoError(t, kubectl.Apply(t.Context(), immutable("second", database, odd+"Second")))
	_, err = kubectl.Run(t.Context(), "patch", "outboxrelay", "orders", "-n", keeping, "--type=merge",
		`--patch={"spec": {"database": {"uriFrom": {"secretKeyRef": {"name": "second"}}}}}`)
	require.NoError(t, err)
	awaitReason(t, keeping, "DatabaseReachable", "Reachable")

	require.Empty(t, secrecy.Found(said+everythingSaid(t, keeping),
		odd+"First", odd+"Second", odd+"Broker", odd+"Client", original))
}

// fleets are one that works, and two whose broker and token endpoint let nobody in.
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
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata: {name: orders, namespace: %[1]s}
spec:
  table: outbox
  topic: %[1]s
  database:
    uriFrom: {secretKeyRef: {name: first, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: first, key: ca.crt}}}
  kafka: {bootstrapServers: [%[2]q]}
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata: {name: passwords, namespace: %[1]s}
spec:
  table: passwords
  topic: %[1]s
  database: {uriFrom: {secretKeyRef: {name: first, key: uri}}}
  kafka:
    bootstrapServers: [%[2]q]
    authentication: {type: SCRAM-SHA-512, username: relay, passwordFrom: {secretKeyRef: {name: broker, key: password}}}
---
apiVersion: outbox.relayfleet.io/v1alpha1
kind: OutboxRelay
metadata: {name: tokens, namespace: %[1]s}
spec:
  table: tokens
  topic: %[1]s
  database: {uriFrom: {secretKeyRef: {name: first, key: uri}}}
  kafka:
    bootstrapServers: [%[2]q]
    tls: {}
    authentication:
      type: OAUTHBEARER
      oauth: {tokenEndpoint: "https://127.0.0.1:1/token", clientID: relay, clientSecretFrom: {secretKeyRef: {name: broker, key: client}}}
`

func immutable(name string, database stage.Database, password string) string {
	u, _ := url.Parse(database.PodURL) // It has been used.
	u.User = url.UserPassword(u.User.Username(), password)
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: %[1]s, namespace: %[2]s}
immutable: true
stringData: {uri: %[3]q, ca.crt: %[4]q}
`, name, keeping, u, database.CA)
}

// everythingSaid is what a person can read of a namespace and of the operator, but
// for the Secrets.
func everythingSaid(t *testing.T, namespace string) string {
	t.Helper()
	var all strings.Builder
	read := func(args ...string) string {
		out, err := onStage.Kubectl.Run(t.Context(), args...)
		require.NoError(t, err)
		require.NotEmpty(t, out, args)
		all.WriteString(out)
		return out
	}
	kinds := "all,outboxrelays,outboxreplays,configmaps,events,serviceaccounts,poddisruptionbudgets,networkpolicies,leases"
	for _, place := range []string{namespace, "relayfleet-system"} {
		read("get", kinds, "-n", place, "-o", "yaml")
	}
	read("logs", "-n", "relayfleet-system", "-l", "app.kubernetes.io/component=manager", "--tail=-1", "--prefix")
	const staying = `go-template={{range .items}}{{if not .metadata.deletionTimestamp}}{{.metadata.name}} {{end}}{{end}}`
	for pod := range strings.FieldsSeq(read("get", "pods", "-n", namespace, "-l", "app.kubernetes.io/component=relay", "-o", staying)) {
		read("logs", "-n", namespace, pod, "--tail=-1")
		read("get", "--raw", "/api/v1/namespaces/"+namespace+"/pods/"+pod+":8080/proxy/v1/report")
		read("get", "--raw", "/api/v1/namespaces/"+namespace+"/pods/"+pod+":9090/proxy/metrics")
	}
	return all.String()
}
