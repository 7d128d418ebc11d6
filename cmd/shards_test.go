package cmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSchemaPrintOfQueue(t *testing.T) {
	text, err := run(t, "schema", "print", "--preset", "Queue")
	require.NoError(t, err)
	for _, part := range []string{"relayfleet_crashes", "GRANT DELETE", "GRANT SELECT ON SEQUENCE"} {
		require.Contains(t, text, part)
	}
	require.NotContains(t, text, "outbox_sent")
	text, err = run(t, "schema", "print", "--preset", "Queue", "--retention")
	require.NoError(t, err)
	require.Contains(t, text, `CREATE INDEX "outbox_sent"`)
	_, err = run(t, "schema", "print", "--preset", "Queue", "--priority")
	require.ErrorContains(t, err, "has no priorities")
}

func TestCommandsOnQueueTable(t *testing.T) {
	config, conn := failedEvents(t)
	settings, err := os.ReadFile(config)
	require.NoError(t, err)
	asQueue := strings.Replace(string(settings), "mapping: {preset: Relayfleet}\nordering: {mode: None}", "mapping: {preset: Queue}", 1)
	require.NoError(t, os.WriteFile(config, []byte(asQueue), 0o600))
	owner := filepath.Join(t.TempDir(), "owner")
	uri, _, _ := strings.Cut(conn.Config().ConnString(), "?")
	require.NoError(t, os.WriteFile(owner, []byte(uri), 0o600))
	output := func(args ...string) string {
		text, err := run(t, append(args, "--config", config)...)
		require.NoError(t, err, text)
		return text
	}
	_, err = run(t, "schema", "check", "--config", config)
	require.ErrorContains(t, err, "relays cannot use the table", "it is a Relayfleet table")
	for _, command := range []string{"replay", "discard"} {
		_, err = run(t, "failed", command, "--config", config, "--until", "2026-12-01T10:00:00Z", "--reason", "x", "--requested-by", "me", "--execute")
		require.ErrorContains(t, err, "has the columns of preset Relayfleet")
	}
	_, err = conn.Exec(t.Context(), "CREATE TABLE old AS TABLE outbox; DROP TABLE outbox")
	require.NoError(t, err)
	require.Contains(t, output("schema", "apply", "--uri-file", owner, "--role", "relay", "--payload", "bytea"), "CREATE TABLE")
	require.Contains(t, output("schema", "check"), "nothing is wrong")
	statements := output("schema", "statements")
	require.Contains(t, statements, "-- == claim ==\n-- Indexes: [\"outbox_shards\"]\n")
	require.Contains(t, statements, "-- == check_shard_locks ==")
	require.NotRegexp(t, `[ .]""`, statements, "no statement names an unmapped column")

	_, err = conn.Exec(t.Context(), `INSERT INTO outbox (event_id, payload, failed_at, sent_at, last_error)
		SELECT event_id, payload, failed_at, sent_at, last_error FROM old ORDER BY id`)
	require.NoError(t, err)
	require.Equal(t, 4, strings.Count(output("failed", "list"), "\n"))
	require.Contains(t, output("failed", "show", "3", "--payload"), "secret 3")
	replay := []string{
		"failed", "replay", "--failed-before", time.Now().Add(-time.Second).Format(time.RFC3339), "--reason", "fixed", "--requested-by", "me", "--execute",
	}
	require.Equal(t, "2 events wait for publication again; 0 had changed before.\nOf the 2 replayed events, 0 have failed again, and 2 are not published yet.\n", output(append(replay, "--error", "unknown%")...))
	require.Regexp(t, "set retention.sentSeconds.\n1 event waits", output(append(replay, "--republish")...))
	var due []int
	require.NoError(t, conn.QueryRow(t.Context(),
		"SELECT array_agg(id ORDER BY id) FROM outbox WHERE next_attempt_at <= now() AND failed_at IS NULL AND sent_at IS NULL").Scan(&due))
	require.Equal(t, []int{2, 3, 4}, due)
}
