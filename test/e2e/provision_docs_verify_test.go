//go:build verify

//verify:check manual/cluster

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/scenario"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// TestDocsOfKubernetesQuickstart installs the operator, and follows the quickstart with the servers
// that the demo leaves behind. Before the last step it does the exercise with a FAILED event.
func TestDocsOfKubernetesQuickstart(t *testing.T) {
	needCluster(t)
	s := newReleaseShell(t)
	defer s.removeEverything()
	s.requireOutput(s.run("kubernetes/install"), "kubernetes/install-output")
	demo, err := scenario.Run(t.Context(), testStack, scenario.Demo, t.Output())
	require.NoError(t, err)
	s.requireOutput(fmt.Sprintf("Verdict: %s.", demo.Verdict), "demo/output")

	// An earlier run on this cluster leaves these behind.
	s.bash("kubectl delete --ignore-not-found namespace quickstart", "")
	_ = testStack.Admin().DeleteTopic(t.Context(), "quickstart.events")

	for _, step := range []struct{ block, output string }{
		{"kubernetes/secret", "kubernetes/secret-output"},
		{"kubernetes/fleet", "kubernetes/fleet-output"},
		{"kubernetes/write", "kubernetes/write-output"},
		{"kubernetes/read", "kubernetes/read-output"},
		{"kubernetes/status", "kubernetes/status-output"},
		{"failed/try-insert", ""},
		{"failed/try-list", "failed/try-list-output"},
		{"failed/try-correct", ""},
		{"failed/try-replay", "failed/try-replay-output"},
		{"kubernetes/remove", "kubernetes/remove-output"},
	} {
		script := s.code("kubernetes/demo-values") + s.code(step.block) // Each step has a new shell.
		// The state is Unknown until the first report, and an event takes a moment to fail.
		if step.block == "kubernetes/status" || step.block == "failed/try-list" {
			s.repeatUntilOutput(script, step.output)
			continue
		}
		output := s.bash(script, "")
		t.Log(output)
		if step.output != "" {
			s.requireOutput(output, step.output)
		}
	}
}

func (s *docsShell) repeatUntilOutput(script, block string) {
	s.t.Helper()
	pattern := regexp.MustCompile(docs.Block{Code: s.code(block)}.OutputPattern())
	require.NoError(s.t, stack.Await(s.t.Context(), 2*time.Minute, block, func(context.Context) (bool, string, error) {
		output := s.bash(script, "")
		s.t.Log(output)
		return pattern.MatchString(output), output, nil
	}))
}

// operatorsSecrets have the names and keys that CloudNativePG and Strimzi give theirs.
const operatorsSecrets = `
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Secret, type: kubernetes.io/basic-auth, metadata: {name: orders-db-app, namespace: shop}, stringData: {username: app, password: unused, uri: %q}}
- {apiVersion: v1, kind: Secret, metadata: {name: orders-db-ca, namespace: shop}, stringData: {ca.crt: %q, ca.key: unused}}
- {apiVersion: v1, kind: Secret, metadata: {name: shop-cluster-ca-cert, namespace: shop}, stringData: {ca.crt: %q, ca.password: unused}}
- {apiVersion: v1, kind: Secret, metadata: {name: orders, namespace: shop}, stringData: {password: %q, sasl.jaas.config: unused}}
`

// TestDocsOfProvision goes from an empty cluster to the first event. The fleet is applied before
// its Secrets exist.
func TestDocsOfProvision(t *testing.T) {
	needCluster(t)
	s := newReleaseShell(t)
	defer s.removeEverything()
	s.run("install/helm")
	s.awaitManagers(releasedImage(t))
	s.bash("kubectl delete --ignore-not-found namespace shop && kubectl create namespace shop", "")
	broker, address, ca := startBrokerWithLogin(t)
	app := newShop(t, "app", load.NewQueueTables)
	sample, err := os.ReadFile(filepath.Join(stack.Root(), "config/samples/provision.yaml"))
	require.NoError(t, err)
	s.write("config/samples/provision.yaml", strings.ReplaceAll(string(sample), "shop-kafka-bootstrap:9093", address))
	status := func(path string) string {
		return kubectlOutput(t, "get", "outboxrelay/orders-provisioned", "-n", "shop", "-o", "jsonpath={.status."+path+"}")
	}
	await := func(path, want string) {
		require.NoError(t, stack.Await(t.Context(), 3*time.Minute, want, func(context.Context) (bool, string, error) {
			return strings.Contains(status(path), want), status("conditions"), nil
		}))
	}
	patch := func(spec string) {
		kubectlOutput(t, "patch", "outboxrelay/orders-provisioned", "-n", "shop", "--type=merge", "-p", spec)
		s.bash("kubectl -n shop wait outboxrelay/orders-provisioned --timeout=1m --for=jsonpath={.status.observedGeneration}=$(kubectl -n shop get outboxrelay/orders-provisioned -o jsonpath={.metadata.generation})", "")
	}
	requirePublishes := func(topic string, records int64) {
		await("summary.state", "Publishing")
		app.exec(t, `INSERT INTO outbox (key, payload) VALUES ('order-7', '{"paid": true}')`)
		require.Eventually(t, func() bool { n, _ := broker.Admin().Records(topic); return n == records }, time.Minute, 200*time.Millisecond)
	}

	s.bash("kubectl apply -f config/samples/provision.yaml", "")
	await(`conditions[?(@.type=="Provisioned")].message`, `Secret "orders-db-app" with key "uri"`)
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(operatorsSecrets, app.database.PodURL, app.database.CA, ca, brokerPassword)))
	s.requireOutput(s.run("provision/apply"), "provision/apply-output")
	requirePublishes("orders.events", 1)
	partitions, err := broker.Admin().DescribeTopic("orders.events")
	require.NoError(t, err)
	require.Len(t, partitions, 12)
	require.Contains(t, s.run("provision/log"), "CREATE TABLE")
	events := kubectlOutput(t, "events", "-n", "shop")
	require.Contains(t, events, `created table "public.outbox"`)
	require.Contains(t, events, `created topic "orders.events" (partitions: 12, replicas: 1)`)

	relayURL := testStack.Database().PodURL(app.name, app.relayRole())
	s.mergeIntoSpec("orders-provisioned", s.relaysOwnLogin(relayURL)+s.code("provision/owner"))
	require.Eventually(t, func() bool {
		return app.query(t, "SELECT count(*) = 0 FROM pg_stat_activity WHERE usename = 'app' AND application_name LIKE 'relayfleet%'") == "true"
	}, 3*time.Minute, time.Second, "the relays change to their own role")
	requirePublishes("orders.events", 2)
	require.NotContains(t, kubectlOutput(t, "get", "deployment", "-n", "shop", "-o", "yaml"), "orders-db-app")

	patch(`{"spec": {"table": "public.outbx"}}`)
	await(`conditions[?(@.type=="Stalled")].message`, `spec.destination.replaces: {table: "public.outbox"}`)
	require.Equal(t, "false", app.query(t, "to_regclass('outbx') IS NOT NULL"))
	patch(`{"spec": {"table": "public.outbox", "topic": "orders.next", "provision": {"topic": {"replicationFactor": 3}}}}`)
	await(`conditions[?(@.type=="Stalled")].message`, `spec.destination.replaces: {topic: "orders.events"}`)
	s.mergeIntoSpec("orders-provisioned", s.code("destination/new-topic"))
	await(`conditions[?(@.type=="Stalled")].message`, "no more replicas than there are brokers")
	require.Contains(t, status(`conditions[?(@.type=="Stalled")].message`), "the previous relays still publish")
	patch(`{"spec": {"provision": {"topic": {"replicationFactor": 1}}}}`)
	requirePublishes("orders.next", 1)

	app.exec(t, "DROP TABLE outbox")
	require.Eventually(t, func() bool { return app.query(t, "to_regclass('outbox') IS NOT NULL") == "true" }, 3*time.Minute, time.Second)
	await(`conditions[?(@.type=="Provisioned")].status`, "True")
	requirePublishes("orders.next", 2)

	// A copy with the first topic never takes the table, until it names the recorded destination.
	s.bash(`sed 's/name: orders-provisioned/name: copy/' config/samples/provision.yaml | kubectl apply -f -`, "")
	s.mergeIntoSpec("copy", "{provision: null}")
	kubectlOutput(t, "wait", "outboxrelay/copy", "-n", "shop", "--timeout=3m", `--for=jsonpath={.status.conditions[?(@.type=="TableOwned")].reason}=DestinationProtected`)
	await(`conditions[?(@.type=="TableOwned")].message`, `fleet "shop/copy" waits`)
	patch(`{"spec": {"suspend": true}}`)
	kubectlOutput(t, "wait", "--for=delete", "pods", "-n", "shop", "-l", "app.kubernetes.io/instance=orders-provisioned,app.kubernetes.io/component=relay", "--timeout=2m")
	app.exec(t, `INSERT INTO outbox (key, payload) VALUES ('order-8', '{}')`)
	time.Sleep(45 * time.Second) // A takeover would come after 30 s.
	require.Equal(t, "1", app.query(t, "SELECT count(*) FROM outbox"))
	clusterID := app.query(t, "SELECT cluster_id FROM relayfleet.relayfleet_destination")
	s.mergeIntoSpec("copy", strings.NewReplacer("MkU3OEVBNTcwNTJENDM2Qk", strconv.Quote(clusterID), "orders.events", "orders.next").Replace(s.code("destination/take-over")))
	require.Eventually(t, func() bool { n, _ := broker.Admin().Records("orders.events"); return n == 3 }, 2*time.Minute, time.Second)
	kubectlOutput(t, "rollout", "status", "deployment/copy-relay", "-n", "shop", "--timeout=2m") // A pod that is being replaced would not answer.
	require.Empty(t, secrecy.Found(visibleOutput(t, "shop")+s.run("provision/log"), password(t, app.database.PodURL), password(t, relayURL), brokerPassword))
}

// relaysOwnLogin stores a login in the Secret orders-db-relay, with the keys that the guides give
// it. It returns the documented fields that read that Secret, as a patch that also removes uriFrom.
func (s *docsShell) relaysOwnLogin(uri string) string {
	s.t.Helper()
	login, err := url.Parse(uri)
	require.NoError(s.t, err)
	kubectlOutput(s.t, "create", "secret", "generic", "orders-db-relay", "-n", "shop", "--type=kubernetes.io/basic-auth",
		"--from-literal=username="+login.User.Username(), "--from-literal=password="+password(s.t, uri))
	server := strings.NewReplacer("orders-db-rw", login.Hostname(), "5432", login.Port(), "name: shop", "name: "+login.Path[1:])
	return server.Replace(s.code("connections/parts")) + "  uriFrom: null\n"
}

// mergeIntoSpec changes a fleet of the namespace shop.
func (s *docsShell) mergeIntoSpec(fleet, fields string) {
	s.t.Helper()
	s.bash(`{ echo spec:; sed 's/^/  /'; } | kubectl -n shop patch outboxrelay/`+fleet+` --type=merge --patch-file=/dev/stdin`, fields)
}

const brokerPassword = "the-password-of-the-kafka-user"

// startBrokerWithLogin starts Kafka with SCRAM over TLS, behind an address that pods reach.
func startBrokerWithLogin(t *testing.T) (broker *kafka.Cluster, address, ca string) {
	t.Helper()
	address = unusedAddressForPods(t)
	host, _, err := net.SplitHostPort(address)
	require.NoError(t, err)
	issuer, err := authority.New("shop-cluster-ca")
	require.NoError(t, err)
	certificate, err := issuer.Issue(authority.Request{Hosts: []string{host}})
	require.NoError(t, err)
	broker, err = kafka.Start(t.Context(), kafka.Options{DieWithCaller: true, Listeners: []kafka.Listener{
		{Name: "TLS", Server: certificate, Mechanisms: []string{"SCRAM-SHA-512"}, Advertised: []string{address}},
	}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Remove(context.WithoutCancel(t.Context()))) })
	require.NoError(t, broker.Admin().SetScramUser("SCRAM-SHA-512", "orders", brokerPassword))
	testnet.NewProxyAt(t, address, broker.ListenerAddresses("TLS")[0])
	return broker, address, string(issuer.PEM())
}
