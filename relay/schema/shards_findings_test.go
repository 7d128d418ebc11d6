package schema_test

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	skipFunction = "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
	rowSecurity  = "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;"
	whereQueued  = " WHERE sent_at IS NULL AND failed_at IS NULL AND next_attempt_at IS NULL;"
)

// shardFindingCases are blocking unless they say otherwise.
var shardFindingCases = []findingCase{
	{
		name: "no crash table", code: problem.TableMissing, details: []string{"crashes"}, setup: "DROP TABLE relayfleet_crashes",
	}, {
		name: "no grant on the crash table", code: problem.PermissionDenied, details: []string{"crashes"}, setup: "REVOKE UPDATE ON relayfleet_crashes FROM %role",
	}, {
		name: "no DELETE", code: problem.PermissionDenied, details: []string{"delete"}, setup: "REVOKE DELETE ON outbox FROM %role",
	}, {
		name: "SELECT only on columns", code: problem.PermissionDenied, message: "ctid",
		setup: `REVOKE SELECT ON outbox FROM %role; GRANT SELECT (id, event_id, topic, key, payload, headers, created_at,
			attempts, next_attempt_at, failed_at, last_error, sent_at) ON outbox TO %role`,
	}, {
		name: "state columns with values", code: problem.ColumnsUnwritable, details: []string{"attempts", "next_attempt_at", "sent_at", "last_error"},
		setup: `CREATE DOMAIN reason AS text DEFAULT ''; ALTER TABLE outbox ALTER last_error TYPE reason, ALTER attempts SET NOT NULL,
			ALTER next_attempt_at SET NOT NULL, ALTER next_attempt_at SET DEFAULT now(), ALTER sent_at SET DEFAULT now()`,
	}, {
		name: "the flag of a poller", code: problem.StatusUnmapped, details: []string{"status", "candidate_processed"}, message: `"processed"`,
		setup: threeEvents + "ALTER TABLE outbox ADD processed boolean; UPDATE outbox SET processed = id = 3",
		fix:   "UPDATE outbox SET sent_at = now() WHERE processed",
	}, {
		name: "a CHECK refuses infinity", code: problem.StatusNotAllowed, details: []string{"constraint"}, message: "waits for an earlier event",
		setup: "ALTER TABLE outbox ADD CHECK (next_attempt_at < created_at + interval '1 day')",
	}, {
		name: "a CHECK refuses a replay", code: problem.StatusNotAllowed, details: []string{"constraint"}, message: "replayed",
		setup: "ALTER TABLE outbox ADD CHECK (attempts > 0) NOT VALID",
	}, {
		name: "a rule on UPDATE", code: problem.StatusNotAllowed, details: []string{"constraint"}, message: `"frozen"`,
		setup: "CREATE RULE frozen AS ON UPDATE TO outbox DO INSTEAD NOTHING",
	}, {
		name: "no replica identity", code: problem.ReplicaIdentityMissing, message: `publication "cdc"`,
		setup: "CREATE PUBLICATION cdc FOR ALL TABLES; ALTER TABLE outbox REPLICA IDENTITY NOTHING",
	}, {
		name: "a partition without replica identity", code: problem.ReplicaIdentityMissing, message: "public.part",
		setup: partitioned + "ALTER TABLE part SET LOGGED; CREATE PUBLICATION cdc FOR TABLE outbox WITH (publish_via_partition_root)",
	}, {
		name: "a policy hides rows", code: problem.RowSecurity,
		setup: rowSecurity + "CREATE POLICY a ON outbox USING (true); CREATE POLICY b ON outbox AS RESTRICTIVE FOR SELECT TO %role USING (key = 'k')",
	}, {
		name: "a cached sequence", code: problem.ColumnsMistyped, details: []string{"sequence"}, setup: "ALTER TABLE outbox ALTER id SET CACHE 50 SET CYCLE",
	}, {
		name: "a sequence is behind", code: problem.SequenceBehind, details: []string{"sequence"}, setup: threeEvents + "ALTER TABLE outbox ALTER id RESTART",
	}, {
		name: "a sequence is behind, without the index", code: problem.SequenceBehind, details: []string{"sequence"},
		setup: threeEvents + "ALTER TABLE outbox ALTER id RESTART; DROP INDEX outbox_shards",
	}, {
		name: "no index for blocked keys", code: problem.IndexMissing, severity: schema.Warning, message: "a retry blocks", setup: "DROP INDEX outbox_delayed",
	}, {
		name: "an index for 16 shards", code: problem.IndexDifferent, severity: schema.Warning,
		setup: "DROP INDEX outbox_shards; CREATE INDEX outbox_shards ON outbox ((COALESCE(hashtextextended(key, 0), id) & 15), id)" + whereQueued,
	},
}

func TestEachShardFindingIsReportedAndFixed(t *testing.T) {
	t.Parallel()
	for _, tc := range effort.EveryNth(3, shardFindingCases) {
		tc.use, tc.severity = byShard, cmp.Or(tc.severity, schema.Blocking)
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			tc.test(t, newQueue(t))
		})
	}
}

func TestNullableRowKeyIsRefusedByShard(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	d.Mapping.ID, d.Mapping.Sequence, d.Mapping.PartitionKey = "uid", "id", "tenant"
	findingCase{
		use: byShard, code: problem.IDNotUnique, severity: schema.Blocking, details: []string{"id", "partition_key"}, message: "NULL",
		setup: "ALTER TABLE outbox ADD uid uuid, ADD tenant text, ADD UNIQUE (uid, tenant)",
	}.test(t, d)
}

func TestHarmlessChangesOfQueueTableAreNoFindings(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard).Check(t.Context()))
	database.Exec(t, d.Owner, threeEvents+skipFunction+rowSecurity+`CREATE POLICY everything ON outbox USING (true);
		ALTER TABLE outbox ADD status text DEFAULT 'PAID', ALTER last_error TYPE varchar(100), REPLICA IDENTITY NOTHING,
			ADD CHECK (attempts >= 0), ADD CHECK (sent_at > created_at), ADD CHECK (sent_at IS NULL OR payload IS NOT NULL);
		ALTER TABLE outbox ALTER last_error SET DEFAULT NULL;
		CREATE PUBLICATION inserts FOR TABLE outbox WITH (publish = 'insert');
		CREATE TRIGGER archive AFTER UPDATE OR DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION skip();
		DROP INDEX outbox_shards; CREATE INDEX own ON outbox ((COALESCE(hashtextextended(key, 0), id) & 31), id, created_at)`+whereQueued)
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings)
}

func TestUnusableNumberWithoutOrderingIsNotBlamedOnOrdering(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	d.Mapping.ID = "event_id"
	require.ErrorContains(t, schema.New(d.Open(t), d.Table, d.Mapping, schema.Use{}).Check(t.Context()), "claims by shard need an integer")
}
