//go:build verify

//verify:check manual/cluster

package e2e

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/docs"
)

// TestDocs sets a fleet up by hand, as docs/guides/provision.md says, and then follows the other
// pages on that fleet.
func TestDocs(t *testing.T) {
	needCluster(t)
	s := newDocsShell(t)
	s.prepareQuickstart("docs") // The demo uses shop.
	s.finishQuickstart()
	require.Contains(t, s.bash("kubectl relayfleet status orders -n docs", ""), "orders")
	checkPageOpens(t, s.code("ui/start"), s.env)
	require.Contains(t, s.run("monitoring/status"), "RelaysRunning")
	require.NotEmpty(t, s.run("scaling/message"))
	require.Contains(t, s.run("alerts/pods"), "orders-relay-")
	require.Contains(t, s.run("alerts/restarts"), "orders-relay-")
	s.run("alerts/snapshots", "alerts/operator", "security/grants")
	s.run("tables/print", "tables/check", "tables/check-in-pod", "tables/autovacuum", "tables/notify")
	s.checkManifests()
	s.checkFailedEventLists()
	s.checkReplay()
	s.run("remove/fleets")
}

// TestDocsInRows repeats what differs with preset Relayfleet, and follows the migrations to claims
// in rows.
func TestDocsInRows(t *testing.T) {
	needCluster(t)
	s := newDocsShell(t)
	s.inRows = true
	s.replace("Queue", "Relayfleet", "ExactlyOnce", "AtLeastOnce", "failed_at IS NOT NULL AND sent_at IS NULL", "status = 'FAILED'")
	// The examples of a resource and of a settings file leave out the default preset.
	const preset, order = "mapping: {preset: Relayfleet}\n", "ordering: {mode: None}\n"
	s.replace("\n  table: public.outbox\n", "\n  "+preset+"  "+order+"  table: public.outbox\n",
		"\ntable: {schema: public, name: outbox}\n", "\n"+preset+order+"table: {schema: public, name: outbox}\n")
	require.Contains(t, s.sample(), preset)
	require.Contains(t, s.code("standalone/settings"), preset)
	s.prepareQuickstart("inrows")
	s.finishQuickstart()
	require.Regexp(t, `^SENT\|\d`, s.sql("SELECT status, sent_at FROM outbox"))
	s.run("security/grants-rows", "tables/print", "tables/check", "tables/check-in-pod", "tables/autovacuum", "tables/notify")
	s.checkManifests()
	s.checkFailedEventLists()
	s.checkReplay()
	s.run("remove/fleets")
	s.checkMigrationFromPoller()
	s.checkMigrationFromDebezium()
}

const migrationDatabase = "migration"

// prepareQuickstart runs the steps up to the topic. The name replaces that of the namespace and the
// database.
func (s *docsShell) prepareQuickstart(name string) {
	database, topic := s.useDatabase(name), name+".quickstart"
	s.replace("shop", name, "orders.events", topic, "/etc/relay/", s.dir+"/",
		"orders-db-rw\n    name", fmt.Sprintf("%s\n    port: %s\n    name", database.Hostname(), database.Port()),
		"--replication-factor 3 --config min.insync.replicas=2", "--replication-factor 1", // There is one broker.
		"kafka-topics.sh", "'"+strings.Join(testStack.Broker().TopicsCommand(), "' '")+"'")
	for _, table := range []string{"relayfleet_crashes", "relayfleet_replay", "relayfleet_journal", "relayfleet_destination"} { // The quickstart gives them their own schema.
		s.replace(" "+table, " relayfleet."+table)
	}
	s.write("config/samples/orders.yaml", strings.ReplaceAll(s.sample(), "kafka-bootstrap:9092", testStack.PodBrokers[0]))
	s.replace("kafka-bootstrap:9092", testStack.Broker().Addresses()[0])
	s.write("relay.yaml", s.code("standalone/settings"))

	// An earlier run on this cluster leaves these behind. The role has grants in its databases, so it
	// cannot be dropped.
	s.bash("kubectl delete --ignore-not-found namespace "+name, "")
	s.sql(`SELECT 'ALTER ROLE relay RENAME TO relay_' || oid FROM pg_roles WHERE rolname = 'relay' \gexec`)
	_ = testStack.Admin().DeleteTopic(s.t.Context(), topic)

	s.requireOutput(s.run("quickstart/role"), "quickstart/role-output")
	s.requireOutput(s.run("quickstart/secrets"), "quickstart/secrets-output")
	s.requireOutput(s.run("quickstart/table"), "quickstart/table-output")
	s.requireOutput(s.run("quickstart/topic"), "quickstart/topic-output")
}

// sample returns the OutboxRelay of the setup by hand, with the test's names.
func (s *docsShell) sample() string {
	s.t.Helper()
	text, err := os.ReadFile("../../config/samples/orders.yaml")
	require.NoError(s.t, err)
	return strings.NewReplacer(s.replacements...).Replace(string(text))
}

// requireOutput compares what a command has printed with the block that shows it.
func (s *docsShell) requireOutput(output, block string) {
	s.t.Helper()
	require.Regexp(s.t, docs.Block{Code: s.code(block)}.OutputPattern(), output, block)
}

// The record of this event must have the very bytes of its payload, whatever they escape.
const (
	escapedPayload = `{"note": "say \"hi\"\n", "path": "C:\\new\\table", "city": "Z\u00fcrich"}`
	insertEvent    = `INSERT INTO outbox (event_id, key, payload, headers)
		VALUES (gen_random_uuid(), 'order-7', '` + escapedPayload + `', '{"type": "OrderPlaced"}')`
)

func (s *docsShell) finishQuickstart() {
	s.requireOutput(s.run("quickstart/fleet"), "quickstart/fleet-output")
	s.sql(insertEvent)
	s.awaitStatuses("SENT")
	require.Equal(s.t, "0", s.sql("SELECT count(*) FROM outbox WHERE sent_at IS NULL"))

	const read = `kcat -C -b kafka-bootstrap:9092 -t orders.events -c 1 -f 'key: %k\nheaders: %h\nvalue: %s\n'`
	record := docs.Block{Code: "key: order-7\nheaders: event-id=...,type=OrderPlaced\nvalue: " + escapedPayload + "\n"}
	require.Regexp(s.t, record.OutputPattern(), s.bash(strings.NewReplacer(s.replacements...).Replace(read), ""))
}

// checkManifests uses a dry run, because these manifests name hosted services or need other
// controllers.
func (s *docsShell) checkManifests() {
	manifests := []string{s.code("scaling/hpa")}
	for _, name := range []string{
		"connections/uri", "connections/parts", "brokers/event-hubs", "brokers/confluent",
		"ordering/spec", "scaling/spec", "monitoring/spec",
	} {
		var fleet, fields map[string]any
		require.NoError(s.t, yaml.UnmarshalStrict([]byte(s.sample()), &fleet))
		require.NoError(s.t, yaml.UnmarshalStrict([]byte(s.code(name)), &fields))
		maps.Copy(fleet["spec"].(map[string]any), fields)
		fleet["metadata"].(map[string]any)["name"] = strings.ReplaceAll(name, "/", "-")
		manifest, err := yaml.Marshal(fleet)
		require.NoError(s.t, err)
		manifests = append(manifests, string(manifest))
	}
	s.bash("kubectl create --dry-run=server --validate=strict -f -", strings.Join(manifests, "---\n"))
}

// checkFailedEventLists repairs an event as the page does, on the fleet of its examples.
func (s *docsShell) checkFailedEventLists() {
	s.sql("INSERT INTO outbox (event_id, key, topic) VALUES (gen_random_uuid(), 'order-7', 'no such topic')")
	s.awaitStatuses("FAILED SENT")
	require.Contains(s.t, s.run("failed/list-in-pod"), "order-7")
	require.Contains(s.t, s.run("failed/plugin-list"), "order-7")
	s.sql("UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
	s.bash(strings.NewReplacer(s.replacements...).Replace("kubectl relayfleet replay orders -n shop --reason corrected --execute"), "")
	s.awaitStatuses("SENT")
}

func (s *docsShell) checkReplay() {
	const eventID = "00000000-0000-4000-8000-000000004711"
	s.sql("SELECT setval('outbox_id_seq', 4711)") // Ordering by key refuses a row above the sequence.
	column, value := "next_attempt_at", "now()"
	if s.inRows {
		column, value = "status", "'FAILED'"
	}
	s.sql(`INSERT INTO outbox (id, event_id, key, ` + column + `, failed_at, last_error) OVERRIDING SYSTEM VALUE
		VALUES (4711, '` + eventID + `', 'order-7', ` + value + `, now() - interval '1 hour', 'larger than the limit')`)
	s.replace("2026-12-01T10:00:00Z", time.Now().UTC().Format(time.RFC3339), "EVENT_ID", eventID)
	s.replace("2026-12-01T09:00:00Z", time.Now().Add(-time.Hour).UTC().Format(time.RFC3339))
	require.Contains(s.t, s.run("failed/list"), eventID)
	require.Contains(s.t, s.run("failed/plugin-show"), eventID)
	require.Contains(s.t, s.run("failed/plugin-replay"), "4711")
	require.Contains(s.t, s.run("failed/plugin-discard"), "To discard them, add --execute")
	require.Contains(s.t, s.run("failed/query"), "larger than the limit|1|")
	runWithTime := func(name string) string { return s.bash(s.code("failed/set-time")+"\n"+s.code(name), "") }
	require.Contains(s.t, runWithTime("failed/replay-command"), "4711")
	require.Contains(s.t, runWithTime("failed/discard-command"), "would be discarded, beginning with 4711")

	require.Contains(s.t, s.run("failed/plugin-mark"), "No waiting event matches")
	require.Contains(s.t, s.run("failed/plugin-discard-topic"), "No FAILED event matches")
	require.Contains(s.t, runWithTime("failed/mark-command"), "0 waiting events would be marked")
	require.Contains(s.t, s.run("failed/plugin-republish"), "were published since")

	s.write("replay.yaml", s.code("failed/replay"))
	s.bash("kubectl apply -f replay.yaml", "")
	s.replace("REQUEST", s.bash("kubectl wait -f replay.yaml --for=condition=Ready --timeout=3m -o jsonpath={.status.request}", ""))
	s.awaitStatuses("FAILED SENT")
	s.run("failed/execute")
	s.awaitStatuses("SENT")
	require.Regexp(s.t, `the orders team.*\nSENT\|1$`, s.run("failed/audit"))
}

func (s *docsShell) checkMigrationFromPoller() {
	s.useDatabase(migrationDatabase)
	s.sql(`CREATE TABLE outbox (id bigserial PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(), payload bytea, status text NOT NULL)`)
	s.run("migration/prepare")
	s.sql(`INSERT INTO outbox (status) VALUES ('READY'), ('INPROGRESS')`)
	defer s.startStandaloneRelay()()
	s.awaitStatuses("INPROGRESS SENT")
	s.replace("15 minutes", "1 second")
	s.run("migration/leases", "tables/apply")
	s.awaitStatuses("SENT")
}

func (s *docsShell) checkMigrationFromDebezium() {
	const insert = `INSERT INTO outboxevent VALUES (gen_random_uuid(), 'order', '7', 'OrderPlaced', '{}')`
	s.sql(`CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255) NOT NULL,
		type varchar(255) NOT NULL, payload jsonb);` + insert)
	toDebezium := strings.NewReplacer("name: outbox", "name: outboxevent", "Relayfleet", "Debezium", "ordering: {mode: None}\n", "")
	s.write("relay.yaml", toDebezium.Replace(s.code("standalone/settings"))+s.code("ordering/spec"))
	s.replace("YOUR STATUS", "'SENT'")
	require.NotContains(s.t, s.run("migration/debezium", "tables/apply", "tables/check"), "warning Index")
	s.sql(insert)
	require.Equal(s.t, "SENT\nREADY", s.sql("SELECT status FROM outboxevent ORDER BY seq"))
}

func (s *docsShell) startStandaloneRelay() (stop func()) {
	// exec lets the signal reach the relay. The default ports may be in use.
	s.replace("relayfleet relay ", "exec relayfleet relay --listen 127.0.0.1:0 --metrics-listen 127.0.0.1:0 ")
	relay := s.command(s.code("standalone/run"))
	relay.Stderr = s.t.Output()
	require.NoError(s.t, relay.Start())
	return func() {
		require.NoError(s.t, relay.Process.Signal(syscall.SIGTERM))
		require.NoError(s.t, relay.Wait())
	}
}
