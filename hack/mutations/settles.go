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
		overlay.Change{File: shards + "/sql/settle_mark.sql", Old: `{{if .KeepsRows}}NO KEY {{end}}`, New: `NO KEY `},
		test{shards, "TestRowUnderASharedLockIsDeletedLater"},
	},
	{
		"an unsettled event that hides its replay",
		overlay.Change{File: "relay/pipeline/mode_rows.go", Old: ` && e.Reclaimed`},
		test{"relay/pipeline", "TestUnsettledEventsAreSentAgainOnlyWhereOrderOrAReplayNeedsIt"},
	},
}
