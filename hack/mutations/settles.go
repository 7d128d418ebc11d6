package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// settleMutations are the defects around published rows that cannot be settled.
var settleMutations = []mutation{
	{
		"a settle that removes the events after an unsettled one",
		overlay.Change{File: shards + "/batch.go", Old: `removable := c.removable(claim, some)`, New: `removable := some`},
		test{shards, "TestRepeatedKeyEndsWithItsNewestEvent/lock"},
	},
	{
		"a settle that removes the events after an unsettled one of its batch",
		overlay.Change{File: shards + "/sql/settle_in_order.sql", Old: `count(*) = 0`, New: `count(*) >= 0`},
		test{shards, "TestRepeatedKeyEndsWithItsNewestEvent/lock"},
	},
	{
		"unsettled rows that are forgotten with the session",
		overlay.Change{File: shards + "/removal.go", Old: ` || r.isStuck`},
		test{shards, "TestRowsThatCannotBeSettledStopClaimsAndArePublishedOnce/the session ends"},
	},
	{
		"a shard with unsettled rows that is given up",
		overlay.Change{File: shards + "/owner/owner.go", Old: `keep && s.shards[shard].Owned`, New: `false`},
		test{shards, "TestShardsWithUnsettledRowsStayWithTheirRelay"},
	},
	{
		"an unsettled row under a shared lock that is marked for good",
		overlay.Change{File: shards + "/sql/settle_lock.sql", Old: `FOR UPDATE OF o`, New: `FOR NO KEY UPDATE OF o`},
		test{shards, "TestRowUnderASharedLockIsDeletedLater"},
	},
	{
		"a settle that marks a row whose lock has just ended",
		overlay.Change{File: shards + "/sql/shared_rows.sql", Old: `::int8[]))) IS TRUE`, New: `::int8[]))) IS NOT NULL`},
		test{shards, "TestRowWhoseLockEndsDuringTheSettleIsDeletedLater"},
	},
	{
		"interference by shard: a change that goes unnoticed",
		overlay.Change{File: shards + "/sql/settle_lock.sql", Old: `o.xmin <> c.version`, New: `false`},
		test{shards, "TestConformance/interference/an update, rows deleted"},
	},
	{
		"interference by shard: a rewrite that counts as a change",
		overlay.Change{File: shards + "/interference.go", Old: `r.epoch == epoch`, New: `r.epoch <= epoch`},
		test{shards, "TestConformance/interference/a rewrite by ALTER TABLE, rows kept"},
	},
	{
		"interference by shard: a lost response that counts as a delete",
		overlay.Change{
			File: shards + "/interference.go",
			Old:  `sqlstore.IsRolledBack(err) ||`,
			New:  `sqlstore.IsRolledBack(err) || true ||`,
		},
		test{shards, "TestConformance/lost settle response"},
	},
	{
		"interference in rows: a change that goes unnoticed",
		overlay.Change{File: store + "/sql/shared_guard.sql", Old: `IS NOT FALSE`, New: `IS NOT DISTINCT FROM (o.xmin = @version::xid)`},
		test{store, "TestConformance/interference/an update, rows kept"},
	},
	{
		"interference in rows: a repeated settle that counts as a delete",
		overlay.Change{File: store + "/settle.go", Old: `defer c.setMayBeGone(rows)`, New: `_ = rows`},
		test{store, "TestConformance/lost settle response"},
	},
	{
		"interference in rows: a takeover that counts as a delete",
		overlay.Change{File: store + "/interference.go", Old: `< s.config.Lease`, New: `> 0`},
		test{store, "TestRowThatIsGoneAfterTheLeaseHasNotVanished"},
	},
	{
		"an unsettled event that hides its replay",
		overlay.Change{File: "relay/pipeline/mode_rows.go", Old: ` && e.Reclaimed`},
		test{"relay/pipeline", "TestUnsettledEventsAreSentAgainOnlyWhereOrderOrAReplayNeedsIt"},
	},
	{
		"a locked row that makes all writes of a settle smaller",
		overlay.Change{File: pipeline + "/settle.go", Old: `if cause.Overload ||`, New: `if true ||`},
		test{pipeline, "TestLockedRowLeavesTheOtherPartsOfASettleWhole"},
	},
}
