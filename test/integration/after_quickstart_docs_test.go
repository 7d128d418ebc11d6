package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// The guide to settings files promises that their first three lines are enough after the
// quickstart, and the guide to CloudEvents builds on those.
func TestCloudEventsGuideContinuesTheQuickstart(t *testing.T) {
	t.Parallel()
	term := afterQuickstart(newLaptop(t))
	const addColumn = "BEGIN; SET LOCAL lock_timeout = '3s'; ALTER TABLE outbox ADD type text NOT NULL DEFAULT 'shop.OrderPlaced'; COMMIT;"
	require.Contains(t, read(t, "../../docs/guides/cloudevents-and-traces.md"), "`"+addColumn+"`")
	term.exec(addColumn)
	firstLines := slices.Collect(strings.Lines(guideBlock(t, "standalone/settings")))[:3]
	term.saveSettings(strings.Join(firstLines, "") + guideBlock(t, "cloudevents/spec"))

	var output string
	for command := range strings.Lines(guideBlock(t, "cloudevents/try")) {
		step := term.run(command)
		step.requireExit(0)
		output = step.log()
	}
	require.Contains(t, output, "ce_type=shop.OrderPlaced")
}

func TestTablesOfTheGuidesServeTheFleetOfTheChecklist(t *testing.T) {
	t.Parallel()
	var checklist struct{ Delivery string }
	require.NoError(t, yaml.Unmarshal([]byte(guideBlock(t, "checklist/spec")), &checklist))
	for _, block := range []string{"writing/table", "tables/print"} {
		t.Run(block, func(t *testing.T) {
			t.Parallel()
			l := newLaptop(t)
			role := l.addRole("relay")
			require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: l.topic, Partitions: 1, Replicas: 1}))
			l.exec(l.printed(strings.Replace(guideBlock(t, block), "--role relay", "--role "+role, 1)))
			l.exec(`INSERT INTO outbox (key, payload) VALUES ('order-7', '{}')`)

			l.relay("--database-url", l.urlOf(role), "--delivery", checklist.Delivery, "--drain").requireExit(0, "outbox drained")
			require.EqualValues(t, 1, l.records())
		})
	}
}

// Each key gets five versions in a row, so that many upserts meet a row whose event is in flight.
func TestUpsertOfTheGuidePublishesTheLastVersionOfEachKey(t *testing.T) {
	t.Parallel()
	term := afterQuickstart(newLaptop(t))
	term.exec("CREATE UNIQUE INDEX CONCURRENTLY ON outbox (key) WHERE sent_at IS NULL")
	term.run("relayfleet relay").awaitLog("relay ready")
	const keys, versions = 20, 5
	for key := range keys {
		for version := range versions {
			names := strings.NewReplacer("order-7", fmt.Sprint("order-", key), "gift", fmt.Sprint(version+1))
			term.exec(names.Replace(guideBlock(t, "writing/upsert")) + "SELECT pg_sleep(0.005)")
		}
	}
	term.awaitNoRow("true")

	published := term.eventsByKey(term.topic)
	require.Len(t, published, keys)
	for key, events := range published {
		require.JSONEq(t, fmt.Sprintf(`{"note": "%d"}`, versions), events[len(events)-1], key)
	}
}
