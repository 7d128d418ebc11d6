package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const shards = "relay/outbox/shards"

// shardMutations are the defects of claims by shard.
var shardMutations = []mutation{
	{
		"a skipped partition that may have rows",
		overlay.Change{File: "relay/outbox/sqlstore/sql/partitions_empty.sql", Old: `pg_relation_size(p.oid) > 0`, New: `false`},
		test{shards, "TestOrderHoldsAcrossEmptyPartitions"},
	},
	{
		"a shard guard that ignores the end of the session",
		overlay.Change{File: shards + "/sql/guard.sql", Old: `@session_id::int4)`, New: `@session_id::int4) AND false`},
		test{shards, "TestConformance/plain table/a stale relay writes nothing"},
	},
	{
		"a rate limit that each relay has for itself",
		overlay.Change{
			File: "relay/outbox/ratelimit/sql/rate_limit_take.sql",
			Old:  `pg_try_advisory_lock(`,
			New:  `pg_try_advisory_lock_shared(`,
		},
		test{"relay/outbox/ratelimit", "TestRelaysShareTheTokens"},
	},
	{
		"a shard worker that claims past the rate limit",
		overlay.Change{File: pipeline + "/batch.go", Old: `m.config.RateLimit != nil`, New: `false`},
		test{pipeline, "TestRateLimitPacesABacklog"},
	},
	{
		"a shard lease that counts from the claim",
		overlay.Change{
			File: shards + "/claim.go",
			Old:  `c.session.owner.LeaseLeft(b.Started)`,
			New:  `c.session.owner.LeaseLeft(time.Time{})`,
		},
		test{shards, "TestLeaseCountsFromTheLastHeartbeat"},
	},
	{
		"a shard that moves during a batch",
		overlay.Change{File: shards + "/owner/balance.go", Old: ` && shard.Reservations == 0`},
		test{shards, "TestShardMovesOnlyBetweenBatches"},
	},
	{
		"a shard in two batches at once",
		overlay.Change{File: shards + "/plan.go", Old: `isFree := shard.Reservations == 0`, New: `isFree := shard.Reservations < 2`},
		test{shards, "TestConformance/plain table/a key is in one batch at a time"},
	},
	{
		"a shard watermark that waits for no writer",
		overlay.Change{File: shards + "/sql/writers.sql", Old: `'RowExclusiveLock'`, New: `'ShareLock'`},
		test{shards, "TestWatermarkWaitsForOpenWriters/late commit"},
	},
	{
		"a shard that is not rescanned after a long writer",
		overlay.Change{
			File: shards + "/cursor/watermark.go",
			Old:  `rewindAll(below)`,
			New:  `rewindAll(max(below, c.state.watermark.value))`,
		},
		test{shards, "TestWatermarkPassesALongWriterAndReturnsForIt"},
	},
	{
		"a cursor that rises to a watermark from after its scan",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `min(to, planned.watermark.value)`, New: `min(to, v.watermark.value)`},
		test{shards + "/cursor", "TestNoScanSkipsACommittedRow"},
	},
	{
		"a cursor that rises after a rewind",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `s.rewinds != planned.shards[shard].rewinds`, New: `false`},
		test{shards + "/cursor", "TestNoScanSkipsACommittedRow"},
	},
	{
		"a cursor that accepts a scan from before a reset",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `w.resets != planned.watermark.resets`, New: `false`},
		test{shards + "/cursor", "TestScanFromBeforeAResetIsRefused"},
	},
	{
		"a shard sample that reads all dead rows each time",
		overlay.Change{File: shards + "/survey.go", Old: `err = s.followQueuedRows(ctx, session)`, New: `err = nil`},
		test{shards, "TestRelayWithoutShardsPassesDeadRowsOnce"},
	},
	{
		"a shard search that passes an open writer",
		overlay.Change{
			File: shards + "/cursor/cursor.go",
			Old:  `min(to, planned.watermark.value)`,
			New:  `min(to, planned.watermark.highest)`,
		},
		test{shards + "/cursor", "TestNoScanSkipsACommittedRow"},
	},
	{
		"a shard search that raises a position which it has not covered",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `s.First <= position`, New: `true`},
		test{shards + "/cursor", "TestNoScanSkipsACommittedRow"},
	},
	{
		"a shard sample that passes a long writer",
		overlay.Change{
			File: shards + "/survey.go",
			Old:  `RewindForEndedWriters(before, state.OpenWriters,`,
			New:  `RewindForEndedWriters(before, before.LongWriters(),`,
		},
		test{shards, "TestSampleCountsALongWriterThatNoClaimHasSeenEnd"},
	},
	{
		"a shard watermark that waits for a transaction which has written nothing",
		overlay.Change{File: shards + "/cursor/watermark.go", Old: `(tx.XID != 0 || passWithoutXID)`, New: `tx.XID != 0`},
		test{shards, "TestWatermarkPassesALongTransactionThatHasWrittenNothing/writes and commits at once"},
	},
	{
		"a shard watermark that loses a long writer when it begins to write",
		overlay.Change{File: shards + "/cursor/watermark.go", Old: `writing >= 0`, New: `false`},
		test{shards, "TestWatermarkPassesALongTransactionThatHasWrittenNothing/writes and is prepared"},
	},
	{
		"a shard claim that steps over dead retries",
		overlay.Change{File: shards + "/batch.go", Old: `"has_dead_rows": tx.store.deadDelayedRows.exist()`, New: `"has_dead_rows": false`},
		test{shards, "TestNoStatementStepsOverDeadDelayedRows"},
	},
	{
		"a position among delayed rows that a rewind leaves",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `min(s.delayedFrom, to)`, New: `s.delayedFrom`},
		test{shards + "/cursor", "TestNoScanSkipsACommittedRow"},
	},
	{
		"a position among delayed rows from after the listing",
		overlay.Change{File: shards + "/cursor/delayed.go", Old: `s.delayedFrom = then.position`, New: `s.delayedFrom = s.position`},
		test{shards + "/cursor", "TestListingCoversOnlyThePositionFromBeforeIt"},
	},
	{
		"a position among delayed rows that outlasts a takeover",
		overlay.Change{File: shards + "/plan.go", Old: `p.cursor.ShardsTaken(shards)`},
		test{shards, "TestRowHoldsBackItsKeyAtOnceBehindDeadRows/a low row that the previous owner has refused"},
	},
	{
		"a lookup by key that passes a republished row",
		overlay.Change{File: shards + "/sql/shared_positions.sql", Old: `{{if .KeepsRows -}}`, New: `{{if false -}}`},
		test{shards, "TestRevivedRowPrecedesLaterRowsBehindDeadRows/republished before a retry row"},
	},
	{
		"a republish that returns before the statistics show it",
		overlay.Change{File: shards + "/sql/replay.sql", Old: `pg_stat_force_next_flush()`, New: `1`},
		test{shards, "TestRevivedRowPrecedesLaterRowsBehindDeadRows/republished before a retry row"},
	},
	{
		"a lookup by key that passes a skipped row after its replay",
		overlay.Change{File: shards + "/position_args.go", Old: `range view.Skipped(key)`, New: `range view.Skipped(key)[:0]`},
		test{shards, "TestRevivedRowPrecedesLaterRowsBehindDeadRows/replayed before a queued row"},
	},
	{
		"a position that stays at a skipped row",
		overlay.Change{File: shards + "/survey_delayed.go", Old: `if c.store.config.Order.Halt {`, New: `if true {`},
		test{shards, "TestNoStatementStepsOverDeadRowsBetweenSkippedOnes/Skip"},
	},
	{
		"a listing of keys that does not grow with the dead rows",
		overlay.Change{File: shards + "/survey_delayed.go", Old: `max(c.store.minListedKeys, worthListing)`, New: `c.store.minListedKeys`},
		test{shards, "TestSamplesListMoreKeysRatherThanStepOverDeadRows"},
	},
	{
		"a comparison of the sequence that steps over dead retries",
		overlay.Change{File: shards + "/positions.go", Old: `listedArgs(c.cursor.View(), `, New: `listedArgs(beginning, `},
		test{shards, "TestComparisonOfTheSequenceDoesNotStepOverDeadRows"},
	},
	{
		"a retry that passes a requeued row after a takeover",
		overlay.Change{File: shards + "/retries.go", Old: `c.cursor.Rescan(shard.Shard)`},
		test{shards, "TestRowThatTheUserQueuesAgainPrecedesItsBlockedRowsAfterATakeover"},
	},
	{
		"a position among retries that outlasts too many keys",
		overlay.Change{File: shards + "/survey_delayed.go", Old: "\t\tc.cursor.ForgetDelayed()\n"},
		test{shards, "TestClearedFailuresOfMoreKeysThanAreListedAreRetried"},
	},
	{
		"a search that leaves a hidden retry below its position",
		overlay.Change{File: shards + "/search.go", Old: `session.cursor.RescanRetries(shard)`, New: `_ = shard`},
		test{shards, "TestProbeFindsARowThatTheUserHasMadeDue"},
	},
	{
		"a search that leaves a hidden blocked row out of the listing",
		overlay.Change{File: shards + "/search.go", Old: `session.cursor.ForgetDelayed()`, New: `_ = shard`},
		test{shards, "TestSearchFindsARowThatTheUserHasMadeDue/republished blocked row, ordered"},
	},
	{
		"a search for hidden retries that reads all shards at once",
		overlay.Change{File: shards + "/search.go", Old: ` && work < delayedBudget`},
		test{shards, "TestSearchOfDelayedRowsKeepsItsBudgetAndReachesEveryShard"},
	},
	{
		"a search for low rows that ends at a lowered watermark",
		overlay.Change{
			File: shards + "/search.go",
			Old:  `max(highest, view.Position(shard))`,
			New:  `min(max(highest, view.Position(shard)), view.Watermark())`,
		},
		test{shards, "TestRowAboveALoweredWatermarkIsFound"},
	},
	{
		"shards that do not take turns",
		overlay.Change{File: shards + "/plan.go", Old: `lane.claimedAt = now`, New: `_ = now`},
		test{shards, "TestEveryShardIsServedWithinABoundedNumberOfBatches"},
	},
	{
		"a shard claim that repeats a scan that has timed out after some rows",
		overlay.Change{File: shards + "/claim.go", Old: `if timedOut && !claim.isListed`, New: `if timedOut && len(claim.rows) == 0`},
		test{shards, "TestClaimThatTimesOutAfterSomeRowsScansLessNextTime"},
	},
	{
		"a shard search for low rows that always starts at the top",
		overlay.Change{File: shards + "/search.go", Old: `below = min(*w.below, top)`, New: `below = top`},
		test{shards, "TestSearchesKeepTheirBudgetAndFindEveryLowRowUnderLoad"},
	},
	{
		"a shard sequence that is compared only once",
		overlay.Change{File: shards + "/batch.go", Old: ` || c.nextComparison.resetIfExpired(maxComparisonWait)`},
		test{shards, "TestSequenceBehindARowThatNoClaimListsIsFound/FAILED"},
	},
	{
		"a shard position that stays after a declined settle",
		overlay.Change{
			File: shards + "/plan.go",
			Old:  `view.Advance(previous.view, previous.progress(scan))`,
			New:  `p.cursor.Advance(previous.view, previous.progress(scan)); view = p.cursor.View()`,
		},
		test{shards, "TestDeclinedSettleAndClaimSkipsNoEvent/updated rows"},
	},
	{
		"a shard settle by address without the row version",
		overlay.Change{
			File: shards + "/sql/shared_rows.sql",
			Old:  `o.xmin = (@versions::xid[])[width_bucket(o.ctid, @tids::tid[])]`,
			New:  `@versions::xid[] IS NOT NULL`,
		},
		test{shards, "TestSettleSparesAnotherEventWithTheSameAddressAndID"},
	},
	{
		"a shard settle by address after a rewrite",
		overlay.Change{File: "relay/outbox/sqlstore/sql/same_file.sql", Old: `pg_relation_filenode(t), ' '`, New: `''`},
		test{shards, "TestSettleFindsRowsThatHaveMoved/VACUUM FULL outbox"},
	},
	{
		"a shard batch that overwrites the events of an unsettled one",
		overlay.Change{File: shards + "/claim.go", Old: `previous.memory.previousEvents[:0]`, New: `previous.events[:0]`},
		test{shards, "TestSettleAndClaimKeepsEachPayload"},
	},
	{
		"a shard batch whose payloads overlap",
		overlay.Change{
			File: "relay/outbox/sqlstore/content.go",
			Old:  `append(b.space, payload...)`,
			New:  `append(b.space, payload...)[:start]`,
		},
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
		overlay.Change{File: shards + "/removal.go", Old: `setRecorded(remaining, false)`},
		test{shards, "TestLockedRowIsPublishedOnceAndDeletedLater"},
	},
	{
		"a shard claim that passes a FAILED event",
		overlay.Change{File: shards + "/batch.go", Old: ` || claim.table.HasHalted`},
		test{shards, "TestConformance/plain table/a FAILED event halts its key until a replay"},
	},
	{
		"a shard retry that passes a queued event",
		overlay.Change{File: shards + "/sql/claim_retries.sql", Old: `(SELECT number FROM queued)`, New: `(SELECT last FROM s)`},
		test{shards, "TestLockedBlockedRowKeepsItsPlace"},
	},
	{
		"a shard that fails an event that never crashed alone",
		overlay.Change{File: shards + "/crashes.go", Old: `!crashes.CrashedAlone(claim.isolatedRow()) || `},
		test{shards, "TestEventFailsOnlyAfterACrashOfItsOwn"},
	},
	{
		"a shard that forgets the row of its last crash when another goes first",
		overlay.Change{File: shards + "/poison/poison.go", Old: `r.crashedRow == row`, New: `r.entry.IsolatedRow == row`},
		test{shards, "TestPoisonEventBehindALockedRowFails"},
	},
	{
		"a shard that times out and goes first again",
		overlay.Change{
			File: shards + "/claim.go",
			Old:  `c.cursor.TimedOut(scan.shard)`,
			New:  `c.cursor.TimedOut(scan.shard); c.planner.keepTurn(&claim.plan, claim.scans)`,
		},
		test{shards, "TestClaimsAfterTimeoutsSkipNoRow"},
	},
	{
		"a shard that stays suspected while new events arrive",
		overlay.Change{
			File: shards + "/poison/poison.go",
			Old:  `cmp.Or(r.lastSuspect, b.SequencePosition)`,
			New:  `cmp.Or(b.SequencePosition)`,
		},
		test{shards, "TestNewEventsDoNotProlongTheSuspicion"},
	},
	{
		"a shard that is trusted before the events of its last crash have passed",
		overlay.Change{File: shards + "/poison/poison.go", Old: ` && r.failures == 0`},
		test{shards, "TestAnotherCrashMakesNewEventsSuspectsToo"},
	},
	{
		"a shard that stays suspected after the events of its failed batch have passed",
		overlay.Change{File: shards + "/poison/poison.go", Old: `r.failedRows <= 0`, New: `r.failedRows <= -1000`},
		test{shards, "TestSuspicionEndsWithTheEventsOfTheFailedBatch"},
	},
	{
		"an isolated event that answers for the failures of other events",
		overlay.Change{File: shards + "/claim.go", Old: `crashes.FailuresInARow()`, New: `crashes.Setbacks()`},
		test{shards, "TestEventCountsOnlyTheFailuresThatItWasIn"},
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
		"retention that deletes rows with a zero time",
		overlay.Change{File: sqlstore + "/sql_values.go", Old: `m.SentAt, EndOfZeroTimes`, New: `m.SentAt, "'-infinity'"`},
		test{shards, "TestRetentionSparesZeroTimes"},
	},
	{
		"a deferred settle that waits through a stop",
		overlay.Change{File: pipeline + "/deferred_settle.go", Old: `case <-m.stopping:`},
		test{pipeline, "TestStopSettlesADeferredBatchAtOnce"},
	},
	{
		"a deferred settle that keeps the rows of a skipped shard waiting",
		overlay.Change{File: pipeline + "/deferred_settle.go", Old: `m.deferred.claims.Load() != attempted.claimsBefore`, New: `false`},
		test{pipeline, "TestClaimDuringASendIsRepeatedWithTheSettle"},
	},
	{
		"a claimer that waits for the worker of a deferred settle",
		overlay.Change{File: pipeline + "/mode.go", Old: `m.deferred.offered.Load() != nil`, New: `false`},
		test{pipeline, "TestDeferredSettleFreesItsWorkerWhenNoOtherIsFree"},
	},
	{
		"a combined claim that hides a failed write of the journal",
		overlay.Change{File: shards + "/plan.go", Old: `return p.journal.HasFailure()`, New: `return false`},
		test{shards, "TestSettleAndClaimYieldsToAFailedJournalWrite"},
	},
	{
		"a shard worker that settles refused events as sent",
		overlay.Change{File: pipeline + "/batch.go", Old: `o.Kind != event.Published`, New: `o.Kind == event.Unknown`},
		test{pipeline, "TestShardWorkerSettlesAnUnpublishedEventSeparately"},
	},
}
