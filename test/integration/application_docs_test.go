package integration

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
)

// recipe runs shell code of a guide against the test's own broker and topic.
// A relay replaces the shell, so that signals reach the relay.
func (l *laptop) recipe(code string, variables ...string) *program {
	l.t.Helper()
	code = strings.NewReplacer(
		"localhost:9092", broker.Addresses()[0], " orders ", " "+l.topic+" ",
		"relayfleet relay", "exec "+binary+" relay", "relayfleet schema", binary+" schema",
	).Replace(code)
	variables = append(variables, "DATABASE_URL="+l.url, "BROKERS="+broker.Addresses()[0], "RELAYFLEET_LISTEN=", "RELAYFLEET_METRICS_LISTEN=")
	return l.start(variables, "bash", "-o", "pipefail", "-ec", code)
}

// printed returns the output of shell code that must succeed.
func (l *laptop) printed(code string) string {
	l.t.Helper()
	p := l.recipe(code)
	p.requireExit(0)
	return p.log()
}

// addRole returns the name of a new role. All tests share the server's roles, so the name starts
// with that of the database.
func (l *laptop) addRole(suffix string) string {
	l.t.Helper()
	role := l.topic + "_" + suffix
	require.NoError(l.t, database.CreateRole(l.t.Context(), role))
	return role
}

func (l *laptop) urlOf(role string) string {
	url, _, _ := strings.Cut(database.URL(l.topic, role), "?")
	return url
}

func (l *laptop) connectAs(role string) *pgx.Conn {
	l.t.Helper()
	conn, err := pgx.Connect(l.t.Context(), l.urlOf(role))
	require.NoError(l.t, err)
	l.t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(l.t.Context())) })
	return conn
}

// newShopLaptop returns a database with an outbox and one order.
func newShopLaptop(t *testing.T) *laptop {
	t.Helper()
	l := newLaptop(t)
	require.Contains(t, l.printed(guideBlock(t, "app-tests/table")), "CREATE TABLE")
	l.exec("CREATE TABLE orders (id bigint PRIMARY KEY, note text); INSERT INTO orders VALUES (7)")
	return l
}

// setNote is the application that docs/guides/testing-your-application.md tests.
func setNote(ctx context.Context, db *pgxpool.Pool, id, note string) error {
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "UPDATE orders SET note = $2 WHERE id = $1", id, note); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "INSERT INTO outbox (key, payload) VALUES ($1, $2)", id, map[string]any{"note": note})
		return err
	})
}

func checkSetNoteWritesOneEvent(t *testing.T, db *pgxpool.Pool) {
	t.Helper()
	_, err := db.Exec(t.Context(), "DELETE FROM outbox")
	require.NoError(t, err)

	require.NoError(t, setNote(t.Context(), db, "7", "gift"))

	rows, err := db.Query(t.Context(), "SELECT key, payload::text FROM outbox ORDER BY id")
	require.NoError(t, err)
	events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Key, Payload string }])
	require.NoError(t, err)
	require.Len(t, events, 1)
	require.Equal(t, "7", events[0].Key)
	require.JSONEq(t, `{"note": "gift"}`, events[0].Payload)
}

func TestApplicationAssertsOnRowsWithoutARelay(t *testing.T) {
	t.Parallel()
	require.Contains(t, read(t, "application_docs_test.go"), guideBlock(t, "app-tests/rows"), "the guide quotes this file")
	l := newShopLaptop(t)
	l.exec(guideBlock(t, "app-tests/event")) // An earlier test of the application has left this row.
	checkSetNoteWritesOneEvent(t, l.owner)
}

func TestApplicationAssertsOnRecordsAfterADrain(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	drain := guideBlock(t, "app-tests/drain")
	l.recipe(drain).requireExit(0, "outbox drained")
	l.exec(guideBlock(t, "app-tests/event"))
	l.recipe(drain).requireExit(0, "outbox drained")
	require.Equal(t, guideBlock(t, "app-tests/record"), l.printed(guideBlock(t, "app-tests/read")))

	l.exec(guideBlock(t, "app-tests/duplicate"))
	id := l.value("SELECT DISTINCT event_id FROM outbox")
	l.exec("INSERT INTO outbox (topic, payload) VALUES ('not a topic', '1')")
	l.recipe(drain).requireExit(1, "FAILED")
	require.Equal(t, 2, strings.Count(l.printed(`kcat -b localhost:9092 -t orders -C -e -q -f '%h\n'`), "event-id="+id))
}

// No test has .NET, so this one sends the SQL of the C# example, with parameters of the types that
// the variables have.
func TestSQLOfTheEFCoreExampleWritesAnEvent(t *testing.T) {
	t.Parallel()
	l := newShopLaptop(t)
	role := l.addRole("app")
	l.exec("GRANT SELECT, UPDATE ON orders TO " + role + "; GRANT INSERT ON outbox TO " + role)
	statements := regexp.MustCompile(`\$"(.*)"`).FindAllStringSubmatch(guideBlock(t, "writing/efcore"), -1)
	require.Len(t, statements, 2)
	bind := strings.NewReplacer("{id}", "$1::bigint", "{key}", "$1::text", "{payload}", "$2::text").Replace
	const payload = `{"note":"a \u0022gift\u0022"}`

	tx, err := l.connectAs(role).Begin(t.Context())
	require.NoError(t, err)
	_, err = tx.Exec(t.Context(), bind(statements[0][1]), 7)
	require.NoError(t, err)
	require.Equal(t, "0", l.value("SELECT count(*) FROM (SELECT FROM orders FOR UPDATE SKIP LOCKED) AS unlocked"))
	_, err = tx.Exec(t.Context(), bind(statements[1][1]), "7", payload)
	require.NoError(t, err)
	require.NoError(t, tx.Commit(t.Context()))
	require.Equal(t, "7 "+payload, l.value("SELECT key || ' ' || payload FROM outbox"))
}
