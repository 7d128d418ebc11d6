package ddl_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestMain(m *testing.M) { database.Main(m) }

// The writer commits only when one try has waited 0.4 s for it. It stands for overlapping
// transactions, of which some always outlast a short try.
func TestLastTriesForAnIndexOutwaitTheWriters(t *testing.T) {
	ddl.SkipRepeatedIndexTries(t)
	d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
	database.Exec(t, d.Owner, "CREATE TABLE outbox (id int) PARTITION BY RANGE (id); CREATE TABLE leaf PARTITION OF outbox DEFAULT")
	writer, committed := d.Connect(t, database.Owner), make(chan error, 1)
	database.Exec(t, writer, "SET statement_timeout = '20s'; BEGIN; INSERT INTO outbox VALUES (1)")
	go func() {
		_, err := writer.Exec(t.Context(), `DO $$ BEGIN
			WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'outbox'::regclass AND waitstart < clock_timestamp() - interval '0.4 s')
			LOOP PERFORM pg_sleep(0.02); END LOOP; END $$; COMMIT`)
		committed <- err
	}()
	plan := ddl.Plan{Statements: []string{`CREATE INDEX "outbox_id" ON ONLY outbox (id);`}}
	applyErr := plan.Apply(t.Context(), d.Open(t), d.Owner, ddl.Changes{Show: func(string) {}})
	commitErr := <-committed
	require.NoError(t, applyErr)
	require.NoError(t, commitErr)
}
