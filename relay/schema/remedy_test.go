package schema_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

const (
	renamed     = "ALTER TABLE outbox RENAME TO old;"
	likeOld     = "(LIKE old INCLUDING DEFAULTS INCLUDING IDENTITY)"
	partitioned = renamed + "CREATE TABLE outbox " + likeOld + " PARTITION BY RANGE (created_at); CREATE UNLOGGED TABLE part PARTITION OF outbox DEFAULT;"
	tenants     = "ALTER TABLE outbox ADD tenant integer NOT NULL DEFAULT 1, DROP CONSTRAINT outbox_pkey, ADD PRIMARY KEY (tenant, id);"
	sameIDs     = "INSERT INTO outbox (tenant, id, event_id, status) OVERRIDING SYSTEM VALUE VALUES (1, 0, gen_random_uuid(), 'SENT'), (2, 0, gen_random_uuid(), 'SENT')"
	unchecked   = "ALTER TABLE outbox DROP CONSTRAINT outbox_status_check, DROP CONSTRAINT outbox_check, DROP CONSTRAINT outbox_check1;"
)

// unusualTable has no finding after the printed statements ran, or one whose text contains remains.
// found, if set, is the code of a finding before they ran.
type unusualTable struct {
	ddl, partitionKey, remains string
	found                      problem.Code
}

var unusualTables = map[string]unusualTable{
	"a composite key":             {ddl: tenants},
	"ids per tenant":              {ddl: tenants + sameIDs, remains: `map columns.partitionKey to "tenant"`},
	"ids per tenant, mapped":      {ddl: tenants + sameIDs, partitionKey: "tenant"},
	"partitions":                  {ddl: partitioned, remains: `map columns.partitionKey to "created_at"`},
	"partitions, mapped":          {ddl: partitioned + "CREATE INDEX part_queue ON old (id)", partitionKey: "created_at"},
	"partitions by an expression": {ddl: renamed + "CREATE TABLE outbox " + likeOld + " PARTITION BY LIST (lower(topic))", remains: "one plain column"},
	"itself a partition": {ddl: renamed + `CREATE TABLE root (LIKE old INCLUDING DEFAULTS, CHECK (status <> 'FAILED')) PARTITION BY RANGE (created_at);
		CREATE SEQUENCE ids; ALTER TABLE root DROP last_error, ALTER claim_token SET NOT NULL, ALTER id SET DEFAULT nextval('ids');
		CREATE TABLE outbox PARTITION OF root DEFAULT`},
	"a view":                          {ddl: renamed + "CREATE VIEW outbox AS SELECT * FROM old", remains: "is a view, and relays need a table: name the table behind it: public.old"},
	"renamed away":                    {ddl: renamed},
	"replaced, without indexes":       {ddl: renamed + "CREATE TABLE outbox " + likeOld + "; DROP TABLE relayfleet_replay"},
	"no schema":                       {ddl: "DROP SCHEMA public CASCADE"},
	"a constraint with an index name": {ddl: "DROP INDEX outbox_queue; ALTER TABLE outbox ADD CONSTRAINT outbox_queue UNIQUE (event_id)"},
	"an identity as generation":       {ddl: "ALTER TABLE outbox DROP generation, ADD generation bigint GENERATED ALWAYS AS IDENTITY"},
	"a token that cannot be NULL":     {ddl: "CREATE DOMAIN a AS uuid NOT NULL; CREATE DOMAIN b AS a; ALTER TABLE outbox ALTER claim_token TYPE b", remains: "its base type"},
	"a virtual key":                   {ddl: "ALTER TABLE outbox DROP key, ADD key text GENERATED ALWAYS AS (headers ->> 'k') VIRTUAL", remains: "STORED"},
	"a virtual last_error":            {ddl: "ALTER TABLE outbox DROP last_error, ADD last_error text GENERATED ALWAYS AS (status) VIRTUAL", remains: "replace a virtual column"},
	"a domain over an enum": {ddl: unchecked + `DROP INDEX outbox_queue, outbox_suspects, outbox_failed;
		CREATE TYPE state AS ENUM ('READY', 'INPROGRESS', 'SENT', 'FAILED'); CREATE DOMAIN progress AS state;
		ALTER TABLE outbox ALTER status DROP DEFAULT, ALTER status TYPE progress USING status::state;
		INSERT INTO outbox (id, event_id, status, lease_until) OVERRIDING SYSTEM VALUE VALUES (99, gen_random_uuid(), 'READY', now())`},
	"rows that break the constraints": {ddl: unchecked + `ALTER TABLE outbox ALTER attempts DROP NOT NULL, ALTER event_id DROP NOT NULL;
		INSERT INTO outbox (status, attempts) VALUES ('INPROGRESS', NULL), ('FAILED', 1)`, remains: "columns may be NULL: event_id."},
	"a child table": {
		ddl:     unchecked + "CREATE TABLE versions () INHERITS (outbox); INSERT INTO versions (id, event_id, status) VALUES (1, gen_random_uuid(), 'FAILED')",
		remains: "not published: public.versions",
	},
	"an unlogged reference": {
		ddl:     "CREATE UNLOGGED TABLE orders (key text UNIQUE); ALTER TABLE outbox SET UNLOGGED; ALTER TABLE outbox ADD FOREIGN KEY (key) REFERENCES orders (key)",
		remains: "after the tables that it references",
	},
	"ids computed from a sequence": {ddl: `CREATE SEQUENCE ids; GRANT SELECT ON ids TO PUBLIC; ALTER TABLE outbox ALTER id DROP IDENTITY;
		ALTER TABLE outbox ALTER id SET DEFAULT nextval('ids') * 1000; INSERT INTO outbox (event_id) VALUES (gen_random_uuid())`, remains: "computed from"},
	"ids in steps of 50": {ddl: "ALTER TABLE outbox ALTER id SET INCREMENT 50", remains: "in blocks"},
	"a sequence behind, and a foreign key": {ddl: `INSERT INTO outbox (id, event_id) OVERRIDING SYSTEM VALUE VALUES (9, gen_random_uuid()), (DEFAULT, gen_random_uuid());
		CREATE TABLE audit (id bigint REFERENCES outbox); INSERT INTO audit VALUES (1)`, remains: "suspend the fleet"},
	"a sequence in another schema": {ddl: "CREATE SCHEMA common; CREATE SEQUENCE common.ids; ALTER TABLE outbox ALTER id DROP IDENTITY; ALTER TABLE outbox ALTER id SET DEFAULT nextval('common.ids')"},
}

func TestEveryPrintedStatementRuns(t *testing.T) {
	t.Parallel()
	for name, test := range effort.Only(unusualTables, "a composite key", "partitions, mapped", "a view", "rows that break the constraints") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test.run(t, database.New(t), schema.Use{Preset: "Relayfleet", Order: sqlstore.Order{ByKey: true, Halt: true}})
		})
	}
}

// unusualQueues are those of unusualTables that fit preset Queue, and those for which claims by
// shard have advice of their own.
var unusualQueues = map[string]unusualTable{
	"a composite key":                 unusualTables["a composite key"],
	"partitions, mapped":              unusualTables["partitions, mapped"],
	"a view":                          unusualTables["a view"],
	"renamed away":                    unusualTables["renamed away"],
	"a constraint with an index name": {ddl: "DROP INDEX outbox_shards; ALTER TABLE outbox ADD CONSTRAINT outbox_shards UNIQUE (event_id)"},
	"a virtual last_error":            {ddl: "ALTER TABLE outbox DROP last_error, ADD last_error text GENERATED ALWAYS AS (topic) VIRTUAL", remains: "ordinary nullable columns"},
	"a sequence that cycles":          {ddl: "ALTER TABLE outbox ALTER id SET CYCLE", found: problem.ColumnsMistyped},
}

func TestEveryPrintedStatementRunsByShard(t *testing.T) {
	t.Parallel()
	use := byShard
	use.Preset = "Queue"
	for name, test := range effort.Only(unusualQueues, "partitions, mapped", "a sequence that cycles") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test.run(t, newQueue(t), use)
		})
	}
}

func (u unusualTable) run(t *testing.T, d database.Database, use schema.Use) {
	if strings.HasSuffix(u.ddl, "VIRTUAL") && !d.HasVirtualColumns(t) {
		u.ddl, u.remains = strings.Replace(u.ddl, "VIRTUAL", "STORED", 1), ""
	}
	d.Mapping.PartitionKey = u.partitionKey
	require.NotEmpty(t, u.ddl)
	database.Exec(t, d.Owner, u.ddl)
	if u.found != "" {
		findings := checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings
		require.True(t, slices.ContainsFunc(findings, func(f schema.Finding) bool { return f.Code == u.found }), findings)
	}
	left := runPrintedFixes(t, d, use)
	if u.remains == "" {
		require.Empty(t, left)
		return
	}
	require.Len(t, left, 1)
	require.Contains(t, left[0].Message+": "+left[0].Advice, u.remains)
}

// runPrintedFixes runs what the check prints, as the table's owner, until it prints no statement.
func runPrintedFixes(t *testing.T, d database.Database, use schema.Use) []schema.Finding {
	t.Helper()
	check := schema.New(d.Open(t), d.Table, d.Mapping, use)
	for round := 0; ; round++ {
		findings, printed := checkAll(t, check).Findings, false
		require.Less(t, round, 10, "the statements do not help: %v", findings)
		for _, f := range findings {
			for _, statement := range f.Statements {
				_, err := d.Owner.Exec(t.Context(), strings.ReplaceAll(statement, "WAS_RIGHT", "true"))
				require.NoError(t, err, "%s: %s", f.Code, statement)
				printed = true
			}
		}
		if !printed {
			return findings
		}
	}
}

func TestPrintedOrderedTablesHaveNoFindings(t *testing.T) {
	t.Parallel()
	for preset, name := range map[string]string{"Relayfleet": strings.Repeat("ä", 31), "Debezium": `Out "box"`} {
		d := database.NewEmpty(t, outbox.Table{Schema: "Shop", Name: name})
		d.Mapping, _ = settings.LookupPreset(preset)
		use := schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}}
		ddl, err := tablesql.Print(preset, d.Table, d.Role, use)
		require.NoError(t, err)
		database.Exec(t, d.Owner, ddl)
		require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
	}
}
