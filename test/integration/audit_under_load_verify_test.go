//go:build verify

//verify:check load/pressure

package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// startBehindADrain starts a relay that drains more rows than a search or a probe may step over,
// and then has steady load on all shards. The numbers from 20,001 to 20,100 are free, among the
// dead rows.
func (f *fleet) startBehindADrain() (r *relay, table string) {
	table, f.Settings.BatchSize = f.Tables.Outbox().SQL(), 1000
	f.exec("ALTER TABLE " + table + " SET (autovacuum_enabled = off)")
	fill := "INSERT INTO " + table + " (payload) SELECT rpad('x', 250)::bytea FROM generate_series(1, 20000)"
	f.exec(fill + "; SELECT setval(pg_get_serial_sequence('" + table + "', 'id'), 20100); " + fill)
	f.produceSteadily(200)
	r = f.start()
	require.True(f.t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM "+table+" WHERE id <= 40100)", 2*soon), "the backlog drains")
	r.awaitVerdict(problem.OK, "")
	return r, table
}

func TestAuditAndSearchGoOnUnderSteadyLoad(t *testing.T) {
	t.Parallel()
	t.Run("low rows are published", func(t *testing.T) {
		t.Parallel()
		f := newFleet(t)
		_, table := f.startBehindADrain()
		f.exec("INSERT INTO " + table + " (id, payload) OVERRIDING SYSTEM VALUE SELECT n, 'low' FROM generate_series(20001, 20032) AS n")
		require.True(t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM "+table+" WHERE id <= 40100)", time.Minute))
	})
	t.Run("a row that stays is reported", func(t *testing.T) {
		t.Parallel()
		f := newFleet(t)
		f.exec(fmt.Sprintf(`CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
			CREATE TRIGGER keep BEFORE DELETE OR UPDATE ON %s FOR EACH ROW WHEN (OLD.key = 'stays') EXECUTE FUNCTION keep()`, f.Tables.Outbox().SQL()))
		r, table := f.startBehindADrain()
		f.exec("INSERT INTO " + table + " (key, payload) VALUES ('stays', 'x')")
		r.await("a stop of publishing", func(current report.Report) bool { return current.Publishing.Code == problem.RowsNotServed })
	})
	t.Run("hidden rows are reported", func(t *testing.T) {
		t.Parallel()
		f := newFleet(t)
		r, table := f.startBehindADrain()
		f.exec("CREATE POLICY most ON " + table + " USING (key IS DISTINCT FROM 'hidden'); ALTER TABLE " + table + " ENABLE ROW LEVEL SECURITY")
		r.await("a stop of publishing", func(current report.Report) bool { return current.Publishing.IsNotPublishing() })
	})
}
