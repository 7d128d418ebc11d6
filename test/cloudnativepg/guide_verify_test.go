//go:build verify

//verify:check ecosystem/cloudnativepg

package cloudnativepg

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/authority"
)

const (
	patience = 5 * time.Minute
	// longestPause is below the 180 s for which the relays would delay a failover with
	// CloudNativePG's default smartShutdownTimeout.
	longestPause = 170 * time.Second

	database  = "clusters.postgresql.cnpg.io/orders-db"
	relayPods = "app.kubernetes.io/instance=orders,app.kubernetes.io/component=relay"
)

// TestGuideToCloudNativePGAndStrimzi follows the guide to the letter. Under load it then changes
// the primary twice and replaces Kafka's CA.
func TestGuideToCloudNativePGAndStrimzi(t *testing.T) {
	require.NotEmpty(t, os.Getenv("BROKERS"), "run this test with test/cloudnativepg/run")
	g := guide{t: t, blocks: namedBlocks(t)}
	t.Cleanup(g.describeFailure)

	for _, step := range []string{"apply", "password", "copy", "wait"} {
		g.follow(step)
	}
	g.publishEvent()
	g.awaitHealthyFleet()
	require.Equal(t, "relay", g.sql("SELECT DISTINCT usename FROM pg_stat_activity WHERE application_name LIKE 'relayfleet%'"))
	require.Equal(t, "app", g.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'outbox'"))
	require.Equal(t, "0", g.sql("SELECT count(*) FROM pg_trigger WHERE tgname = 'relayfleet_wake'"))
	require.Equal(t, "2", g.sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"))

	relays := g.relayContainers()
	app := startApplication(t, g.secret("shop", "orders-db-app", "uri"), g.get("service/orders-db-rw", ".spec.clusterIP"))
	g.changePrimary(app, "switchover", g.switchOver)
	g.changePrimary(app, "deleted primary", func() { g.follow("failover") })
	g.follow("wait")
	g.publishEvent()
	require.Subset(t, g.relayContainers(), relays, "no relay has restarted")
	g.replaceCA()

	want := app.stop()
	g.awaitOutput("count")
	want["order-7"] = []string{`{"paid": true}`, `{"paid": true}`}
	g.requireTopic(want)
}

// guide runs the guide's commands, and others, from the root of the repository.
type guide struct {
	t      *testing.T
	blocks map[string]docs.Block
}

func bash(ctx context.Context, script string) (string, error) {
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = root
	output, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

func (g guide) run(script string) string {
	g.t.Helper()
	output, err := bash(g.t.Context(), script)
	require.NoError(g.t, err, "%s\n%s", script, output)
	return output
}

func (g guide) get(object, path string) string {
	g.t.Helper()
	return g.run(fmt.Sprintf("kubectl -n shop get %s -o jsonpath='{%s}'", object, path))
}

func (g guide) secret(namespace, name, key string) string {
	g.t.Helper()
	return g.run(fmt.Sprintf(`kubectl -n %s get secret %s -o go-template='{{index .data %q | base64decode}}'`, namespace, name, key))
}

func (g guide) sql(query string) string {
	g.t.Helper()
	return g.run(fmt.Sprintf("kubectl -n shop exec service/orders-db-rw -c postgres -- psql app -Atc %q", query))
}

// stepsWithoutOutput only have to succeed, because the guide does not show what they print.
var stepsWithoutOutput = []string{"insert", "failover"}

// step returns a command of the guide, and a pattern for the output that the guide shows. An empty
// pattern matches any output, so only stepsWithoutOutput may have one.
func (g guide) step(name string) (script, pattern string) {
	g.t.Helper()
	script = g.blocks["cloudnativepg/"+name].Code
	require.NotEmpty(g.t, script, "the guide has no block %s", name)
	pattern = g.blocks["cloudnativepg/"+name+"-output"].OutputPattern()
	if !slices.Contains(stepsWithoutOutput, name) {
		require.NotEmpty(g.t, pattern, "the guide has no block %s-output", name)
	}
	return script, pattern
}

func (g guide) follow(name string) {
	g.t.Helper()
	script, pattern := g.step(name)
	began := time.Now()
	require.Regexp(g.t, pattern, g.run(script))
	g.t.Logf("step %s took %s", name, time.Since(began).Round(time.Second))
}

func (g guide) awaitOutput(name string) {
	g.t.Helper()
	g.await(g.step(name))
}

// await repeats a script until its output matches.
func (g guide) await(script, pattern string) {
	g.t.Helper()
	want := regexp.MustCompile(pattern)
	require.NoError(g.t, stack.AwaitEvery(g.t.Context(), 2*time.Second, patience, script, func(ctx context.Context) (bool, string, error) {
		output, err := bash(ctx, script)
		return err == nil && want.MatchString(output), output, nil
	}))
}

func (g guide) publishEvent() {
	g.t.Helper()
	g.follow("insert")
	g.awaitOutput("count")
}

func (g guide) awaitHealthyFleet() {
	g.t.Helper()
	g.await("kubectl -n shop get outboxrelay/orders -o jsonpath='{.status.summary.state} {.status.readyReplicas}'", "^Publishing [2-4]$")
}

// relayContainers returns the ids of the relays' containers, which change with every restart.
func (g guide) relayContainers() []string {
	g.t.Helper()
	ids := strings.Fields(g.get("pods -l "+relayPods, ".items[*].status.containerStatuses[0].containerID"))
	require.NotEmpty(g.t, ids)
	return ids
}

// changePrimary reports how long the application cannot commit when fault moves the primary.
func (g guide) changePrimary(app *application, name string, fault func()) {
	g.t.Helper()
	app.awaitCommits()
	old := g.get(database, ".status.currentPrimary")
	fault()
	g.await(fmt.Sprintf("kubectl -n shop get %s -o jsonpath='{.status.currentPrimary}' | grep -vx %s", database, old), "orders-db")
	g.await("kubectl -n shop get "+database+" -o jsonpath='{.status.readyInstances} {.status.phase}'", "^3 Cluster in healthy state$")
	app.awaitCommits()
	pause := app.takeLongestPause()
	g.t.Logf("%s: the application could not commit for %s", name, pause.Round(time.Second))
	require.Less(g.t, pause, longestPause)
	g.awaitHealthyFleet()
}

// switchOver asks for another primary through the Cluster's status, as `kubectl cnpg promote` does.
func (g guide) switchOver() {
	g.t.Helper()
	standby := g.get("pods -l cnpg.io/instanceRole=replica", ".items[0].metadata.name")
	status := fmt.Sprintf(`{"status": {"targetPrimary": %q, "targetPrimaryTimestamp": %q, "phase": "Switchover in progress"}}`,
		standby, time.Now().UTC().Format("2006-01-02T15:04:05.000000Z07:00"))
	g.run(fmt.Sprintf("kubectl -n shop patch %s --subresource status --type merge --patch '%s'", database, status))
}

// replaceCA shows that new relays fail while the copy lacks the brokers' CA, and that the guide's
// command fixes that while the brokers' CA is only in Strimzi's ca-DATE.crt.
func (g guide) replaceCA() {
	g.t.Helper()
	next, err := authority.New("next-cluster-ca")
	require.NoError(g.t, err)
	old := g.secret("kafka", "main-cluster-ca-cert", "ca.crt")
	copyCertificate := func(key string, certificate []byte) {
		g.run(fmt.Sprintf(`kubectl -n kafka patch secret main-cluster-ca-cert --patch '{"data": {%q: %q}}'`,
			key, base64.StdEncoding.EncodeToString(certificate)))
		g.follow("copy")
	}

	copyCertificate("ca.crt", next.PEM())
	g.run("kubectl -n shop delete pods -l " + relayPods)
	const reason = `{.status.conditions[?(@.type=="BrokerReachable")].reason}`
	g.await("kubectl -n shop get outboxrelay/orders -o jsonpath='"+reason+"'", "^BrokerTLSFailed$")
	g.await("kubectl -n shop get pods -l "+relayPods+" -o jsonpath='{.items[*].status.phase}'", "^Running( Running)+$")
	relays := g.relayContainers()

	copyCertificate("ca-2030-01-01T00-00-00Z.crt", []byte(old))
	g.awaitHealthyFleet()
	require.Subset(g.t, g.relayContainers(), relays, "no relay has restarted")
}

// requireTopic reads the topic with kcat, which shares no code with the relays. want has the values
// of each key, in order.
func (g guide) requireTopic(want map[string][]string) {
	g.t.Helper()
	got, records := map[string][]string{}, 0
	for line := range strings.SplitSeq(g.run(`kcat -C -b "$BROKERS" -t orders.events -e -q -f '%k %s\n'`), "\n") {
		key, value, _ := strings.Cut(line, " ")
		got[key] = append(got[key], value)
		records++
	}
	require.Len(g.t, got, len(want), "keys")
	for key, values := range want {
		require.True(g.t, slices.Equal(values, got[key]), "key %s should have %d events, and has %v", key, len(values), got[key])
	}
	g.t.Logf("%d events of %d keys: each once and in order", records, len(got))
}

func (g guide) describeFailure() {
	if !g.t.Failed() {
		return
	}
	output, err := bash(context.WithoutCancel(g.t.Context()),
		"kubectl -n shop get pods,clusters,databaseroles; kubectl relayfleet status orders -n shop; kubectl -n shop events | tail -n 30")
	g.t.Log(output, err)
}
