//go:build verify

//verify:check cluster/views

package e2e

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// unclaimableCase is an application whose events no relay claims.
type unclaimableCase struct {
	name, preset, finding string
	// setup prepares the table, and write commits one event.
	setup, write string
	// remedy repairs the rows of write, unless they are lost.
	remedy string
	// endsWithin is the manual's time from the remedy to the end of the Warning, with a margin.
	endsWithin time.Duration
}

const healthyWrite = "INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), 'k', '{}')"

// Each fleet has two relays with their real periods, so the test takes about 11 minutes.
func TestUnclaimableRowsAreAWarningUntilTheirRemedy(t *testing.T) {
	needCluster(t)
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	for _, c := range []unclaimableCase{
		{
			name: "zero", preset: "Queue", finding: "RowsWithoutDueTime",
			write: `INSERT INTO outbox (key, payload, sent_at, failed_at, next_attempt_at)
				SELECT 'k', '{}', zero, zero, zero FROM CAST('0001-01-01 00:00+00' AS timestamptz) AS zero`,
			remedy: blocks["alerts/zero-time"].Code, endsWithin: 90 * time.Second,
		},
		{
			name: "stranded", preset: "Relayfleet", finding: "RowsWithoutLease",
			setup:  "ALTER TABLE outbox DROP CONSTRAINT outbox_check",
			write:  "INSERT INTO outbox (event_id, key, payload, status) VALUES (gen_random_uuid(), 'k', '{}', 'INPROGRESS')",
			remedy: strings.Replace(blocks["migration/leases"].Code, "15 minutes", "1 second", 1), endsWithin: 90 * time.Second,
		},
		{
			name: "vanish", preset: "Queue", finding: "RowsVanish",
			write: healthyWrite + "; DELETE FROM outbox", endsWithin: 7 * time.Minute,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.check(t)
		})
	}
}

func (c unclaimableCase) check(t *testing.T) {
	t.Helper()
	kubectlOutput(t, "delete", "namespace", c.name, "--ignore-not-found")
	f := startFleetOfPreset(t, c.name, c.name, c.preset)
	defer kubectlOutput(t, "delete", "namespace", c.name, "--wait=false")
	kubectlOutput(t, "patch", "outboxrelay", f.name, "-n", f.namespace, "--type=merge", "-p", `{"spec": {"scaling": {"minReplicas": 2}}}`)
	f.await(t, "readyReplicas", 2)
	f.await(t, "summary.state", "Publishing")
	f.exec(t, c.setup)

	stopWriting := f.repeat(t, c.write)
	f.awaitHeadline(t, 7*time.Minute, "True Warning RowsUnclaimable")
	status := f.plugin(t, "status")
	t.Log("\n" + kubectlOutput(t, "get", "outboxrelay", "-n", f.namespace) + status)
	require.Contains(t, status, c.finding)
	require.Contains(t, kubectlOutput(t, "get", "events", "-n", f.namespace, "--field-selector=type=Warning,reason=RowsUnclaimable"), c.finding)
	p := openPage(t, servePage(t)+"?fleet="+f.namespace+"/"+f.name)
	p.await(time.Minute, "Warning", "RowsUnclaimable", c.finding)
	command := strings.Fields(strings.Trim(resources.FindExecCommand(status), "`"))
	require.NotEmpty(t, command)
	require.Contains(t, kubectlOutput(t, command[1:]...), c.finding, "the printed command finds it")

	var recovered int64
	if written := stopWriting(); c.remedy != "" {
		f.exec(t, c.remedy)
		recovered = written
	}
	f.exec(t, healthyWrite)
	f.awaitHeadline(t, c.endsWithin, "True Publishing RelaysRunning")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		published, err := testStack.Admin().Records(f.name + ".events")
		require.NoError(t, err)
		require.Equal(t, recovered+1, published)
	}, time.Minute, time.Second)
}

// repeat commits a statement every five seconds. stop returns how often it has.
func (f *exampleFleet) repeat(t *testing.T, statement string) (stop func() int64) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	var count atomic.Int64
	writer.Go(func() {
		for service.Sleep(ctx, 5*time.Second) == nil {
			_, err := f.pool.Exec(context.WithoutCancel(ctx), statement)
			if assert.NoError(t, err) {
				count.Add(1)
			}
		}
	})
	t.Cleanup(writer.Wait)
	return func() int64 {
		cancel()
		writer.Wait()
		return count.Load()
	}
}

// awaitHeadline waits for the status of Ready, the state and its reason.
func (f *exampleFleet) awaitHeadline(t *testing.T, limit time.Duration, want string) {
	t.Helper()
	const fields = `jsonpath={.status.conditions[?(@.type=="Ready")].status} {.status.summary.state} {.status.summary.reason}`
	began := time.Now()
	require.NoError(t, stack.Await(t.Context(), limit, want, func(ctx context.Context) (bool, string, error) {
		got, err := testStack.Kubectl.Run(ctx, "get", "outboxrelay", f.name, "-n", f.namespace, "-o", fields)
		return got == want, got, err
	}))
	t.Logf("%s after %s", want, time.Since(began).Round(time.Second))
}
