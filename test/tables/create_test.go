package tables

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// presetRows has what an application inserts into each preset's table, apart from the payload.
var presetRows = map[string]struct{ columns, values string }{
	"Queue":       {"event_id", "gen_random_uuid()"},
	"Relayfleet":  {"event_id", "gen_random_uuid()"},
	"Lab":         {"event_id", "gen_random_uuid()"},
	"StatusCodes": {"event_id", "gen_random_uuid()"},
	"Token":       {"event_id, next_attempt_at", "gen_random_uuid(), now()"},
	"Debezium":    {"id, aggregatetype, aggregateid, type", "gen_random_uuid(), 'order', '', 'Paid'"},
}

// topicSource is a way to name the topic outbox.event.order. A route is the value of that column.
type topicSource struct{ settings, route string }

func TestCreateStartsWithEveryPresetAndSourceOfTheTopic(t *testing.T) {
	buildProgram(t)
	for _, preset := range settings.Presets() {
		sources := map[string]topicSource{
			"topic":                    {settings: "topic: outbox.event.order"},
			"template":                 {`topicFrom: {template: "outbox.event.{route}"}`, "order"},
			"template without columns": {settings: "topicFrom: {template: outbox.event.order}"},
			"column":                   {"topic: orders\ntopicFrom: {column: route}", "outbox.event.order"},
		}
		if preset == "Debezium" {
			sources["preset"] = topicSource{}
		}
		for name, source := range sources {
			t.Run(preset+"/"+name, func(t *testing.T) {
				t.Parallel()
				source.requireTwoStarts(newUser(t), preset)
			})
		}
	}
}

func (s topicSource) requireTwoStarts(u *user, preset string) {
	u.topic = "outbox.event.order"
	file := "version: 2\ntable: {schema: public, name: outbox}\nordering: {mode: None}\nmapping: {preset: " + preset + "}\n" + s.settings
	require.NoError(u.t, os.WriteFile(filepath.Join(u.dir, "relay.yaml"), []byte(file), 0o600))
	u.run(drain + " --create")
	row := presetRows[preset]
	if s.route != "" {
		row.columns, row.values = row.columns+", route", row.values+", '"+s.route+"'"
	}
	u.sql("INSERT INTO outbox (payload, " + row.columns + ") VALUES ('7', " + row.values + ")")
	u.run(drain + " --create")
	records := u.records()
	require.Len(u.t, records, 1)
	require.Equal(u.t, "7", strings.Fields(records[0])[0])
}

func TestCreateReportsTheOutageThatItWaitsFor(t *testing.T) {
	buildProgram(t)
	for dependency, variable := range map[string]string{"broker": "BROKERS=", "database": "DATABASE_URL=postgres://relay@"} {
		t.Run(dependency, func(t *testing.T) {
			t.Parallel()
			u := newUser(t)
			said, _ := u.run(variable+testnet.UnusedAddress(t)+`
				relayfleet relay --database-url "$DATABASE_URL" --brokers "$BROKERS" --topic orders --create --listen "$1" --metrics-listen "$2" &
				trap "kill $!; wait" EXIT
				until curl -s --noproxy '*' "http://$2/metrics" | grep -qx 'relayfleet_publishing 0'; do kill -0 $!; sleep 1; done
				curl -s --noproxy '*' "http://$1/v1/report"`, testnet.UnusedAddress(t), testnet.UnusedAddress(t))
			var current report.Report
			require.NoError(t, json.Unmarshal([]byte(said), &current))
			require.Equal(t, problem.TableUnusable, current.Publishing.Code)
			require.Equal(t, dependency, current.Publishing.Dependency)
		})
	}
}
