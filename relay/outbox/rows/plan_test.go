package rows_test

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// TestPlans asserts that the statements' work does not grow with the table: not
// now, and not with a plan that was made while the table was small. The
// statistics are those that mislead: they know of no INPROGRESS row.
func TestPlans(t *testing.T) {
	for preset, name := range effort.Only(presets, "Relayfleet") {
		sizes := []int{effort.Pick(40_000, 200_000)}
		if preset == "Relayfleet" {
			sizes = append(sizes, 0, 100, 3000)
		}
		for _, size := range sizes {
			t.Run(fmt.Sprintf("%s with %d rows", preset, size), func(t *testing.T) {
				d := table{database.NewPreset(t, preset, outbox.Table{Schema: "public", Name: name})}
				testPlans(t, d, size)
			})
		}
	}
}

// fill inserts rows of which most are done, one in a hundred is FAILED where
// there is such a thing, and the others wait, half of them until later.
func (d table) fill(t *testing.T, size int) {
	t.Helper()
	m := d.Mapping
	failed := m.Failed
	if failed == "" {
		failed = m.Sent
	}
	values := map[string]string{
		m.EventID:       "gen_random_uuid()",
		m.Payload:       payloads[shape(t, d.Database)[m.Payload].Type],
		m.Key:           "'key ' || n % 1000",
		m.Status:        fmt.Sprintf("CASE WHEN n %% 100 < 90 THEN '%s' WHEN n %% 100 = 99 THEN '%s' ELSE '%s' END", m.Sent, failed, m.Ready),
		m.NextAttemptAt: "now() + CASE WHEN n % 2 = 0 THEN interval '-1 minute' ELSE interval '1 hour' END",
	}
	if shape(t, d.Database)[m.Status].Type == "smallint" {
		values[m.Status] = "(" + values[m.Status] + ")::smallint"
	}
	if m.FailedAt != "" {
		values[m.FailedAt] = "CASE WHEN n % 100 = 99 THEN now() END"
	}
	database.Exec(t, d.Owner, d.insertion(values), size)
	database.Exec(t, d.Owner, d.on("VACUUM ANALYZE %s"))
}

func testPlans(t *testing.T, d table, size int) {
	d.fill(t, size)
	database.Exec(t, d.Owner, tablesql.RetentionIndex(d.Table, d.Mapping, sqlstore.Retention{}).Create)
	database.Exec(t, d.Owner, "GRANT DELETE ON "+d.Table.SQL()+" TO "+d.Role)
	relays, err := d.Open(t).Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer relays.Release()
	statements := rows.Statements(d.Table, d.Mapping, shape(t, d.Database), 500)

	literals := d.literals(t)
	queue, suspects, failed := d.Table.Name+"_queue", d.Table.Name+"_suspects", d.Table.Name+"_failed"
	primary := d.Table.Name + "_pkey"
	for _, test := range []struct {
		statement string
		args      pgx.NamedArgs
		index     string
	}{
		{"claim_begin", nil, suspects},
		{"claim", nil, queue},
		{"claim", pgx.NamedArgs{"due_since": "'2026-01-01'", "outages": "'{(2026-01-01,2026-01-02]}'"}, queue},
		{"claim_poison", nil, suspects},
		{"fail_poison", nil, suspects},
		{"read", nil, primary},
		{"settle_sent", nil, primary},
		{"settle_retry", nil, primary},
		{"settle_failed", nil, primary},
		{"release", nil, primary},
		{"refund_attempt", nil, primary},
		{"renew", nil, primary},
		{"row_states", nil, primary},
		{"replay", nil, primary},
		{"replay_find", nil, failed},
		{"release_lost_claim", nil, queue},
		{"release_lost_poison_claim", nil, suspects},
		{"retention", nil, d.Table.Name + "_retention"},
		{"claimed_until", nil, queue},
		{"backlog", nil, queue},
		{"backlog", nil, failed},
	} {
		statement, ok := statements[test.statement]
		if !ok || test.index == failed && d.Mapping.Failed == "" {
			continue // What the table cannot do.
		}
		require.Contains(t, statement.Indexes, strings.Replace(test.index, primary, "primary key", 1), test.statement)
		args := maps.Clone(literals)
		maps.Copy(args, test.args)
		for _, mode := range []string{"force_custom_plan", "force_generic_plan"} {
			t.Run(test.statement+" "+mode, func(t *testing.T) {
				plan := explain(t, relays.Conn(), statement.SQL, args, mode)
				require.Contains(t, plan, test.index)
				// Only the steps that read the outbox matter: reads of the catalog do not grow with the table.
				ours := strings.Join(mentioning(plan, d.Table.Name), "\n")
				require.NotContains(t, ours, "Seq Scan", plan)
				require.NotContains(t, ours, "Bitmap", plan)
				if test.statement != "backlog" {
					require.NotContains(t, plan, "Sort", plan)
				}
				if test.statement == "claim" {
					require.Contains(t, plan, "Index Cond: ("+d.Mapping.ID+" = ANY", plan)
					require.NotContains(t, plan, "Nested Loop", plan)
					require.NotContains(t, strings.ReplaceAll(plan, "InitPlan", ""), "SubPlan", "nothing is searched for per row")
				}
				if test.index == primary {
					require.Contains(t, plan, "Index Cond: ("+d.Mapping.ID+" = ANY", plan)
					require.NotContains(t, plan, "Nested Loop", plan)
					require.NotContains(t, plan, "Join", plan)
				}
			})
		}
	}
}

// A claim by key over partitions, and what follows it, look rows up in each
// partition's own indexes.
func TestPlansOfAnOrderOverPartitions(t *testing.T) {
	d := openPartitionedOrdered(t, orders["halting"])
	d.fill(t, effort.Pick(30_000, 100_000))
	relays, err := d.Open(t).Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer relays.Release()
	statements := rows.OrderedStatements(d.Table, d.Mapping, shape(t, d.Database), 500, d.order)
	literals := d.literals(t)
	for _, name := range []string{"claim_ordered", "claim_poison", "read", "settle_sent", "row_states"} {
		for _, mode := range []string{"force_custom_plan", "force_generic_plan"} {
			t.Run(name+" "+mode, func(t *testing.T) {
				plan := explain(t, relays.Conn(), statements[name].SQL, literals, mode)
				require.Contains(t, plan, "Index Scan")
				require.NotContains(t, plan, "Seq Scan", plan)
				require.NotContains(t, plan, "Bitmap", plan)
			})
		}
	}
}

var claimLiterals = pgx.NamedArgs{
	"token": "gen_random_uuid()::text", "isolated_token": "gen_random_uuid()::text", "lease": "'30 s'", "max_attempts": "10",
	"due_since": "'-infinity'", "start_key": "NULL", "outages": "'{}'", "scan_keys": "true",
}

// literals are arguments for every statement, as SQL.
func (d table) literals(t *testing.T) pgx.NamedArgs {
	t.Helper()
	fence, ids, numbers := d.someKeys(t)
	all := pgx.NamedArgs{
		"version": "'3'", "fence": fence, "ids": ids, "generations": numbers, "partitions": "array_fill(" + fence + "::text, '{500}')",
		"delays": "'{}'", "reasons": "'{}'", "attempts": "'{}'", "due_now": "true", "earliest": "'28 s'", "latest": "'32 s'",
		"replay": `'\x01'`, "before": "now()", "reason": "'why'", "requested_by": "'who'", "keys": "NULL", "topics": "NULL", "since": "'-infinity'", "error_pattern": "NULL",
		"limit": "100000", "max_bytes": "1000", "window": "'1 hour'", "config_hash": "'0a1b2c3d'", "count_all": "true",
	}
	maps.Copy(all, claimLiterals)
	return all
}

func numbered(t *testing.T, named string, args pgx.NamedArgs) (string, []any) {
	t.Helper()
	sql, values, err := args.RewriteQuery(t.Context(), nil, named, nil)
	require.NoError(t, err)
	return sql, values
}

// someKeys are a fence and the keys of 500 rows, as literals.
func (d table) someKeys(t *testing.T) (fence, ids, numbers string) {
	t.Helper()
	found, err := pgx.CollectRows(d.query(t, d.on("SELECT "+quote(d.Mapping.ID)+"::text FROM %s LIMIT 500")), pgx.RowTo[string])
	require.NoError(t, err)
	idType := shape(t, d.Database)[d.Mapping.ID].Type
	for len(found) < 500 {
		switch idType {
		case "bigint":
			found = append(found, strconv.Itoa(1_000_000+len(found)))
		default:
			found = append(found, "01890a5d-ac96-774b-bcce-b302099a8"+fmt.Sprintf("%03d", len(found)))
		}
	}
	ones := strings.TrimSuffix(strings.Repeat("1,", 500), ",")
	fence = "'01890a5d-ac96-774b-bcce-b302099a8057'"
	if d.Mapping.ClaimToken == "" {
		fence = "pg_postmaster_start_time()::text"
	}
	return fence, "'{" + strings.Join(found, ",") + "}'", "'{" + ones + "}'::int8[]"
}

// mentioning returns the lines of a plan that name a table or its indexes.
func mentioning(plan, name string) []string {
	var lines []string
	for line := range strings.Lines(plan) {
		if strings.Contains(line, name) {
			lines = append(lines, line)
		}
	}
	return lines
}

func explain(t *testing.T, conn *pgx.Conn, named string, literals pgx.NamedArgs, mode string) string {
	t.Helper()
	statement, values := numbered(t, named, literals)
	var args []string
	for _, value := range values {
		args = append(args, value.(string))
	}
	database.Exec(t, conn, "SET plan_cache_mode = "+mode)
	database.Exec(t, conn, "DEALLOCATE ALL")
	database.Exec(t, conn, "PREPARE planned AS "+statement, pgx.QueryExecModeSimpleProtocol)
	execute := "EXPLAIN EXECUTE planned"
	if len(args) > 0 {
		execute += "(" + strings.Join(args, ", ") + ")"
	}
	found, err := conn.Query(t.Context(), execute, pgx.QueryExecModeSimpleProtocol)
	require.NoError(t, err)
	lines, err := pgx.CollectRows(found, pgx.RowTo[string])
	require.NoError(t, err)
	return strings.Join(lines, "\n")
}
