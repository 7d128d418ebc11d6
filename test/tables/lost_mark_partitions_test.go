package tables

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each partition has its own fleet. That of "west" is behind, so one point cannot serve both.
func TestRestoredMarkCoversSiblingPartitions(t *testing.T) {
	buildProgram(t)
	u := newUser(t)
	u.sql(`CREATE TABLE outbox (id bigserial, event_id uuid NOT NULL DEFAULT gen_random_uuid(), key text NOT NULL, payload text NOT NULL,
			topic text, headers jsonb, created_at timestamptz NOT NULL DEFAULT now(), attempts integer,
			next_attempt_at timestamptz, sent_at timestamptz, failed_at timestamptz, last_error text) PARTITION BY LIST (key);
		CREATE TABLE east PARTITION OF outbox (PRIMARY KEY (id)) FOR VALUES IN ('east');
		CREATE TABLE west PARTITION OF outbox (PRIMARY KEY (id)) FOR VALUES IN ('west')`)
	u.configure(keepRows)
	serveBoth := func() {
		for _, partition := range []string{"east", "west"} {
			u.run(apply + publishRows + " --table " + partition)
			u.run(drain + " --table " + partition)
		}
	}
	const insert = "INSERT INTO outbox (key, payload, created_at) VALUES "
	u.sql(insert + "('west', 'old', '2020-01-01'), ('east', 'old', '2022-01-01')")
	serveBoth()
	u.sql(dropMark + insert + "('west', 'waiting', '2021-01-01'), ('east', 'waiting', '2023-01-01')")

	restore := restoreMarkSQL.FindString(u.refused(apply + " --table east"))
	require.NotEmpty(t, restore)
	u.sql(strings.NewReplacer("POINT", "2023-01-01", "SIBLINGS", "key <> 'west' OR created_at < '2021-01-01'").Replace(restore))
	serveBoth()
	require.ElementsMatch(t, []string{"east old", "west old", "east waiting", "west waiting"}, u.records())
}
