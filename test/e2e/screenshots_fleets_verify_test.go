//go:build verify

package e2e

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const exampleManifests = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: v1
kind: Secret
metadata: {name: %[2]s-db, namespace: %[1]s}
stringData: {uri: %[3]q, ca.crt: %[4]q}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  table: public.outbox
  topic: %[2]s.events
  mapping: {preset: %[6]s}
  ordering: {mode: %[7]s}
  destination: {protect: false}
  batchSize: 50
  database:
    uriFrom: {secretKeyRef: {name: %[2]s-db, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: %[2]s-db, key: ca.crt}}}
  kafka: {bootstrapServers: [%[5]s]}
  scaling: {minReplicas: 1, maxReplicas: 2, scaleUpWindowSeconds: 0}
  pod:
    resources:
      requests: {cpu: 20m, memory: 64Mi}
`

// slowDeletes limits a relay to about 400 events/s, as in the demo, so that a small load makes a
// backlog.
const slowDeletes = `
CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_sleep(0.01 * count(*)) FROM deleted;
    RETURN NULL;
END $$;
CREATE TRIGGER pause AFTER DELETE ON outbox REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION pause()`

// exampleFleet is a fleet with an application that commits events every second.
type exampleFleet struct {
	namespace, name string
	pool            *pgxpool.Pool
	perSecond       atomic.Int64
}

func startExampleFleet(t *testing.T, namespace, name string) *exampleFleet {
	t.Helper()
	return startFleetOfPreset(t, namespace, name, "Queue")
}

func startFleetOfPreset(t *testing.T, namespace, name, preset string) *exampleFleet {
	t.Helper()
	database, err := testStack.FreshDatabase(t.Context(), name)
	require.NoError(t, err)
	f := &exampleFleet{namespace: namespace, name: name}
	f.pool, err = pgxpool.New(t.Context(), database.URL)
	require.NoError(t, err)
	t.Cleanup(f.pool.Close)
	createOutbox(t, f.pool, preset, name)
	_ = testStack.Admin().DeleteTopic(t.Context(), name+".events") // It may be there from an earlier run.
	require.NoError(t, testStack.Admin().CreateTopic(t.Context(), admin.Topic{Name: name + ".events", Partitions: 3, Replicas: 1}))
	ordering := "None"
	if preset == "Queue" {
		ordering = "Key"
	}
	require.NoError(t, testStack.Kubectl.Apply(t.Context(),
		fmt.Sprintf(exampleManifests, namespace, name, database.PodURL, database.CA, strings.Join(testStack.PodBrokers, ", "), preset, ordering)))

	var writing sync.WaitGroup
	writing.Go(func() { f.write(t.Context(), t) })
	t.Cleanup(writing.Wait)
	return f
}

func createOutbox(t *testing.T, pool *pgxpool.Pool, preset, role string) {
	t.Helper()
	ddl, err := tablesql.Print(preset, outbox.Table{Schema: "public", Name: "outbox"}, role, schema.Use{})
	require.NoError(t, err)
	_, err = pool.Exec(t.Context(), ddl)
	require.NoError(t, err)
}

func (f *exampleFleet) write(ctx context.Context, t *testing.T) {
	t.Helper()
	const insert = "INSERT INTO outbox (key, payload) SELECT gen_random_uuid(), '{}' FROM generate_series(1, $1::int)"
	for service.Sleep(ctx, time.Second) == nil {
		if f.perSecond.Load() == 0 {
			continue
		}
		if _, err := f.pool.Exec(ctx, insert, f.perSecond.Load()); ctx.Err() == nil {
			assert.NoError(t, err)
		}
	}
}

func (f *exampleFleet) exec(t *testing.T, sql string, args ...any) {
	t.Helper()
	_, err := f.pool.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

func (f *exampleFleet) commitWithInvalidTopic(t *testing.T, count int) {
	t.Helper()
	f.exec(t, "INSERT INTO outbox (key, payload, topic) SELECT gen_random_uuid(), '{}', 'order refunds' FROM generate_series(1, $1::int)", count)
}

// commitOversized commits payloads of 1.1 MB that cannot be compressed.
func (f *exampleFleet) commitOversized(t *testing.T, count int) {
	t.Helper()
	f.exec(t, `INSERT INTO outbox (key, payload)
		SELECT gen_random_uuid(), (SELECT string_agg(uuid_send(gen_random_uuid()), '') FROM generate_series(1, 70000))
		FROM generate_series(1, $1::int)`, count)
}

// await waits until a field of the status has a value.
func (f *exampleFleet) await(t *testing.T, field string, value any) {
	t.Helper()
	kubectlOutput(t, "wait", "outboxrelay", f.name, "-n", f.namespace, "--timeout=5m", fmt.Sprintf("--for=jsonpath={.status.%s}=%v", field, value))
}

// plugin runs a command of the kubectl plugin on this fleet.
func (f *exampleFleet) plugin(t *testing.T, command string, flags ...string) string {
	t.Helper()
	output, err := pluginCommand(t, append([]string{command, f.name, "-n", f.namespace}, flags...)...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}
