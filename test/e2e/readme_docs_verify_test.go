//go:build verify

//verify:check manual/cluster

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
)

// slowBurst commits more events than two relays can publish in five minutes. A trigger limits each
// relay to about 800 events a second, so that more relays help on any machine.
const slowBurst = `
CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_sleep(0.005 * count(*)) FROM deleted;
    RETURN NULL;
END $$;
CREATE TRIGGER pause AFTER DELETE ON outbox REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION pause();
INSERT INTO outbox (key, payload) SELECT 'order-' || n % 1000, '{}' FROM generate_series(1, 900000) AS n`

// TestDocsOfReadme applies the README's example to an empty database and a missing topic, and
// watches the fleet scale out.
func TestDocsOfReadme(t *testing.T) {
	needCluster(t)
	const name = "readme" // The demo uses shop.
	s := newDocsShell(t)
	s.useDatabase(name)
	s.replace("shop", name, "orders.events", name, "kafka-bootstrap:9092", testStack.PodBrokers[0])
	_ = testStack.Admin().DeleteTopic(t.Context(), name) // An earlier run on this cluster leaves it behind.
	s.env = append(s.env, "DATABASE_URL="+testStack.Database().PodURL(name, "postgres"))
	s.run("readme/secrets")
	defer s.bash("kubectl delete namespace readme", "")

	s.write("orders.yaml", s.code("readme/example"))
	awaitRows := s.startWatch("readme/apply")
	shown := strings.SplitAfter(strings.TrimSpace(s.code("readme/status")), "\n")
	awaitRows(shown[:2])

	s.run("readme/insert")
	record := s.bash(fmt.Sprintf("timeout 60 kcat -C -q -b %s -t readme -c 1 -f '%%k %%s'", testStack.Broker().Addresses()[0]), "")
	require.Equal(t, `order-7 {"paid": true}`, record)

	s.sql(slowBurst)
	awaitRows(shown)
}

// shownLag matches a backlog age above 0 in a row of the README, where TARGET follows it.
var shownLag = regexp.MustCompile(`\b[1-9]\d*(\\s\+30\\s)`)

// startWatch runs a block that never ends. The function that it returns waits until the block has
// printed these rows in this order, with any backlog age in place of one that is not 0.
func (s *docsShell) startWatch(block string) (awaitRows func(rows []string)) {
	s.t.Helper()
	log, err := os.Create(filepath.Join(s.dir, "watch.log"))
	require.NoError(s.t, err)
	watch := s.command(s.code(block))
	watch.Stdout, watch.Stderr, watch.SysProcAttr = log, log, &syscall.SysProcAttr{Setpgid: true}
	require.NoError(s.t, watch.Start())
	s.t.Cleanup(func() {
		_ = syscall.Kill(-watch.Process.Pid, syscall.SIGKILL)
		_ = watch.Wait()
		require.NoError(s.t, log.Close())
	})
	return func(rows []string) {
		s.t.Helper()
		pattern := docs.Block{Code: strings.Join(rows, "")}.OutputPattern()
		pattern = shownLag.ReplaceAllString(pattern, `[1-9]\d*$1`)
		var printed []byte
		require.NoError(s.t, stack.Await(s.t.Context(), 6*time.Minute, "the rows of the README", func(context.Context) (bool, string, error) {
			printed, err = os.ReadFile(log.Name())
			return regexp.MustCompile(pattern).Match(printed), string(printed), err
		}))
		s.t.Logf("%s", printed)
	}
}
