//go:build verify

//verify:check ecosystem/debezium

package migration

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/compare"
	"github.com/relayfleet/relayfleet/test/kit/connect"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// router is a connector with a table outboxevent in a schema of its name.
type router struct {
	name, topic string
	// options are rows of the guide's table, which gives their settings.
	options []string
	// change turns the router's usual table into this one.
	change string
	// rows are what follows the id in an INSERT. The default is one row of the usual table.
	rows []string
	// connector has further keys of the connector, and blocks the guide's settings for them.
	connector map[string]string
	blocks    []string
	// differences are the parts of records that compare must find.
	differences []string
}

const (
	routerPrefix = "transforms.outbox."
	placement    = "table.fields.additional.placement"
	timeColumns  = `ADD paid_at timestamptz, ADD made_at timestamp, ADD due_on date, ADD details jsonb`
	timeValues   = `'2026-02-03 05:05:06.7+01', '2026-02-03 04:05:06.7', '2026-02-03', '{"a": "b \"c\""}'`
)

var bareJSON = map[string]string{"value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false"}

var routers = []router{
	{
		name: "renamed", topic: "outbox.event.renamed",
		options: []string{
			"table.field.event.id=event_id", "table.field.event.key=order_id", "table.field.event.payload=body", "route.by.field=kind",
			"table.field.event.timestamp=made_at", "table.field.event.type=type", "table.field.event.schema.version=version",
			"table.op.invalid.behavior=warn", "tracing.span.context.field=span", "tracing.operation.name=route", "tracing.with.context.field.only=true",
		},
		change: `RENAME id TO event_id; RENAME aggregateid TO order_id; RENAME payload TO body; RENAME aggregatetype TO kind;
			ADD made_at timestamp DEFAULT '2026-02-03', ADD version integer DEFAULT 2, ADD span text`,
	},
	{
		name: "headers", topic: "shop.headers",
		options: []string{"route.topic.replacement=shop.${routedByValue}", placement + "=type:header:eventType,tenant:header", "route.tombstone.on.empty.payload=true"},
		change:  "ADD tenant uuid",
		rows:    []string{`'headers', 'a', 'Placed', '{}', gen_random_uuid()`, `'headers', 'b', 'Removed', NULL, NULL`},
	},
	{
		name: "constant", topic: "orders", options: []string{"table.field.event.key=order_id", "route.topic.replacement=orders"},
		change: "RENAME aggregateid TO order_id",
	},
	{
		name: "computed", topic: "outbox.event.Paid", options: []string{"route.topic.regex=(?<routedByValue>.*)Event", "table.field.additional.missing=ignore"},
		change: timeColumns, rows: []string{`'PaidEvent', 'a', 'Paid', '{}', ` + timeValues, `'PaidEvent', 'b', 'Paid', '{}', now(), now(), now(), '[]'`},
		connector: map[string]string{routerPrefix + placement: "paid_at:header,made_at:header,due_on:header,details:header,absent:header"},
		blocks:    []string{"from-debezium/computed-headers"},
	},
	{
		name: "expanded", topic: "outbox.event.expanded", options: []string{"table.expand.json.payload=true"}, connector: bareJSON,
		rows: []string{
			`'expanded', 'a', 'Placed', '{"price": 19.90, "weight": 12345678.50}'`,
			`'expanded', 'b', 'Placed', '{"price": 1, "voucher": null, "items": []}'`,
			`'expanded', 'c', 'Placed', '{"items": [{"sku": "x"}, {"sku": "y", "wrapped": true}]}'`,
		},
		differences: []string{"same document", "same document"},
	},
	{
		name: "rounded", topic: "outbox.event.rounded", connector: bareJSON,
		options:     []string{"table.expand.json.payload=true", "table.json.payload.null.behavior=optional_bytes"},
		rows:        []string{`'rounded', 'a', 'Placed', '{"voucher": null}'`, `'rounded', 'b', 'Placed', '{"rate": 0.12345678901234567890123}'`},
		differences: []string{"same document", "value"},
	},
	{name: "envelope", topic: "outbox.event.envelope", options: []string{placement + "=type:envelope"}, differences: []string{"value"}},
	{
		name: "slots", topic: "outbox.event.slots", options: []string{placement + "=slot:partition"}, change: "ADD slot integer",
		rows: []string{`'slots', 'a', 'Placed', '{}', 0`, `'slots', 'a', 'Placed', '{}', 1`}, differences: []string{"partition"},
	},
}

// Each router gets the options of some rows of the guide's table, and compare gets the settings of
// the same rows. All routers share one worker.
func TestFromDebeziumWithEachOptionOfTheRouter(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{"wal_level": "logical"}})
	cluster := kafka.StartForTest(t, kafka.Options{}).Admin()
	g := newGuide(t, server, cluster)
	worker, table := g.startWorker(), readOptionTable(t)
	requireEveryOption(t, worker, table)

	g.sql("CREATE PUBLICATION dbz_publication FOR ALL TABLES")
	for _, r := range routers {
		require.NoError(t, cluster.CreateTopic(t.Context(), admin.Topic{Name: r.topic, Partitions: 3, Replicas: 1}))
		g.sql("CREATE SCHEMA " + r.name)
		g.inSchema(r.name, routerTable)
		if r.change != "" {
			g.inSchema(r.name, "ALTER TABLE outboxevent "+strings.ReplaceAll(r.change, ";", "; ALTER TABLE outboxevent"))
		}
		g.addConnector(worker, r.name, r.config())
	}
	g.awaitCount(activeSlots, len(routers))
	g.inSchema("computed", g.code("from-debezium/computed"))
	for _, r := range routers {
		for _, row := range r.values() {
			g.inSchema(r.name, "INSERT INTO outboxevent VALUES (gen_random_uuid(), "+row+")")
		}
	}

	for _, r := range routers {
		g.writeRouterSettings(r.name, r.blocks, r.settings(table)...)
		var found []string
		report := g.awaitComparison(len(r.values()))
		for _, d := range report.Topics[0].Differences {
			if d.SameDocument {
				d.Part = "same document"
			}
			found = append(found, string(d.Part))
		}
		assert.ElementsMatch(t, r.differences, found, "%s: %+v", r.name, report)
		assert.Equal(t, r.differences == nil, report.Err() == nil, r.name)
	}
	g.requireMissingColumnsAreNamed()
	g.requireTimesDifferAsDocumented()
	g.requireRelaysPublishToTheConstantTopic()
}

func (r router) values() []string {
	if r.rows == nil {
		return []string{`'` + r.name + `', 'order-7', 'Placed', '{"total": 19.90}'`}
	}
	return r.rows
}

func (r router) config() map[string]string {
	const stringConverter = "org.apache.kafka.connect.storage.StringConverter"
	config := map[string]string{
		"topic.prefix": r.name, "slot.name": r.name, "table.include.list": r.name + ".outboxevent", "snapshot.mode": "no_data",
		"key.converter": stringConverter, "value.converter": stringConverter,
	}
	for _, option := range r.options {
		name, value, _ := strings.Cut(option, "=")
		config[routerPrefix+name] = value
	}
	maps.Copy(config, r.connector)
	return config
}

func (r router) settings(table map[string][]string) (all []string) {
	for _, option := range r.options {
		all = append(all, table[option]...)
	}
	return all
}

func guideText(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/from-debezium.md")
	require.NoError(t, err)
	return string(page)
}

// readOptionTable returns the settings of each option in the guide's table.
func readOptionTable(t *testing.T) map[string][]string {
	t.Helper()
	table, code := map[string][]string{}, regexp.MustCompile("`([^`]+)`")
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z.]+=[^`]+)` \\|([^|]+)\\|").FindAllStringSubmatch(guideText(t), -1) {
		table[row[1]] = nil
		for _, setting := range code.FindAllStringSubmatch(row[2], -1) {
			table[row[1]] = append(table[row[1]], setting[1])
		}
	}
	return table
}

// requireEveryOption checks that the table has each option that the router declares, and that each
// row has a router here.
func requireEveryOption(t *testing.T, worker *connect.Connect, table map[string][]string) {
	t.Helper()
	var declared []struct{ Name string }
	require.NoError(t, worker.Get(t.Context(), "/connector-plugins/io.debezium.transforms.outbox.EventRouter/config", &declared))
	require.NotEmpty(t, declared)
	rows := slices.Sorted(maps.Keys(table))
	for _, option := range declared {
		assert.True(t, slices.ContainsFunc(rows, func(row string) bool { return strings.HasPrefix(row, option.Name+"=") }), "the guide lacks %s", option.Name)
	}
	var tried []string
	for _, r := range routers {
		tried = append(tried, r.options...)
	}
	slices.Sort(tried)
	require.Equal(t, rows, slices.Compact(tried))
}

func (g *guide) inSchema(schema, statements string) {
	g.sql("SET LOCAL search_path = " + schema + "; " + statements)
}

// writeRouterSettings starts from the guide's first settings. Blocks replace top-level keys, and
// each of the dotted settings is added.
func (g *guide) writeRouterSettings(schema string, blocks []string, dotted ...string) {
	keys := map[string]any{"topic": nil}
	for _, block := range append([]string{"from-debezium/settings"}, blocks...) {
		var more map[string]any
		require.NoError(g.t, yaml.UnmarshalStrict([]byte(g.code(block)), &more))
		maps.Copy(keys, more)
	}
	for _, setting := range append(dotted, "table.schema: "+schema) {
		path, text, _ := strings.Cut(setting, ": ")
		var value any
		require.NoError(g.t, yaml.UnmarshalStrict([]byte(text), &value))
		set(keys, path, value)
	}
	changes, err := yaml.Marshal(keys)
	require.NoError(g.t, err)
	g.writeSettings("relay.yaml", string(changes))
}

func set(keys map[string]any, path string, value any) {
	if name, rest, isNested := strings.Cut(path, "."); isNested {
		inner, exists := keys[name].(map[string]any)
		if !exists {
			inner = map[string]any{}
		}
		set(inner, rest, value)
		path, value = name, inner
	}
	keys[path] = value
}

// compare runs the guide's command. Without a report, the output says why.
func (g *guide) compare() (report compare.Report, output string) {
	arguments := append(strings.Fields(g.code("from-debezium/compare"))[1:], "--payload", "-o", "json")
	cmd := exec.CommandContext(g.t.Context(), g.binary, arguments...)
	cmd.Dir = g.dir
	printed, failure := cmd.CombinedOutput()
	if json.NewDecoder(strings.NewReader(string(printed))).Decode(&report) == nil {
		assert.Equal(g.t, report.Err() == nil, failure == nil, "the exit status")
	}
	return report, string(printed)
}

func (g *guide) awaitComparison(records int) (report compare.Report) {
	g.await(fmt.Sprintf("%d records are compared", records), func() bool {
		var output string
		report, output = g.compare()
		require.Len(g.t, report.Topics, 1, output)
		require.Empty(g.t, report.Topics[0].Problem, output)
		return report.Compared == records
	})
	return report
}

func (g *guide) requireMissingColumnsAreNamed() {
	const named = "aggregateid (mapping.columns.key), aggregatetype (topicFrom.template)"
	g.writeRouterSettings("renamed", nil, "mapping.columns.id: event_id", "mapping.columns.eventID: event_id", "mapping.columns.payload: body")
	_, output := g.compare()
	assert.Contains(g.t, output, named)
	assert.Contains(g.t, guideText(g.t), named)
}

// requireTimesDifferAsDocumented takes the headers from the columns themselves, and looks both
// forms up in the guide's table of headers.
func (g *guide) requireTimesDifferAsDocumented() {
	const route = `topicFrom.template: "{route}"`
	g.sql("DELETE FROM computed.outboxevent WHERE aggregateid = 'b'")
	g.writeRouterSettings("computed", nil, route, `mapping.headers: [{name: paid_at, column: paid_at}, {name: made_at, column: made_at},
  {name: due_on, column: due_on}, {name: details, column: details_header}]`)
	differences := g.awaitComparison(1).Topics[0].Differences
	assert.Len(g.t, differences, 3)
	for _, d := range differences {
		row := regexp.MustCompile("`" + regexp.QuoteMeta(d.Example.InTopic) + "`.*\\| `" + regexp.QuoteMeta(d.Example.FromRelay) + "` \\|")
		assert.True(g.t, row.MatchString(guideText(g.t)), "the guide lacks %+v", d)
	}
	g.writeRouterSettings("computed", nil, route, "mapping.headers: [{name: details, column: details}]")
	_, output := g.compare()
	assert.Contains(g.t, output, "unsupported type: details (mapping.headers)")
}

func (g *guide) requireRelaysPublishToTheConstantTopic() {
	g.writeRouterSettings("constant", []string{"from-debezium/options"}, "retention.policy: Keep")
	g.run("from-debezium/apply")
	cmd := exec.CommandContext(g.t.Context(), g.binary, "relay", "--config=relay.yaml", "--drain", "--listen=", "--metrics-listen=")
	cmd.Dir = g.dir
	output, err := cmd.CombinedOutput()
	require.NoError(g.t, err, string(output))
	require.NoError(g.t, g.awaitComparison(2).Err(), "the row has one record of the router and one of the relay")
}
