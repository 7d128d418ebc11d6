package e2e

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
)

const mistakesNamespace = "mistakes"

// specialChars has characters that URLs, JSON and YAML escape differently.
const specialChars = `?#/@:%&=+,"\ü s3cret`

type podList struct {
	Items []struct {
		Metadata struct{ UID string }
		Status   struct {
			ContainerStatuses []struct{ RestartCount int }
		}
	}
}

// The resource is applied before its Secret, table and topic. Each problem must have its own reason
// and message, and be fixable without a new pod or a lost event.
func TestMisconfigurationIsReportedAndFixedWithoutRestart(t *testing.T) {
	needCluster(t)
	kubectl := testStack.Kubectl
	_, err := kubectl.Run(t.Context(), "delete", "namespace", mistakesNamespace, "--ignore-not-found", "--wait")
	require.NoError(t, err)
	database, err := testStack.FreshDatabase(t.Context(), mistakesNamespace)
	require.NoError(t, err)
	_ = testStack.Admin().DeleteTopic(t.Context(), mistakesNamespace) // It may be there from an earlier run.
	t.Parallel()
	require.NoError(t, kubectl.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {pod-security.kubernetes.io/enforce: restricted}}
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
  leaseDurationSeconds: 10
  database:
    uriFrom: {secretKeyRef: {name: db-app, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: db-ca, key: ca.crt}}}
  kafka: {bootstrapServers: [%[2]q]}
`, mistakesNamespace, testStack.PodBrokers[0])))

	logs := testStack.ReadLogs(t.Context(), mistakesNamespace)
	t.Cleanup(func() {
		logs.Stop()
		if t.Failed() {
			text, _ := logs.Of("orders")() // It never fails.
			t.Logf("log of the relays:\n%s", text)
		}
	})
	awaitReason(t, mistakesNamespace, "DatabaseReachable", "CredentialsMissing", `Secret "db-app" with key "uri" is missing`)
	pods := relayPods(t)

	require.NoError(t, kubectl.Apply(t.Context(), secrets(wrongPassword(t, database.PodURL), database.CA)))
	awaitReason(t, mistakesNamespace, "DatabaseReachable", "DatabaseAuthenticationFailed", `Secret "db-app"`)

	require.NoError(t, kubectl.Apply(t.Context(), secrets(database.PodURL, database.CA)))
	awaitReason(t, mistakesNamespace, "SchemaValid", "TableMissing", `"public.outbox"`)

	pool, err := pgxpool.New(t.Context(), database.URL)
	require.NoError(t, err)
	defer pool.Close()
	tables := load.NewTables(pool, outbox.Table{Schema: "public", Name: "outbox"})
	require.NoError(t, tables.Create(t.Context()))
	checker := load.Checker{Tables: tables, Faults: &load.Faults{}, Lease: 10 * time.Second}
	checker.Faults.Listen("orders", logs.Of("orders"))
	require.NoError(t, load.NewProducer(tables, load.Plan{}).Burst(t.Context(), 2000))
	awaitReason(t, mistakesNamespace, "BrokerReachable", "TopicMissing", `"mistakes"`)

	require.NoError(t, testStack.Admin().CreateTopic(t.Context(), admin.Topic{Name: mistakesNamespace, Partitions: 3, Replicas: 1}))
	awaitReason(t, mistakesNamespace, "Ready", "RelaysRunning")
	require.NoError(t, awaitDrained(t, checker).Err())

	if effort.Full() {
		_, err = kubectl.Run(t.Context(), "wait", "--for=jsonpath={.status.lease.shortestSafeSeconds}", "outboxrelay/orders", "-n", mistakesNamespace, "--timeout=3m")
		require.NoError(t, err, "the operator has received the relay's latencies")
		checkBrokerOutage(t, checker)
	}
	require.Equal(t, pods, relayPods(t), "the same pod, never restarted")
	checkOrderingChange(t, pool, checker)
	if effort.Full() {
		checkRestore(t, checker)
		checkOutboxReplay(t, pool)
	}
	require.Empty(t, secrecy.Found(visibleOutput(t, mistakesNamespace), specialChars+"Wrong", password(t, database.PodURL)))
}

// checkOutboxReplay republishes failed events with an OutboxReplay and checks its counts.
func checkOutboxReplay(t *testing.T, pool *pgxpool.Pool) {
	t.Helper()
	_, err := pool.Exec(t.Context(), `INSERT INTO outbox (event_id, key, payload, status, failed_at, last_error)
		SELECT gen_random_uuid(), 'again', 'again', 'FAILED', now() - interval '1 minute', 'refused' FROM generate_series(1, 20)`)
	require.NoError(t, err)
	listed, err := testStack.Kubectl.Run(t.Context(), "exec", "-n", mistakesNamespace, "deploy/orders-relay", "--",
		"/relayfleet", "failed", "list", "--config", "/etc/relayfleet/settings/settings.yaml")
	require.NoError(t, err)
	require.Equal(t, 20, strings.Count(listed, "refused"), listed)
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(`
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata: {name: again, namespace: %s}
spec:
  relay: {name: orders}
  selection: {failedBefore: %q}
  execute: true
  reason: fixed
  requestedBy: the test
`, mistakesNamespace, time.Now().UTC().Add(-30*time.Second).Format(time.RFC3339))))
	_, err = testStack.Kubectl.Run(t.Context(), "wait", "--for=condition=Complete", "outboxreplay/again", "-n", mistakesNamespace, "--timeout=120s")
	require.NoError(t, err)
	output, err := testStack.Kubectl.Run(t.Context(), "get", "outboxreplay", "again", "-n", mistakesNamespace, "-o", "jsonpath={.status.selected} {.status.replayed} {.status.skipped}")
	require.NoError(t, err)
	require.Equal(t, "20 20 0", output)
	err = stack.Await(t.Context(), time.Minute, "the repaired events are published", func(ctx context.Context) (bool, string, error) {
		var left int
		err := pool.QueryRow(ctx, "SELECT count(*) FROM outbox WHERE status <> 'SENT'").Scan(&left)
		return left == 0, fmt.Sprintf("%d are not", left), err
	})
	require.NoError(t, err)
}

// checkOrderingChange changes the ordering under load. New relays cannot claim while old ones run,
// and the Deployment keeps the old ones until a new one is ready. This must not deadlock.
func checkOrderingChange(t *testing.T, pool *pgxpool.Pool, checker load.Checker) {
	t.Helper()
	// The indexes come first, as in the guide. Without them, a claim scans the table for each key.
	order := sqlstore.Order{ByKey: true, Halt: true}
	for _, index := range tablesql.OrderIndexes(checker.Tables.Outbox(), checker.Tables.Preset().Mapping(), order) {
		_, err := pool.Exec(t.Context(), index.Create)
		require.NoError(t, err)
	}
	before := relayPods(t)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); load.NewProducer(checker.Tables, load.Plan{}).Run(ctx, 200) }()
	_, err := testStack.Kubectl.Run(t.Context(), "patch", "outboxrelay", "orders", "-n", mistakesNamespace, "--type=merge", "-p", `{"spec":{"ordering":{"mode":"Key"}}}`)
	require.NoError(t, err)
	err = stack.Await(t.Context(), 2*time.Minute, "the relay is replaced", func(ctx context.Context) (bool, string, error) {
		var pods podList
		if err := testStack.Kubectl.Get(ctx, &pods, "pods", "-n", mistakesNamespace, "-l", "app.kubernetes.io/component=relay"); err != nil {
			return false, "", err
		}
		if len(pods.Items) != 1 {
			return false, fmt.Sprintf("there are %d", len(pods.Items)), nil
		}
		_, old := before[pods.Items[0].Metadata.UID]
		return !old, "it is the old one", nil
	})
	require.NoError(t, err)
	stop()
	<-ended
	require.NoError(t, awaitDrained(t, checker).Err())
}

// checkBrokerOutage stops the broker, commits events meanwhile, and starts it again.
func checkBrokerOutage(t *testing.T, checker load.Checker) {
	t.Helper()
	broker := testStack.Broker()
	if broker == nil {
		t.Log("no real broker here: not stopped")
		return
	}
	require.NoError(t, broker.StopBroker(t.Context(), 0))
	require.NoError(t, load.NewProducer(checker.Tables, load.Plan{}).Burst(t.Context(), 2000))
	awaitReason(t, mistakesNamespace, "BrokerReachable", "BrokerUnreachable", testStack.PodBrokers[0])
	require.NoError(t, broker.StartBroker(t.Context(), 0))
	awaitReason(t, mistakesNamespace, "BrokerReachable", "Reachable")
	verdict := awaitDrained(t, checker)
	require.NoError(t, verdict.Err(), "an outage uses no attempt and loses no event")
}

func awaitDrained(t *testing.T, checker load.Checker) load.Verdict {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- load.NewConsumer(checker.Tables, testStack.Admin(), mistakesNamespace).Run(ctx) }()
	verdict, err := checker.Await(t.Context(), time.Minute)
	stop()
	require.NoError(t, err)
	require.NoError(t, <-ended)
	return verdict
}

// awaitReason waits for a condition's reason and checks that its message contains names.
func awaitReason(t *testing.T, namespace, condition, reason string, names ...string) {
	t.Helper()
	path := `jsonpath={.status.conditions[?(@.type=="` + condition + `")].`
	message, err := testStack.Kubectl.Run(t.Context(), "wait", "outboxrelay/orders", "-n", namespace, "--timeout=3m",
		"--for="+path+"reason}="+reason, "-o", path+"message}")
	if err != nil {
		described, _ := testStack.Kubectl.Run(t.Context(), "describe", "outboxrelay/orders", "-n", namespace)
		t.Fatalf("%s: %s does not get reason %s: %v\n%s", namespace, condition, reason, err, described)
	}
	for _, name := range names {
		require.Contains(t, message, name)
	}
}

// relayPods returns the restart counts by pod UID.
func relayPods(t *testing.T) map[string]int {
	t.Helper()
	var pods podList
	require.NoError(t, testStack.Kubectl.Get(t.Context(), &pods, "pods", "-n", mistakesNamespace, "-l", "app.kubernetes.io/component=relay"))
	result := map[string]int{}
	for _, pod := range pods.Items {
		for _, container := range pod.Status.ContainerStatuses {
			result[pod.Metadata.UID] = container.RestartCount
		}
	}
	require.Len(t, result, 1)
	return result
}

func secrets(uri, ca string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: db-app, namespace: %[1]s}
stringData: {uri: %[2]q}
---
apiVersion: v1
kind: Secret
metadata: {name: db-ca, namespace: %[1]s}
stringData: {ca.crt: %[3]q}
`, mistakesNamespace, uri, ca)
}

func wrongPassword(t *testing.T, uri string) string {
	t.Helper()
	u, err := url.Parse(uri)
	require.NoError(t, err)
	u.User = url.UserPassword(u.User.Username(), specialChars+"Wrong")
	return u.String()
}

func password(t *testing.T, uri string) string {
	t.Helper()
	u, err := url.Parse(uri)
	require.NoError(t, err)
	secret, ok := u.User.Password()
	require.True(t, ok)
	return secret
}

// visibleOutput returns the objects (except Secrets), logs, reports and metrics of a namespace, and
// the operator's objects and logs.
func visibleOutput(t *testing.T, namespace string) string {
	t.Helper()
	var all strings.Builder
	read := func(args ...string) string {
		out, err := testStack.Kubectl.Run(t.Context(), args...)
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
