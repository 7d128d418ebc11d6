//go:build verify

//verify:check publishing/relays

package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

// The payload column changes its type, and then the table is replaced by one without a primary key.
// PgBouncer has its default settings.
func TestTableChangesBehindASessionPooler(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.write("uri", pgbouncer.StartForTest(t, database, pgbouncer.Options{Roles: []string{f.Role}, Mode: "session"}).URI(f.Name, f.Role))
	f.consume()
	f.produce(200)
	f.exec("ALTER TABLE outbox ALTER payload TYPE text USING convert_from(payload, 'UTF8')")
	r := f.start()
	require.True(t, f.becomesTrue("SELECT EXISTS (SELECT FROM receipts)", soon))
	f.exec("ALTER TABLE outbox ALTER payload TYPE bytea USING convert_to(payload, 'UTF8')")
	f.produce(200)
	f.requireDelivered()

	f.exec(`ALTER TABLE outbox RENAME TO old; CREATE TABLE outbox (LIKE old INCLUDING ALL EXCLUDING INDEXES);
		INSERT INTO outbox OVERRIDING SYSTEM VALUE SELECT * FROM old; ALTER TABLE outbox ALTER id RESTART 100000;
		GRANT SELECT, UPDATE ON outbox TO PUBLIC`)
	f.produce(200)
	r.await("the missing primary key", func(c report.Report) bool { return c.Schema.Code == problem.IDNotUnique })
	require.Zero(t, f.count("id >= 100000 AND generation > 0"))
	f.exec("ALTER TABLE outbox ADD PRIMARY KEY (id)")
	require.Empty(t, f.requireDelivered().Duplicates)
	r.await("the new table's findings", func(c report.Report) bool { return slices.Contains(c.Findings, problem.IndexMissing) })
}
