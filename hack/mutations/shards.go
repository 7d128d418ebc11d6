package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const shards = "relay/outbox/shards"

// shardMutations are the defects of claims by shard.
var shardMutations = []mutation{
	{
		"a shard guard that ignores the end of the session",
		overlay.Change{File: shards + "/sql/guard.sql", Old: `@session_id::int4)`, New: `@session_id::int4) AND false`},
		test{shards, "TestConformance/plain table/a stale relay writes nothing"},
	},
	{
		"a shard lease that counts from the claim",
		overlay.Change{File: shards + "/claim.go", Old: `c.session.leaseLeft(b.Started, lease)`, New: `lease`},
		test{shards, "TestLeaseCountsFromTheLastHeartbeat"},
	},
	{
		"a shard that moves during a batch",
		overlay.Change{File: shards + "/balance.go", Old: ` && shard.users == 0`},
		test{shards, "TestShardMovesOnlyBetweenBatches"},
	},
	{
		"a shard in two batches at once",
		overlay.Change{File: shards + "/plan.go", Old: `isFree := shard.users == 0`, New: `isFree := shard.users < 2`},
		test{shards, "TestConformance/plain table/a key is in one batch at a time"},
	},
	{
		"a shard watermark that waits for no writer",
		overlay.Change{File: shards + "/sql/writers.sql", Old: `'RowExclusiveLock'`, New: `'ShareLock'`},
		test{shards, "TestWatermarkWaitsForOpenWriters/late commit"},
	},
	{
		"a shard that is not rescanned after a long writer",
		overlay.Change{File: shards + "/watermark.go", Old: `rewind(below)`, New: `rewind(max(below, s.watermark.value))`},
		test{shards, "TestWatermarkPassesALongWriterAndReturnsForIt"},
	},
	{
		"a shard sample that reads all dead rows each time",
		overlay.Change{File: shards + "/backlog.go", Old: `stmts, lookups, found`, New: `stmts, lookups[:0], found`},
		test{shards, "TestSamplesDoNotReadDeadRowsOfAHeldSnapshotAgain"},
	},
	{
		"a shard sample that passes an open writer",
		overlay.Change{File: shards + "/sample_position.go", Old: `limit := w.value`, New: `limit := w.highest`},
		test{shards, "TestSamplePositionPassesNoRowThatWaits"},
	},
	{
		"a shard sample that passes a long writer",
		overlay.Change{File: shards + "/sample_position.go", Old: `min(limit, below)`, New: `max(limit, below)`},
		test{shards, "TestSampleCountsALongWriterThatNoClaimHasSeenEnd"},
	},
	{
		"a shard sample that repeats a scan that has timed out",
		overlay.Change{File: shards + "/backlog.go", Old: `session.catchUpWithClaims()`},
		test{shards, "TestSampleThatTimesOutContinuesWhereClaimsAre"},
	},
	{
		"a shard claim that repeats a scan that has timed out after some rows",
		overlay.Change{File: shards + "/claim.go", Old: `claim.state.Now.IsZero()`, New: `len(claim.rows) == 0`},
		test{shards, "TestClaimThatTimesOutAfterSomeRowsScansLessNextTime"},
	},
	{
		"a shard search for low rows that always starts with the same shard",
		overlay.Change{File: shards + "/search.go", Old: `var ids, lasts []int64`, New: `var ids, lasts []int64; s.nextSearched = 0`},
		test{shards, "TestShardsTakeTurnsInTheSearchForLowRows"},
	},
	{
		"a shard sequence that is compared only once",
		overlay.Change{File: shards + "/sequence.go", Old: ` && !c.session.takeDueComparison()`},
		test{shards, "TestSequenceBehindARowThatNoClaimListsIsFound/FAILED"},
	},
	{
		"a shard position that stays after a declined settle",
		overlay.Change{File: shards + "/finish.go", Old: `previous.undoAdvance()`},
		test{shards, "TestDeclinedSettleAndClaimSkipsNoEvent/updated rows"},
	},
	{
		"a shard settle by address without the row version",
		overlay.Change{File: shards + "/sql/shared_rows.sql", Old: `o.xmin = (@versions::xid[])[width_bucket(o.ctid, @tids::tid[])]`, New: `@versions::xid[] IS NOT NULL`},
		test{shards, "TestSettleSparesAnotherEventWithTheSameAddressAndID"},
	},
	{
		"a shard settle by address after a rewrite",
		overlay.Change{File: "relay/outbox/sqlstore/sql/version.sql", Old: `COALESCE(pg_relation_filenode(t)::int8,`, New: `COALESCE(0,`},
		test{shards, "TestSettleFindsRowsThatHaveMoved/VACUUM FULL outbox"},
	},
	{
		"a shard batch that overwrites the events of an unsettled one",
		overlay.Change{File: shards + "/finish.go", Old: `previous.spareEvents[:0]`, New: `previous.events[:0]`},
		test{shards, "TestSettleAndClaimKeepsEachPayload"},
	},
	{
		"a shard batch whose payloads overlap",
		overlay.Change{File: "relay/outbox/sqlstore/payload_buffer.go", Old: `append(b.space, payload...)`, New: `append(b.space, payload...)[:start]`},
		test{shards, "TestSettleAndClaimKeepsEachPayload"},
	},
	{
		"a shard settle by key without the event id",
		overlay.Change{File: shards + "/sql/shared_rows.sql", Old: `COALESCE(o.{{.EventID}}::text, '') = c.event`, New: `true`},
		test{shards, "TestConformance/plain table/a settle after TRUNCATE spares the new rows"},
	},
	{
		"a shard settle that cascades through a foreign key",
		overlay.Change{File: shards + "/sql/settle_sent.sql", Old: `AND NOT {{template "isReferenced" .}}`},
		test{shards, "TestPublishedRowsAreDeletedOrMarked/foreign key with cascade"},
	},
	{
		"a shard that forgets a published row that is locked",
		overlay.Change{File: shards + "/settle_sent.go", Old: `setRecorded(remaining, false)`},
		test{shards, "TestLockedRowIsPublishedOnceAndDeletedLater"},
	},
	{
		"a shard claim that passes a FAILED event",
		overlay.Change{File: shards + "/blocked.go", Old: ` || claim.state.HasHalted`},
		test{shards, "TestConformance/plain table/a FAILED event halts its key until a replay"},
	},
	{
		"a shard retry that passes a queued event",
		overlay.Change{File: shards + "/sql/claim_retries.sql", Old: `(SELECT number FROM queued)`, New: `(SELECT last FROM s)`},
		test{shards, "TestLockedBlockedRowKeepsItsPlace"},
	},
	{
		"a shard that fails an event that never crashed alone",
		overlay.Change{File: shards + "/poison.go", Old: `crashes.crashedRow != claim.isolatedRow() || `},
		test{shards, "TestEventFailsOnlyAfterACrashOfItsOwn"},
	},
	{
		"a shard that forgets the row of its last crash when another goes first",
		overlay.Change{File: shards + "/poison.go", Old: `crashes.crashedRow != claim`, New: `crashes.isolatedRow != claim`},
		test{shards, "TestPoisonEventBehindALockedRowFails"},
	},
	{
		"a shard that never suspects a large row whose listing times out",
		overlay.Change{File: shards + "/claim.go", Old: `isTooSlow := timedOut &&`, New: `isTooSlow := timedOut && !scanTimedOut &&`},
		test{shards, "TestLargeRowThatIsListedBeforeEachTimeoutIsSuspected"},
	},
	{
		"a shard that times out and goes first again",
		overlay.Change{File: shards + "/claim.go", Old: `max(scan.shard.turn, c.session.watermark.highest) + 1`, New: `scan.shard.turn + 1`},
		test{shards, "TestShardThatTimesOutGoesBehindAllOthers"},
	},
	{
		"a shard that stays suspected while new events arrive",
		overlay.Change{File: shards + "/poison.go", Old: `cmp.Or(r.lastSuspect, c.state.SequencePosition)`, New: `cmp.Or(c.state.SequencePosition)`},
		test{shards, "TestNewEventsDoNotProlongTheSuspicion"},
	},
	{
		"a shard that is trusted before the events of its last crash have passed",
		overlay.Change{File: shards + "/poison.go", Old: `r.count+1, c.request.Rows, nil,`, New: `r.count+1, c.request.Rows, r.lastSuspect,`},
		test{shards, "TestAnotherCrashMakesNewEventsSuspectsToo"},
	},
	{
		"a shard that counts a database outage as a crash",
		overlay.Change{File: shards + "/sql/crashes_read.sql", Old: `BETWEEN @first_session`, New: `BETWEEN @this_session`},
		test{shards, "TestLostSessionsAndCleanStopsAreNotCrashes"},
	},
	{
		"a shard that counts a step of the database's clock as a crash",
		overlay.Change{File: shards + "/sql/crashes_read.sql", Old: `AND c.recorded_at <= statement_timestamp()`},
		test{shards, "TestBatchFromBeforeTheClockSteppedBackIsNoCrash"},
	},
	{
		"a shard worker that settles refused events as sent",
		overlay.Change{File: pipeline + "/shard_worker.go", Old: `o.Kind != event.Published`, New: `o.Kind == event.Unknown`},
		test{pipeline, "TestShardWorkerSettlesAnUnpublishedEventSeparately"},
	},
}
