package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// repairMutations are the defects around selections by topic, and rows that a user marks as FAILED.
var repairMutations = []mutation{
	{
		"repair: a published row that stays FAILED",
		overlay.Change{File: shards + "/sql/shared_rows.sql", Old: ` OR {{template "wasMarked" .}})`, New: `)`},
		test{shards, "TestMarkedRowOfAnEntryIsRemovedOrInDoubt/the relay settles"},
	},
	{
		"repair: a marked row that a takeover does not count",
		overlay.Change{File: shards + "/journal_takeover.go", Old: `if r.wasMarked {`, New: `if false {`},
		test{shards, "TestMarkedRowOfAnEntryIsRemovedOrInDoubt/the relay dies before the removal"},
	},
	{
		"repair: a marked row that a settle leaves uncounted",
		overlay.Change{File: shards + "/journal.go", Old: ` || r.wasMarked`, New: ``},
		test{shards, "TestMarkedRowOfAnEntryIsRemovedOrInDoubt/the event id is an integer"},
	},
	{
		"repair: a mark that takes a claimed row",
		overlay.Change{
			File: store + "/sql/shared_claimable.sql",
			Old:  `o.{{.LeaseTime}} > statement_timestamp()) IS NOT TRUE`,
			New:  `false) IS NOT TRUE`,
		},
		test{store, "TestConformance/plain table/an event that is marked on its way is published once"},
	},
	{
		"repair: a mark that ignores a corrected topic",
		overlay.Change{File: sqlstore + "/sql/mark_failed.sql", Old: `AND {{template "hasSelectedTopic" .}}`, New: ``},
		test{shards, "TestConformance/plain table/a repair spares a row whose topic was corrected"},
	},
	{
		"repair: a discard that ignores a corrected topic",
		overlay.Change{File: sqlstore + "/sql/discard.sql", Old: `AND {{template "hasSelectedTopic" .}}`, New: ``},
		test{shards, "TestConformance/plain table/a repair spares a row whose topic was corrected"},
	},
	{
		"repair: a mark of all topics",
		overlay.Change{File: "relay/settings/replay.go", Old: `!r.MarkFailed || len(s.Topics) > 0`, New: `true`},
		test{"relay/settings", "TestInvalidSelectionsByTopicAndTime"},
	},
	{
		"repair: a new field that changes old digests",
		overlay.Change{File: "relay/settings/replay.go", Old: `since,omitzero`, New: `since`},
		test{"relay/settings", "TestEachKindOfReplayKeepsItsDigest"},
	},
	{
		"repair: a replay that ignores a relay that is still stopping",
		overlay.Change{File: "controllers/outboxreplay/rollout.go", Old: `return pod.DeletionTimestamp != nil }`, New: `return false }`},
		test{"controllers/outboxreplay", "TestReplayWaitsForAStoppingRelayUntilItsGracePeriodEnds"},
	},
}
