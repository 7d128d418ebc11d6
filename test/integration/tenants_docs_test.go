package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// terminal is the shell of a user who has followed docs/quickstart.md and goes on with
// docs/guides/tenants.md.
type terminal struct {
	*laptop
	dir string
	// exports are the lines of the quickstart that set variables.
	exports string
}

// afterQuickstart creates the table and the topic as the quickstart does.
func afterQuickstart(l *laptop) *terminal {
	l.t.Helper()
	term := &terminal{laptop: l, dir: l.t.TempDir()}
	create := guideBlock(l.t, "laptop/create")
	term.run(create).requireExit(0, "CREATE TABLE")
	for line := range strings.Lines(create) {
		if strings.HasPrefix(line, "export ") {
			term.exports += line
		}
	}
	return term
}

func (term *terminal) run(code string) *program {
	term.t.Helper()
	return term.recipe("cd " + term.dir + "\n" + strings.ReplaceAll(term.exports+code, "orders", term.topic))
}

func (term *terminal) saveSettings(text string) {
	term.t.Helper()
	text = strings.ReplaceAll(text, "orders", term.topic)
	require.NoError(term.t, os.WriteFile(filepath.Join(term.dir, "relay.yaml"), []byte(text), 0o600))
}

func (term *terminal) drain() {
	term.t.Helper()
	term.run(guideBlock(term.t, "tenants/relay")).requireExit(0, "outbox drained")
}

func (term *terminal) startRelay() *program {
	term.t.Helper()
	return term.run(strings.Replace(guideBlock(term.t, "tenants/relay"), " --drain", "", 1))
}

func (term *terminal) addTenant(name, role string) {
	term.t.Helper()
	term.exec(strings.NewReplacer("acme_app", role, "acme", name).Replace(guideBlock(term.t, "tenants/view")))
}

// writeEvent writes the guide's event as a tenant, with the given note.
func (term *terminal) writeEvent(conn *pgx.Conn, tenant, note string) {
	term.t.Helper()
	event := strings.NewReplacer("acme", tenant, "gift", note).Replace(guideBlock(term.t, "tenants/event"))
	_, err := conn.Exec(term.t.Context(), event)
	require.NoError(term.t, err)
}

func (term *terminal) awaitNoRow(where string) {
	term.t.Helper()
	require.Eventually(term.t, func() bool { return term.value("SELECT count(*) FROM outbox WHERE "+where) == "0" }, soon, 20*time.Millisecond)
}

// eventsByKey returns the named headers and the payload of each record, in the order of the topic.
func (term *terminal) eventsByKey(topic string, headers ...string) map[string][]string {
	term.t.Helper()
	events := map[string][]string{}
	for line := range strings.Lines(term.printed(`kcat -b "$BROKERS" -C -e -q -J -t ` + topic)) {
		var record struct {
			Key, Payload string
			// Headers are names and values in turn.
			Headers []string
		}
		require.NoError(term.t, json.Unmarshal([]byte(line), &record))
		var parts []string
		for i := 0; i < len(record.Headers); i += 2 {
			if slices.Contains(headers, record.Headers[i]) {
				parts = append(parts, record.Headers[i]+"="+record.Headers[i+1])
			}
		}
		events[record.Key] = append(events[record.Key], strings.Join(append(parts, record.Payload), " "))
	}
	return events
}

// The steps run in the order of the guide, because each relay finds the destination that the
// previous one has recorded.
func TestTenantsGuideContinuesTheQuickstart(t *testing.T) {
	t.Parallel()
	term := afterQuickstart(newLaptop(t))
	const withoutTenant = `INSERT INTO outbox (key, payload) VALUES ('order-7', '"no tenant"')`
	term.exec(withoutTenant)
	term.exec(guideBlock(t, "tenants/table"))
	acmeRole, globexRole := term.addRole("acme"), term.addRole("globex")
	term.addTenant("acme", acmeRole)
	term.addTenant("globex", globexRole)
	term.saveSettings(guideBlock(t, "tenants/settings"))
	acme := term.connectAs(acmeRole)
	term.writeEvent(acme, "acme", "gift")
	term.drain()
	shown := docs.Block{Code: guideBlock(t, "tenants/record")}.OutputPattern()
	require.Regexp(t, "^"+shown+"\n$", term.printed(guideBlock(t, "tenants/read")))
	require.Equal(t, []string{`"no tenant"`}, term.eventsByKey(term.topic, "tenant")["order-7"])

	requireTenantMayOnlyInsert(t, acme)

	// With a topic per tenant, the topic of globex is missing.
	term.saveSettings(guideBlock(t, "tenants/settings") + guideBlock(t, "tenants/topics"))
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: term.topic + ".acme", Partitions: 2, Replicas: 1}))
	term.writeEvent(term.connectAs(globexRole), "globex", "gift")
	term.writeEvent(acme, "acme", "card")
	term.exec(withoutTenant)
	term.startRelay()
	term.awaitNoRow("failed_at IS NULL AND (tenant IS DISTINCT FROM 'globex' OR next_attempt_at IS NULL)")
	require.Equal(t, map[string][]string{"acme/order-7": {`tenant=acme {"note": "card"}`}}, term.eventsByKey(term.topic+".acme", "tenant"))
	require.Equal(t, `"no tenant"`, term.value("SELECT payload FROM outbox WHERE failed_at IS NOT NULL"))
	require.Equal(t, "globex", term.value("SELECT tenant FROM outbox WHERE failed_at IS NULL"))
}

func requireTenantMayOnlyInsert(t *testing.T, acme *pgx.Conn) {
	t.Helper()
	page := read(t, "../../docs/guides/tenants.md")
	for statement, refusal := range map[string]string{
		`INSERT INTO outbox (tenant) VALUES ('globex')`:                `new row violates check option for view "outbox"`,
		`INSERT INTO outbox (tenant) VALUES (NULL)`:                    `new row violates check option for view "outbox"`,
		`INSERT INTO outbox (headers) VALUES ('{"tenant": "globex"}')`: `violates check constraint "no_tenant_header"`,
		`INSERT INTO outbox (topic) VALUES ('orders.globex')`:          `column "topic" of relation "outbox" does not exist`,
		`INSERT INTO globex.outbox (key) VALUES ('k')`:                 `permission denied for schema globex`,
		`INSERT INTO public.outbox (tenant) VALUES ('acme')`:           `permission denied for table outbox`,
		`SELECT payload FROM outbox`:                                   `permission denied for view outbox`,
	} {
		_, err := acme.Exec(t.Context(), statement)
		require.ErrorContains(t, err, refusal)
		assert.Contains(t, page, refusal)
	}
}

// All tenants use the same key, and are added while the relay runs.
func TestManyTenantsShareOneOutbox(t *testing.T) {
	t.Parallel()
	term := afterQuickstart(newLaptop(t))
	term.exec(guideBlock(t, "tenants/table"))
	term.saveSettings(guideBlock(t, "tenants/settings"))
	role := term.addRole("app")
	app := term.connectAs(role)
	relay := term.startRelay()
	relay.awaitLog("relay ready")

	want := map[string][]string{}
	for i := range effort.Pick(10, 1000) {
		tenant := fmt.Sprint("tenant", i)
		term.addTenant(tenant, role)
		for _, note := range []string{"first of " + tenant, "second of " + tenant} {
			term.writeEvent(app, tenant, note)
			want[tenant+"/order-7"] = append(want[tenant+"/order-7"], fmt.Sprintf(`tenant=%s {"note": %q}`, tenant, note))
		}
	}
	term.awaitNoRow("true")
	relay.terminate()
	relay.requireExit(0)
	require.Equal(t, want, term.eventsByKey(term.topic, "tenant"))
	term.requireJournal()
}

func TestSeveralDatabasesShareOneTopic(t *testing.T) {
	t.Parallel()
	first := &terminal{laptop: newLaptop(t), dir: t.TempDir()}
	second := &terminal{laptop: newLaptop(t), dir: t.TempDir()}
	second.topic = first.topic
	for name, term := range map[string]*terminal{"db1": first, "db2": second} {
		term.saveSettings(strings.ReplaceAll(guideBlock(t, "tenants/databases"), "db1", name))
		term.run(`relayfleet relay --config relay.yaml --database-url "$DATABASE_URL" --brokers "$BROKERS" --create`).awaitLog("relay ready")
	}
	hasMoved := func(from *terminal) func() bool {
		query := strings.TrimSuffix(guideBlock(t, "tenants/moved"), ";\n")
		return func() bool { return from.value(query) == "0" }
	}

	// The key cannot move while it has a FAILED event.
	first.exec(`INSERT INTO outbox (key, payload) VALUES ('order-7', '"paid"');
		INSERT INTO outbox (key, payload, failed_at) VALUES ('order-7', '"failed"', now())`)
	first.awaitNoRow("failed_at IS NULL")
	require.False(t, hasMoved(first)())
	first.exec("DELETE FROM outbox WHERE failed_at IS NOT NULL")
	require.True(t, hasMoved(first)())

	second.exec(`INSERT INTO outbox (key, payload) VALUES ('order-7', '"shipped"')`)
	require.Eventually(t, hasMoved(second), soon, 20*time.Millisecond)
	require.Equal(t, map[string][]string{"order-7": {`row-id=1 database=db1 "paid"`, `row-id=1 database=db2 "shipped"`}},
		first.eventsByKey(first.topic, "row-id", "database"))
	for _, term := range []*terminal{first, second} {
		term.requireJournal()
		require.Equal(t, first.topic, term.value("SELECT topic FROM relayfleet.relayfleet_destination"))
	}
}
