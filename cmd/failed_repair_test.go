package cmd

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRepairsByTopicAndTimeFromATerminal(t *testing.T) {
	config, conn := failedEvents(t)
	_, err := conn.Exec(t.Context(), `GRANT DELETE ON outbox TO relay; INSERT INTO outbox (event_id, topic, status, created_at, sent_at)
		SELECT gen_random_uuid(), topic, status, now() - age::interval, CASE WHEN status = 'SENT' THEN now() - age::interval END
		FROM (VALUES ('ordres', 'READY', '1 h'), (NULL, 'READY', '1 h'), ('ordres', 'READY', '-1 h'),
			('orders', 'SENT', '30 min'), ('orders', 'SENT', '2 h'), ('payments', 'SENT', '30 min')) AS v (topic, status, age)`)
	require.NoError(t, err)
	try := func(command string) (string, error) {
		now := time.Now().Format(time.RFC3339Nano)
		return run(t, strings.Fields("failed "+command+" --reason test --requested-by me --until "+now+" --config "+config)...)
	}
	output := func(command string) string {
		text, err := try(command)
		require.NoError(t, err, text)
		return text
	}

	for command, want := range map[string]string{
		"mark": `"for-topic" not set`, "mark --for-topic=": "name the wrong topic", "replay --for-topic=": "--for-topic is empty",
		"replay --since=": "--since is empty", "replay --since=yesterday": `--since "yesterday" is not a time`,
	} {
		_, err := try(command + " --execute")
		require.ErrorContains(t, err, want)
	}
	require.Contains(t, output("discard --topic ordres"), "use --for-topic")

	require.Contains(t, output("mark --for-topic ordres"), "1 waiting event would be marked as FAILED, beginning with 5.")
	require.Equal(t, "FAILED FAILED FAILED SENT READY READY READY SENT SENT SENT", statuses(t, conn))
	require.Equal(t, "1 event is marked as FAILED; 0 had changed before.\n", output("mark --for-topic ordres --execute"))
	listed, err := run(t, "failed", "list", "--for-topic", "ordres", "--config", config)
	require.NoError(t, err)
	require.Regexp(t, `^ID.*\n5 .*marked as FAILED on request.*\n$`, listed)
	require.Contains(t, output("discard --for-topic ordres --execute"), "1 event is discarded")
	require.Equal(t, "FAILED FAILED FAILED SENT READY READY SENT SENT SENT", statuses(t, conn))

	// Row 4 names no topic, so it has the fleet's.
	lastHour := "replay --republish --for-topic orders --since " + time.Now().Add(-time.Hour).Format(time.RFC3339)
	require.Equal(t, "2 events would be published again, beginning with 8, 4.\nNothing is done without --execute.\n", output(lastHour))

	require.Contains(t, output(lastHour+" --limit 1"), "The count has reached --limit")
	once := strings.Fields("failed discard --limit 1 --execute --reason test --requested-by me --config " + config + " --until " + time.Now().Format(time.RFC3339Nano))
	for _, isRepeated := range []bool{false, true} {
		text, err := run(t, once...)
		require.NoError(t, err)
		require.Equal(t, isRepeated, strings.Contains(text, "Warning: this request has run before"), text)
	}
	for _, command := range []string{"replay", "discard", "mark"} {
		const nothing = " --for-topic unknown"
		require.NotContains(t, output(command+nothing), "Warning")
		require.Contains(t, output(command+nothing+" --execute"), "Warning: no event matches the selection")
	}
}
