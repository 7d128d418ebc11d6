package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const unreadable = "relay/outbox/sqlstore/unreadable.go"

// badRowMutations are the defects of reading rows, and of telling crashes from faults that a relay
// survives.
var badRowMutations = []mutation{
	{
		"a huge payload that is read",
		overlay.Change{File: unreadable, Old: `bytes > maxEventBytes {`, New: `bytes < 0 {`},
		test{shards, "TestConformance/bad rows/huge bytea"},
	},
	{
		"an unreadable row that does not block its key",
		overlay.Change{File: unreadable, Old: `"key": &o.event.Key`, New: `"key": new([]byte)`},
		test{store, "TestUnreadableRowsDoNotCutTheBatch"},
	},
	{
		"an unreadable id that stops its shard",
		overlay.Change{File: sqlstore + "/unreadable.go", Old: `!IsEncodingError(claimErr)`, New: `true`},
		test{shards, "TestConformance/unreadable ids/invalid event id"},
	},
	{
		"a row that refuses its update and stops all claims",
		overlay.Change{File: store + "/refusing.go", Old: `!mayBeRefusal(err) ||`, New: `true ||`},
		test{store, "TestConformance/refusing rows/constraint"},
	},
	{
		"healthy rows that are FAILED for a trigger that refuses all",
		overlay.Change{File: store + "/refusing.go", Old: `isCertain := othersWork ||`, New: `isCertain := true ||`},
		test{store, "TestRefusingRowIsFailedOnlyIfOthersCanBeClaimed"},
	},
	{
		"a list of FAILED rows that ends at an unreadable one",
		overlay.Change{File: sqlstore + "/replay.go", Old: `if mayBeValue(err) {`, New: `if false {`},
		test{shards, "TestConformance/bad rows/damaged jsonb"},
	},
	{
		"a claim in rows that reads JSON to measure it",
		overlay.Change{
			File: "relay/outbox/sqlstore/sql/shared_content.sql",
			Old:  `COALESCE(pg_column_size({{.JSONPayload}})`,
			New:  `COALESCE(octet_length({{.Payload}})`,
		},
		test{store, "TestConformance/bad rows/damaged jsonb"},
	},
	{
		"a shard that lists an unreadable row with its content again",
		overlay.Change{File: shards + "/claim.go", Old: `scan.crashes.Distrust(claim.request.Rows)`},
		test{shards, "TestConformance/bad rows/invalid text"},
	},
	{
		"a large row that is blamed for an overloaded database",
		overlay.Change{
			File: unreadable,
			Old:  `outline, isQuick := finishOutline(IsTimeout(err))`,
			New:  `outline, isQuick := finishOutline(false); outline.exists, isQuick = true, true`,
		},
		test{shards, "TestConformance/overload"},
	},
	{
		"a slow row that stops its shard",
		overlay.Change{File: unreadable, Old: ` || outline.compressed`},
		test{shards, "TestConformance/slow row"},
	},
	{
		"a shard owner that keeps the crash entry of a freeze",
		overlay.Change{File: shards + "/crashes.go", Old: `s.survived(claim)`},
		test{shards, "TestConformance/survivors/relays that survive a freeze fail no event"},
	},
	{
		"a shard verdict that ignores a crash that was taken back",
		overlay.Change{File: shards + "/sql/fail_poison.sql", Old: `>= @crashes::int8`, New: `>= @crashes::int8 - 1`},
		test{shards, "TestCrashThatIsTakenBackAfterTheTakeoverFailsNoEvent"},
	},
	{
		"a survivor that repairs the verdict of another relay's crash",
		overlay.Change{
			File: shards + "/sql/unfail_poison.sql",
			Old:  `THEN o.{{.NextAttemptAt}} IN`,
			New:  `THEN true OR o.{{.NextAttemptAt}} IN`,
		},
		test{shards, "TestSurvivorLeavesTheVerdictOfALaterCrash"},
	},
	{
		"an isolated claim that counts as a crash although its relay lives",
		overlay.Change{File: store + "/recovery.go", Old: `withVersion(c.token, ordinaryVersion)`, New: `c.token`},
		test{store, "TestConformance/survivors/relays that survive a freeze fail no event"},
	},
}
