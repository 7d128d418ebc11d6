//go:build verify

//verify:check cluster/scenarios

package e2e

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
)

// pollersTable is an outbox that a hand-written poller has served.
type pollersTable struct {
	name, columns string
	// markPublished and isPublished are an assignment and a condition in SQL.
	markPublished, isPublished string
	// diagnosis is a part of the first message.
	diagnosis string
	// statuses answers the question about codes, whose meaning only the user knows.
	statuses map[string]string
	// hasOtherCode says that the old publisher's code is not the mapped one, so that compare counts no
	// row as published.
	hasOtherCode bool
	// startsWithProvision makes a Job refuse the table, so that no relay runs.
	startsWithProvision bool
	lacksSelect         bool
}

var pollersTables = []pollersTable{
	{
		name: "generations", diagnosis: "the columns of preset Lab", lacksSelect: true,
		columns: `id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_id text NOT NULL UNIQUE,
			status text NOT NULL DEFAULT 'READY' CHECK (status IN ('READY', 'INPROGRESS', 'SENT')),
			generation bigint NOT NULL DEFAULT 0, lease_until timestamptz, next_attempt_at timestamptz NOT NULL DEFAULT now(),
			CHECK ((lease_until IS NULL) = (status <> 'INPROGRESS'))`,
		markPublished: "status = 'SENT'", isPublished: "status = 'SENT'",
	},
	{ // These are the columns of preset StatusCodes, which say nothing about the meaning of the codes.
		name: "priorities", diagnosis: `table "public.outbox"`,
		columns: `id bigserial PRIMARY KEY, event_id uuid NOT NULL, send_status smallint NOT NULL DEFAULT 0,
			priority integer NOT NULL DEFAULT 0, attempts integer NOT NULL DEFAULT 0, next_attempt_at timestamptz NOT NULL DEFAULT now()`,
		markPublished: "send_status = 2", isPublished: "send_status = 2",
		statuses: map[string]string{"ready": "0", "inProgress": "1", "sent": "2", "failed": "3"},
	},
	{
		name: "codes", diagnosis: `table "public.outbox"`,
		columns: `id bigserial PRIMARY KEY, event_id uuid NOT NULL, send_status smallint NOT NULL DEFAULT 0,
			attempts integer NOT NULL DEFAULT 0, next_attempt_at timestamptz NOT NULL DEFAULT now()`,
		markPublished: "send_status = 4", isPublished: "send_status IN (2, 4)", hasOtherCode: true,
		statuses: map[string]string{"ready": "0", "inProgress": "1", "sent": "2", "failed": "3"},
	},
	{
		name: "tokens", diagnosis: "the columns of preset Token", startsWithProvision: true,
		columns: `event_id varchar(64) PRIMARY KEY, status varchar(16) NOT NULL DEFAULT 'PENDING', attempts integer NOT NULL DEFAULT 0,
			claim_token varchar(64), lease_until timestamptz, next_attempt_at timestamptz NOT NULL DEFAULT now()`,
		markPublished: "status = 'SENT'", isPublished: "status = 'SENT'",
	},
	{ // Only claims by shard delete published rows by default, so this table needs the suggested retention.
		name: "marks", diagnosis: `table "public.outbox"`,
		columns:       `id bigserial PRIMARY KEY, event_id uuid NOT NULL, created_at timestamptz NOT NULL DEFAULT now(), published_at timestamptz`,
		markPublished: "published_at = now()", isPublished: "published_at IS NOT NULL",
	},
}

// TestStatusLeadsToTheFirstEvent starts from four fields and the connections, and makes one edit
// with what the command in the status prints. The tables run side by side.
func TestStatusLeadsToTheFirstEvent(t *testing.T) {
	needCluster(t)
	var runs sync.WaitGroup
	var shops []*shop
	for _, table := range pollersTables {
		kubectlOutput(t, "delete", "namespace", table.name, "--ignore-not-found")
		shops = append(shops, newShop(t, table.name, load.NewTables))
	}
	for i, table := range pollersTables {
		runs.Go(func() { t.Run(table.name, func(t *testing.T) { table.takeOver(t, shops[i]) }) })
	}
	runs.Wait()
}

func (p pollersTable) takeOver(t *testing.T, app *shop) {
	t.Helper()
	payload := func(key string) string { return `{"of": "` + key + `", "card": "confidential"}` }
	insert := func(key string) {
		app.exec(t, `INSERT INTO outbox (event_id, aggregate_id, payload) VALUES (gen_random_uuid(), '`+key+`', '`+payload(key)+`')`)
	}
	app.exec(t, "CREATE TABLE outbox (aggregate_id text NOT NULL, payload jsonb NOT NULL, "+p.columns+")")
	insert("published")
	app.exec(t, "UPDATE outbox SET "+p.markPublished)
	oldPublisher, err := kgo.NewClient(kgo.SeedBrokers(testStack.Admin().Addresses...), kgo.DefaultProduceTopic(p.name))
	require.NoError(t, err)
	defer oldPublisher.Close()
	require.NoError(t, oldPublisher.ProduceSync(t.Context(), kgo.KeyStringRecord("published", payload("published"))).FirstErr())
	insert("waiting")
	if !p.lacksSelect {
		app.exec(t, "GRANT SELECT ON outbox TO "+app.relayRole())
	}
	spec, relayURL := p.prepareNamespace(t, app)
	require.NoError(t, p.apply(t, spec))
	defer deleteFleet(t, p.name)

	output := p.runAdvisedCommand(t, app)
	t.Log(output)
	require.Empty(t, secrecy.Found(output, "confidential", password(t, relayURL), password(t, app.database.PodURL)))
	unprovisioned := maps.Clone(spec)
	delete(unprovisioned, "provision") // With it, there is no pod in which compare could run.
	require.NoError(t, p.apply(t, unprovisioned))
	maps.Copy(spec, suggestedFields(t, output))
	require.Equal(t, p.statuses != nil, strings.Contains(output, "ANSWER"))
	if p.statuses != nil {
		require.ErrorContains(t, p.apply(t, spec), "spec.mapping.statuses.sent", "an open question is refused")
		spec["mapping"].(map[string]any)["statuses"] = p.statuses
	}
	p.compareInPod(t, spec)
	require.Len(t, keysAndValues(t, p.name), 1, "no relay has published yet")
	require.NoError(t, p.apply(t, spec))
	awaitReason(t, p.name, "Ready", "RelaysRunning")

	insert("new")
	require.NoError(t, stack.Await(t.Context(), 2*time.Minute, "all three rows are published and kept", func(ctx context.Context) (bool, string, error) {
		var count string
		err := app.pool.QueryRow(ctx, "SELECT count(*)::text FROM outbox WHERE "+p.isPublished).Scan(&count)
		return count == "3", count + " are", err
	}))
	require.ElementsMatch(t, []string{"published " + payload("published"), "waiting " + payload("waiting"), "new " + payload("new")}, keysAndValues(t, p.name))
	require.Equal(t, "Keep", kubectlOutput(t, "get", "outboxrelay/orders", "-n", p.name, "-o", "jsonpath={.spec.retention.policy}"))
}

// compareInPod runs the guide's command in the unmapped fleet, whose role has only SELECT. It must
// accept the edited spec, and refuse it with another key.
func (p pollersTable) compareInPod(t *testing.T, spec map[string]any) {
	t.Helper()
	var pod []string
	require.NoError(t, stack.Await(t.Context(), 3*time.Minute, "the status names a pod", func(ctx context.Context) (bool, string, error) {
		messages, err := testStack.Kubectl.Run(ctx, "get", "outboxrelay/orders", "-n", p.name, "-o", "jsonpath={.status.conditions[*].message}")
		pod = regexp.MustCompile(`(\S+) -c relay -- `).FindStringSubmatch(messages)
		return pod != nil, messages, err
	}))
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	command := strings.NewReplacer("kubectl", "", "shop", p.name, "POD", pod[1], "< orders.yaml", "").Replace(blocks["existing-tables/compare-in-pod"].Code)
	manifest := p.manifest(t, spec)

	output, err := testStack.Kubectl.RunWithInput(t.Context(), manifest, strings.Fields(command)...)
	require.NoError(t, err, output)
	verdict := "no difference in 1 compared record"
	if p.hasOtherCode {
		verdict = "the check is incomplete: 1 compared record matches"
	}
	require.Contains(t, output, verdict)

	manifest = strings.Replace(manifest, "key: aggregate_id", "key: event_id", 1)
	output, err = testStack.Kubectl.RunWithInput(t.Context(), manifest, strings.Fields(command)...)
	require.Error(t, err)
	require.Contains(t, output, "key differs")
	require.NotContains(t, output, "confidential")
}

// prepareNamespace creates the namespace and its Secrets, and returns a spec without a mapping.
func (p pollersTable) prepareNamespace(t *testing.T, app *shop) (spec map[string]any, relayURL string) {
	t.Helper()
	relayURL = testStack.Database().PodURL(app.name, app.relayRole())
	kubectlOutput(t, "create", "namespace", p.name)
	kubectlOutput(t, "create", "secret", "generic", "owner", "-n", p.name, "--from-literal=uri="+app.database.PodURL)
	kubectlOutput(t, "create", "secret", "generic", "relay", "-n", p.name, "--from-literal=uri="+relayURL, "--from-literal=ca="+app.database.CA)
	spec = parseFields(t, fmt.Sprintf(`{table: outbox, topic: %s, leaseDurationSeconds: 30, batchSize: 100, kafka: {bootstrapServers: [%q]},
  database: {uriFrom: {secretKeyRef: {name: relay, key: uri}}, tls: {caFrom: {secretKeyRef: {name: relay, key: ca}}}}}`, p.name, testStack.PodBrokers[0]))
	if p.startsWithProvision {
		spec["provision"] = parseFields(t, "table: {ownerURIFrom: {secretKeyRef: {name: owner, key: uri}}}")
	}
	return spec, relayURL
}

// TestHistoryStaysAndTheKeyCanChange takes over a table with processed_at by following the status,
// and then maps another column as the key.
func TestHistoryStaysAndTheKeyCanChange(t *testing.T) {
	needCluster(t)
	p := pollersTable{name: "processed", diagnosis: `"processed_at"`, startsWithProvision: true}
	kubectlOutput(t, "delete", "namespace", p.name, "--ignore-not-found")
	app := newShop(t, p.name, load.NewTables)
	app.exec(t, `CREATE TABLE outbox (id bigserial PRIMARY KEY, aggregate_id text NOT NULL, event_type text NOT NULL DEFAULT 'Placed',
			payload jsonb NOT NULL DEFAULT '{}', created_at timestamptz NOT NULL DEFAULT now(), processed_at timestamptz);
		INSERT INTO outbox (aggregate_id, processed_at) SELECT 'order-' || n, now() FROM generate_series(1, 1000) AS n;
		INSERT INTO outbox (aggregate_id) VALUES ('order-1001')`)
	count := func(rows string) (n int) {
		require.NoError(t, app.pool.QueryRow(t.Context(), "SELECT count(*) FROM "+rows).Scan(&n))
		return n
	}
	awaitProcessed := func(want int) {
		require.NoError(t, stack.Await(t.Context(), 2*time.Minute, "all rows are published and kept", func(context.Context) (bool, string, error) {
			n := count("outbox WHERE processed_at IS NOT NULL")
			return n == want, fmt.Sprintf("%d of %d are", n, want), nil
		}))
	}
	spec, _ := p.prepareNamespace(t, app)
	require.NoError(t, p.apply(t, spec))
	defer deleteFleet(t, p.name)

	awaitReason(t, p.name, "Ready", "ExistingRows", "copy the suggested fields first",
		"Publish sends the rows that it marks too, and you must also set spec.retention.policy")
	var relay v1beta1.OutboxRelay
	require.NoError(t, testStack.Kubectl.Get(t.Context(), &relay, "outboxrelay/orders", "-n", p.name))
	require.Regexp(t, `"processed_at".* Copy the suggested fields first`, fleet.Summarize(&relay, time.Now()).Next)
	output := p.runAdvisedCommand(t, app)
	t.Log(output)
	require.Contains(t, output, "With the suggested fields: Relays will publish 1 existing row")
	maps.Copy(spec, suggestedFields(t, output))
	spec["provision"].(map[string]any)["table"].(map[string]any)["existingRows"] = "Publish"
	require.NoError(t, p.apply(t, spec))
	p.awaitRollout(t)
	awaitProcessed(1001)
	require.Equal(t, []string{"order-1001 {}"}, keysAndValues(t, p.name))

	const indexesOn = "pg_index WHERE indrelid = 'outbox'::regclass AND indisvalid AND pg_get_indexdef(indexrelid) ~ "
	indexes := count(indexesOn + "'aggregate_id'")
	require.Positive(t, indexes)
	app.exec(t, "ALTER TABLE outbox ADD customer text")
	spec["mapping"].(map[string]any)["columns"].(map[string]any)["key"] = "customer"
	require.NoError(t, p.apply(t, spec))
	p.awaitRollout(t)
	log := kubectlOutput(t, "logs", "-n", p.name, "job/"+resources.ProvisionName(&relay), "-c", resources.ProvisionContainer)
	t.Log(log)
	require.Contains(t, log, "DROP INDEX CONCURRENTLY")
	require.Equal(t, indexes, count(indexesOn+"'customer'"))
	app.exec(t, "INSERT INTO outbox (aggregate_id, customer) VALUES ('order-1002', 'ada')")
	awaitProcessed(1002)
	require.ElementsMatch(t, []string{"order-1001 {}", "ada {}"}, keysAndValues(t, p.name))
	require.Never(t, func() bool { // A relay reports its warnings some time after it is ready.
		status, _ := testStack.Kubectl.Run(t.Context(), "get", "outboxrelay/orders", "-n", p.name, "-o", "jsonpath={.status}")
		return strings.Contains(status, "IndexDifferent")
	}, 20*time.Second, 2*time.Second)
	p.awaitRollout(t)
}

// awaitRollout waits until the fleet is Ready with its latest spec, and no previous relay is left.
func (p pollersTable) awaitRollout(t *testing.T) {
	t.Helper()
	require.NoError(t, stack.Await(t.Context(), 4*time.Minute, "the spec is rolled out", func(ctx context.Context) (bool, string, error) {
		var relay v1beta1.OutboxRelay
		if err := testStack.Kubectl.Get(ctx, &relay, "outboxrelay/orders", "-n", p.name); err != nil {
			return false, "", err
		}
		all := relay.Status.Conditions
		ready := meta.FindStatusCondition(all, v1beta1.ConditionReady)
		isReady := meta.IsStatusConditionTrue(all, v1beta1.ConditionReady) && ready.ObservedGeneration == relay.Generation
		isDone := meta.IsStatusConditionTrue(all, v1beta1.ConditionProvisioned) && !meta.IsStatusConditionTrue(all, v1beta1.ConditionReconciling)
		stopping, err := testStack.Kubectl.Run(ctx, "get", "pods", "-n", p.name, "-o", "jsonpath={.items[*].metadata.deletionTimestamp}")
		return isReady && isDone && strings.TrimSpace(stopping) == "", fmt.Sprint(ready), err
	}))
}

func (p pollersTable) apply(t *testing.T, spec map[string]any) error {
	t.Helper()
	_, err := testStack.Kubectl.RunWithInput(t.Context(), p.manifest(t, spec), "apply", "-f", "-")
	return err
}

func (p pollersTable) manifest(t *testing.T, spec map[string]any) string {
	t.Helper()
	object := parseFields(t, "{apiVersion: outbox.relayfleet.io/v1beta1, kind: OutboxRelay, metadata: {name: orders, namespace: "+p.name+"}}")
	object["spec"] = spec
	manifest, err := yaml.Marshal(object)
	require.NoError(t, err)
	return string(manifest)
}

var advisedCommand = regexp.MustCompile("`kubectl ([^`]+)`")

// runAdvisedCommand waits until the condition Ready has a command, and returns its output.
func (p pollersTable) runAdvisedCommand(t *testing.T, app *shop) string {
	t.Helper()
	var relay v1beta1.OutboxRelay
	var message string
	require.NoError(t, stack.Await(t.Context(), 3*time.Minute, "the status has a command", func(ctx context.Context) (bool, string, error) {
		err := testStack.Kubectl.Get(ctx, &relay, "outboxrelay/orders", "-n", p.name)
		if ready := meta.FindStatusCondition(relay.Status.Conditions, v1beta1.ConditionReady); ready != nil {
			message = ready.Message
		}
		return advisedCommand.MatchString(message), message, err
	}))
	next := fleet.Summarize(&relay, time.Now()).Next
	t.Logf("Ready: %s\nNext: %s", message, next)
	require.Contains(t, message, p.diagnosis)
	command := advisedCommand.FindStringSubmatch(message)
	require.Equal(t, command[:1], advisedCommand.FindAllString(next, -1))
	args := strings.Fields(command[1])

	if p.lacksSelect {
		_, err := testStack.Kubectl.Run(t.Context(), args...)
		require.ErrorContains(t, err, "needs SELECT")
		app.exec(t, regexp.MustCompile(`GRANT .*`).FindString(err.Error()))
	}
	if p.startsWithProvision {
		jobUID := func() string {
			return kubectlOutput(t, "get", "jobs", "-n", p.name, "-o", "jsonpath={.items[*].metadata.uid}")
		}
		first := jobUID()
		time.Sleep(30 * time.Second)
		require.Equal(t, first, jobUID(), "the Job stays while the user reads the status")
	}
	return kubectlOutput(t, args...)
}

// suggestedFields returns the fields in a suggestion or a Job's log, with those that its comments
// ask for.
func suggestedFields(t *testing.T, output string) map[string]any {
	t.Helper()
	if parts := strings.Split(output, "---\n"); len(parts) == 3 {
		output = parts[1]
	}
	fields := parseFields(t, output)["spec"].(map[string]any)
	provision := strings.Replace(regexp.MustCompile(`provision: \{.*`).FindString(output), "SECRET", "owner", 1)
	if strings.Contains(output, "set provision.table.existingRows") {
		provision = strings.Replace(provision, "table: {", "table: {existingRows: Publish, ", 1)
	}
	maps.Copy(fields, parseFields(t, provision))
	return fields
}

func parseFields(t *testing.T, text string) (fields map[string]any) {
	t.Helper()
	require.NoError(t, yaml.UnmarshalStrict([]byte(text), &fields))
	return fields
}

func keysAndValues(t *testing.T, topic string) (records []string) {
	t.Helper()
	count, err := testStack.Admin().Records(topic)
	require.NoError(t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(testStack.Admin().Addresses...), kgo.ConsumeTopics(topic))
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for len(records) < int(count) {
		fetches := client.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		for _, r := range fetches.Records() {
			records = append(records, string(r.Key)+" "+string(r.Value))
		}
	}
	return records
}
