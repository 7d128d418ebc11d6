package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// peekMutations are the defects of finding commits by the sequence.
var peekMutations = []mutation{
	{
		"a peek that replaces a claim while a writer is open",
		overlay.Change{File: shards + "/plan.go", Old: `!view.IsDrained(int64(id))`, New: `view == nil && id < 0`},
		test{shards, "TestPeekReplacesNoClaimWhileAWriterIsOpen"},
	},
	{
		"a peek that replaces the claim of a retry",
		overlay.Change{File: shards + "/plan.go", Old: `isDrained && !p.needsOwnClaim()`, New: `isDrained`},
		test{shards, "TestPeekReplacesNoClaimOfARetry"},
	},
	{
		"a gap in the listed numbers that counts as drained",
		overlay.Change{File: shards + "/cursor/cursor.go", Old: `count != Distance(known, highest)`, New: `count == 0`},
		test{shards, "TestRelayIsDrainedOnceItHasListedEveryNumber"},
	},
	{
		"a claim by shard that does not compare the table's version",
		overlay.Change{File: shards + "/batch.go", Old: `tx.stmts.Version()`, New: `""`},
		test{shards, "TestClaimNoticesAChangedTable"},
	},
	{
		"a peek that replaces every poll",
		overlay.Change{File: pipeline + "/polling.go", Old: `s.canPeek && s.isDrained`, New: `s.canPeek`},
		test{pipeline, "TestCommitOfAnOpenWriterIsFoundByAClaim"},
	},
}

// spareMutations are the defects of spares and handovers.
var spareMutations = []mutation{
	{
		"a spare that becomes solo when the owner falls behind",
		overlay.Change{File: shards + "/owner/role.go", Old: `isMember && !isEnough`, New: `false`},
		test{shards, "TestShardsSpreadUnderABacklogAndGatherWhenAllRelaysAreCalm"},
	},
	{
		"a relay that becomes a spare again whatever the table's rate",
		overlay.Change{File: shards + "/load.go", Old: `rate < l.capacity/2`, New: `rate >= 0`},
		test{shards, "TestNoSteadyLoadMovesTheShardsBackAndForth"},
	},
	{
		"a spare that waits for a relay that does not claim",
		overlay.Change{File: shards + "/owner/role.go", Old: `l.solo.isHeld && isMember && isEnough`, New: `l.solo.isHeld && isEnough`},
		test{shards, "TestSpareTakesOverFromARelayThatStopsClaiming"},
	},
	{
		"a backlog that does not count while its shards are reserved",
		overlay.Change{File: shards + "/plan.go", Old: `hasRows && shard.Usable`, New: `hasRows && shard.Reservations == 0`},
		test{shards, "TestBacklogInReservedShardsAsksForHelpUnlessItHasOnlyOne/3_shards"},
	},
	{
		"a scale-up that is judged by the throughput although its relays are spares",
		overlay.Change{File: "controllers/scaling/effect.go", Old: `*sample.Ready-sample.Spares > h.From`, New: `*sample.Ready > h.From`},
		test{"controllers/scaling", "TestScaleUpWhoseRelaysStaySparesIsReverted"},
	},
	{
		"a relay that keeps its shards without acknowledgements",
		overlay.Change{File: pipeline + "/batch.go", Old: `w.resignIfUnanswered(workCtx, leased, failed.Err)`, New: `false`},
		test{pipeline, "TestRelayResignsOnlyWithoutAnyAcknowledgement/requests_vanish"},
	},
	{
		"a relay that resigns although other events are acknowledged",
		overlay.Change{File: pipeline + "/batch.go", Old: `w.acknowledgements.received()`},
		test{pipeline, "TestRelayResignsOnlyWithoutAnyAcknowledgement/other_events_are_acknowledged"},
	},
	{
		"a relay that resigns and goes on sending",
		overlay.Change{File: pipeline + "/resign.go", Old: `sent.abandon()`},
		test{pipeline, "TestRelayResignsOnlyWithoutAnyAcknowledgement/requests_vanish"},
	},
	{
		"a relay that waits for all timeouts of connections that hang",
		overlay.Change{File: pipeline + "/lease.go", Old: `p.checkOverdue(ctx, leased)`},
		test{pipeline, "TestRelayResignsOnlyWithoutAnyAcknowledgement/connections_hang"},
	},
	{
		"a health check that comes too early to count under a long lease",
		overlay.Change{File: pipeline + "/resign.go", Old: `toleratedSilence(leased.batch.Lease) - overdueCheckTimeout`, New: `time.Duration(0)`},
		test{pipeline, "TestRelayWhosePathHangsResignsUnderAnyLease"},
	},
	{
		"a health check that takes a slow broker for a path that hangs",
		overlay.Change{File: pipeline + "/resign.go", Old: `p.config.BrokerAnsweredAt()`, New: `time.Time{}`},
		test{pipeline, "TestCheckWaitsForTheDeadlineWhileTheBrokerAnswers"},
	},
	{
		"a failed health check that counts although the broker has answered",
		overlay.Change{File: pipeline + "/resign.go", Old: `untilCheck() <= 0`, New: `true`},
		test{pipeline, "TestFailedCheckDoesNotCountIfTheBrokerHasAnsweredMeanwhile"},
	},
	{
		"an idle relay that peeks until it loses its shards",
		overlay.Change{File: pipeline + "/polling.go", Old: `max(untilIdleClaim, untilPeek)`, New: `event.IdleClaimEvery`},
		test{pipeline, "TestNextStepClaimsBeforeARelayLosesItsShards"},
	},
	{
		"a batch that is sent after its relay has resigned",
		overlay.Change{File: pipeline + "/batch.go", Old: ` || w.resignations.wasClaimedBefore(leased)`},
		test{pipeline, "TestBatchThatWasClaimedDuringAResignationIsNotSent"},
	},
	{
		"a relay that resigns and takes its share back",
		overlay.Change{File: shards + "/owner/role.go", Old: ` && !s.resignation.staysBack`},
		test{shards, "TestRelayThatResignsStaysBackUntilItsSuccessorIsGone"},
	},
	{
		"relays that pass the shards back and forth",
		overlay.Change{File: shards + "/owner/resign.go", Old: `time.Since(r.at) < r.pause`, New: `false`},
		test{shards + "/owner", "TestResignationsThatDoNotHelpBecomeRare"},
	},
	{
		"a relay that blames the trigger right after a takeover",
		overlay.Change{File: pipeline + "/waiter.go", Old: ` && m.last.Sub(m.first) >= minMissingFor`},
		test{pipeline, "TestRelayThatTakesShardsPollsAndBlamesNoTrigger"},
	},
}
