package cmd

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// failedEvents is a database with three FAILED events and one that is published, and
// the settings file of its relay.
func failedEvents(t *testing.T) (config string, conn *pgx.Conn) {
	t.Helper()
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	require.NoError(t, server.CreateRole(t.Context(), "relay"))
	conn, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(t.Context()) })
	table, err := tablesql.Print("Relayfleet", outbox.Table{Schema: "public", Name: "outbox"}, "relay", schema.Use{})
	require.NoError(t, err)
	_, err = conn.Exec(t.Context(), table+`INSERT INTO outbox (event_id, key, payload, status, attempts, failed_at, sent_at, last_error, headers)
		SELECT ('00000000-0000-4000-8000-00000000000' || n)::uuid, 'key ' || n, convert_to('secret ' || n, 'UTF8'), CASE WHEN n < 4 THEN 'FAILED' ELSE 'SENT' END, 10,
			CASE WHEN n < 4 THEN now() - (10 - n) * interval '1 minute' END, CASE WHEN n = 4 THEN now() - interval '1 minute' END,
			CASE n WHEN 1 THEN E'too large\n\x1b[2J' ELSE 'unknown topic' END, '{"h": "secret"}' FROM generate_series(1, 4) AS n`)
	require.NoError(t, err)
	dir := t.TempDir()
	config, uri := filepath.Join(dir, "relay.yaml"), filepath.Join(dir, "uri")
	text, _, _ := strings.Cut(server.URL("postgres", "relay"), "?")
	require.NoError(t, os.WriteFile(uri, []byte(text), 0o600))
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `
version: 2
destination: {protect: false}
fleet: {namespace: shop, name: orders}
table: {schema: public, name: outbox}
topic: orders
mapping: {preset: Relayfleet}
ordering: {mode: None}
database: {uriFile: %s, tls: {caFile: %s}}
kafka: {bootstrapServers: ["127.0.0.1:1"]}
`, uri, server.CAFile()), 0o600))
	return config, conn
}

func statuses(t *testing.T, conn *pgx.Conn) (found string) {
	t.Helper()
	require.NoError(t, conn.QueryRow(t.Context(), "SELECT string_agg(status, ' ' ORDER BY id) FROM outbox").Scan(&found))
	return found
}

func TestFailedEventsFromATerminal(t *testing.T) {
	config, conn := failedEvents(t)

	for _, command := range []string{"list", "show 1", "replay --failed-before 2026-12-01T10:00:00Z --reason test --requested-by test"} {
		_, missing := run(t, strings.Fields("failed "+command+" --table Events --config "+config)...)
		require.ErrorContains(t, missing, "the outbox is public.Events")
	}

	text, err := run(t, "failed", "list", "--config", config)
	require.NoError(t, err)
	require.Len(t, strings.Split(strings.TrimSpace(text), "\n"), 4)
	require.Contains(t, text, "too large")
	require.NotContains(t, text, "\x1b", "what a row says must not reach the terminal as a command")
	require.NotContains(t, text, "secret")
	text, err = run(t, "failed", "list", "--config", config, "--error", "unknown%", "--limit", "1", "-o", "json")
	require.NoError(t, err)
	var listed []map[string]any
	require.NoError(t, json.Unmarshal([]byte(text), &listed))
	require.Equal(t, "2", listed[0]["id"])
	require.Len(t, listed, 1)

	text, err = run(t, "failed", "show", "3", "--config", config)
	require.NoError(t, err)
	require.Contains(t, text, "00000000-0000-4000-8000-000000000003")
	require.NotContains(t, text, "secret")
	text, err = run(t, "failed", "show", "3", "--config", config, "--payload")
	require.NoError(t, err)
	require.Contains(t, text, "secret 3")
	_, err = run(t, "failed", "show", "4", "--config", config)
	require.ErrorContains(t, err, `no FAILED row has the primary key "4"`)

	replay := []string{"failed", "replay", "--config", config, "--failed-before", time.Now().Add(-time.Minute).Format(time.RFC3339), "--reason", "the topic is there"}
	text, err = run(t, append(replay, "--error", "unknown%")...)
	require.NoError(t, err)
	require.Contains(t, text, "2 events would be published again, beginning with 2, 3.")
	require.Equal(t, "FAILED FAILED FAILED SENT", statuses(t, conn))
	text, err = run(t, append(replay, "--error", "unknown%", "--execute")...)
	require.NoError(t, err)
	require.Equal(t, "2 events wait for publication again; 0 had changed before.\nOf the 2 replayed events, 0 have failed again, and 2 are not published yet.\n", text)
	require.Equal(t, "FAILED READY READY SENT", statuses(t, conn))

	_, err = run(t, "failed", "replay", "--config", config, "--failed-before", "yesterday", "--reason", "x")
	require.ErrorContains(t, err, "is not a time such as")
	_, err = run(t, append(replay, "--requested-by", "")...)
	require.ErrorContains(t, err, "add --requested-by")
	_, err = run(t, "failed", "replay", "--config", config, "--failed-before", "2999-01-01T00:00:00Z", "--reason", "x")
	require.ErrorContains(t, err, "is in the future")
	_, err = conn.Exec(t.Context(), "DROP TABLE relayfleet_replay")
	require.NoError(t, err)
	_, err = run(t, replay...)
	require.ErrorContains(t, err, "`relayfleet schema apply` creates it")
}

func TestDiscardFromATerminal(t *testing.T) {
	config, conn := failedEvents(t)
	exec := func(statement string) {
		_, err := conn.Exec(t.Context(), statement)
		require.NoError(t, err)
	}
	exec("ALTER TABLE relayfleet_replay DROP COLUMN discarded_row") // As an earlier version has made it.
	discard := func(flags ...string) (string, error) {
		before := time.Now().Add(-time.Minute).Format(time.RFC3339)
		return run(t, append([]string{"failed", "discard", "--config", config, "--failed-before", before, "--reason", "a test event"}, flags...)...)
	}
	_, err := discard("--id", "2", "--execute")
	require.ErrorContains(t, err, "lacks the column discarded_row")
	owner := conn.Config().ConnString()
	_, err = run(t, "schema", "apply", "--config", config, "--database-url", owner)
	require.NoError(t, err)
	_, err = discard("--id", "2", "--execute")
	require.ErrorContains(t, err, "grant it DELETE")
	exec("GRANT DELETE ON outbox TO relay")
	for flag, refusal := range map[string]string{"--id": "--id is empty", "--reason": "replay.reason"} {
		_, err = discard(flag, "", "--execute")
		require.ErrorContains(t, err, refusal)
	}

	text, err := discard("--id", "2", "--failed-before", "2001-01-01T00:00:00Z", "--execute")
	require.NoError(t, err)
	require.Regexp(t, "^Nothing to discard: no selected event was FAILED before 2001-01-01T00:00:00Z.\nWarning: no event matches.*\n$", text)
	text, err = discard("--id", "2,4")
	require.NoError(t, err)
	require.Contains(t, text, "1 event would be discarded, beginning with 2.")
	require.Equal(t, "FAILED FAILED FAILED SENT", statuses(t, conn))
	text, err = discard("--id", "2,4", "--execute")
	require.NoError(t, err)
	require.Contains(t, text, "1 event is discarded")
	require.Equal(t, "FAILED FAILED SENT", statuses(t, conn))
	var kept string
	require.NoError(t, conn.QueryRow(t.Context(), "SELECT concat_ws(', ', id, reason, discarded_row->>'key') FROM relayfleet_replay").Scan(&kept))
	require.Equal(t, "2, a test event, key 2", kept)
}

// The operator runs this command and reads its result file.
func TestReplayWritesItsResult(t *testing.T) {
	config, conn := failedEvents(t)
	settings, err := os.ReadFile(config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(config, fmt.Appendf(settings, `
replay:
  name: again
  selection: {failedBefore: %q, ids: ["1", "4"]}
  execute: true
  reason: fixed
  requestedBy: alice
`, time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)), 0o600))
	result := filepath.Join(t.TempDir(), "termination-log")
	replay := func() report.Replay {
		_, err := run(t, "replay", "--config", config, "--listen", "127.0.0.1:0", "--result", result)
		require.NoError(t, err)
		data, err := os.ReadFile(result)
		require.NoError(t, err)
		require.NotContains(t, string(data), "too large", "ids and numbers alone")
		r, err := report.DecodeReplay(string(data))
		require.NoError(t, err)
		return r
	}
	want := report.Replay{Selected: new(int64(1)), Replayed: new(int64(1)), Skipped: new(int64(0)), FailedAgain: new(int64(0)), Pending: new(int64(1)), Sample: []string{"1"}, Done: true}
	require.Equal(t, want, replay())
	require.Equal(t, "READY FAILED FAILED SENT", statuses(t, conn))
	want.Sample = nil
	require.Equal(t, want, replay(), "the same once more does nothing")

	_, err = run(t, "relay", "--config", config)
	require.ErrorContains(t, err, "replay", "a relay refuses the file")
}
