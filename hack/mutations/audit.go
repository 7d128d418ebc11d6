package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const audit = "relay/audit"

// auditMutations are the defects that would stop publishing, or let such a stop go unreported.
var auditMutations = []mutation{
	{
		"an audit that takes any progress for a draining backlog",
		overlay.Change{File: audit + "/audit.go", Old: `served.Number <= w.Number`, New: `true`},
		test{audit, "TestStoppedPublishingIsReportedWithItsCause"},
	},
	{
		"an audit that does not let shards wait their turn",
		overlay.Change{File: audit + "/audit.go", Old: `served.isSlow || `},
		test{audit, "TestProgressCountsAsPublishing"},
	},
	{
		"a probe that overlooks the published rows that a trigger keeps",
		overlay.Change{File: shards + "/audit.go", Old: `slices.Concat(kept, heads)`, New: `slices.Concat(heads)`},
		test{shards, "TestOwnerAndOtherRelaysSeeAPublishedRowThatATriggerKeeps"},
	},
	{
		"a probe that takes a locked retry for a stuck one",
		overlay.Change{File: shards + "/sql/audit_heads.sql", Old: `o.due, {{template "isLocked" .}}`, New: `o.due, false`},
		test{shards, "TestOwnerAndOtherRelaysPassALockedRetryAndItsKey"},
	},
	{
		"a probe that never returns to the beginning",
		overlay.Change{File: shards + "/audit.go", Old: `p.store.lowRowSearches.Load() == p.searches`, New: `false`},
		test{shards, "TestConformance/plain table/a probe sees a row below the positions of claims"},
	},
	{
		"a probe that looks up the key of each row behind a settle in flight",
		overlay.Change{File: shards + "/sql/audit_heads.sql", Old: `SELECT s.shard, head.number,`, New: `SELECT s.shard, CASE WHEN f.is_locked THEN COALESCE((
			SELECT this.number FROM {{.Table}} AS o, LATERAL (SELECT o.{{.Order}}::int8 AS number, {{.KeyHash}} AS key_hash) AS this
			WHERE {{template "isQueued" .}} AND {{.Shard}} = s.shard AND o.{{.Order}} >= f.number AND NOT {{template "isLocked" .}}
			  AND NOT EXISTS (
			      SELECT FROM {{.Table}} AS o WHERE {{template "isQueued" .}} AND {{.KeyHash}} = this.key_hash
			        AND {{.Shard}} = s.shard AND o.{{.Order}} >= f.number AND o.{{.Order}} < this.number OFFSET 0)
			ORDER BY o.{{.Order}} LIMIT 1), head.number) ELSE head.number END AS number,`},
		test{"test/cost", "TestDrainKeepsItsBudgets/shards at least once"},
	},
	{
		"a search for low rows without a budget",
		overlay.Change{File: shards + "/search.go", Old: `r.Work > searchRange/rangeGrowth/2`, New: `false`},
		test{shards, "TestSearchesKeepTheirBudgetAndFindEveryLowRowUnderLoad"},
	},
	{
		"a search that fetches a page for each dead row",
		overlay.Change{File: shards + "/search.go", Old: `tx.queue("search_begin", nil)`},
		test{shards, "TestSearchesKeepTheirBudgetAndFindEveryLowRowUnderLoad"},
	},
	{
		"a probe that steps over the dead rows of other relays",
		overlay.Change{File: shards + "/audit.go", Old: `err := p.store.survey(ctx, session)`, New: `var err error`},
		test{shards, "TestProbeSeesTheHeadsOfAllShardsBehindDeadRows"},
	},
	{
		"a probe that overlooks restrictive policies",
		overlay.Change{File: sqlstore + "/sql/audit_access.sql", Old: `NOT permissive AND NOT shows_all`, New: `false`},
		test{shards, "TestConformance/plain table/a probe knows when rows are hidden"},
	},
	{
		"a creation time of 1970 that counts",
		overlay.Change{File: sqlstore + "/sql_values.go", Old: `'1970-01-02 00:00+00'`, New: `'1969-01-02 00:00+00'`},
		test{shards, "TestConformance/plain table/times that were left unset distort no age"},
	},
	{
		"a pooler's session that keeps its locks",
		overlay.Change{File: "relay/postgres/sql/session_clear.sql", Old: `SELECT pg_advisory_unlock_all(); `},
		test{shards, "TestNothingStaysInSessionsThatAPoolerDoesNotReset"},
	},
}
