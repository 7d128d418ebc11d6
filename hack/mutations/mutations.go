package main

import (
	"slices"

	"github.com/relayfleet/relayfleet/hack/mutations/overlay"
)

// mutation is a defect with a name, and the cheapest test that has to notice it.
type mutation struct {
	name   string
	change overlay.Change
	test   test
}

const (
	relay    = "relay"
	pipeline = "relay/pipeline"
	sqlstore = "relay/outbox/sqlstore"
	store    = "relay/outbox/rows"

	andIsDue = "\n      AND {{template \"dueAt\" .}} <= statement_timestamp()"

	guard   = store + "/sql/shared_guard.sql"
	claim   = store + "/sql/claim.sql"
	ordered = store + "/sql/claim_ordered.sql"
	poison  = store + "/sql/claim_poison.sql"
)

// every is a case of TestStore, which runs on every kind of table with claims in rows.
func every(name string) test { return test{store, "TestStore/Relayfleet/" + name} }

var mutations = slices.Concat(
	tableOrderMutations, markMutations, migrationMutations,
	rowMutations, shardMutations, wakeUpMutations, settleMutations, badRowMutations, brokerMutations, checkMutations,
	auditMutations, journalMutations, roundTripMutations, destinationMutations, oneClusterMutations, repairMutations,
	peekMutations, spareMutations, statusMutations,
)

// rowMutations are sorted by what they break.
var rowMutations = []mutation{
	// The guard of every settle, release and renewal.
	{
		"a guard without the generation",
		overlay.Change{File: guard, Old: "(id, generation)\n      )) IS TRUE", New: "(id, generation)\n      )) IS NOT NULL"},
		every("the guard rejects a stale claim"),
	},
	{
		"a guard without the status",
		overlay.Change{File: guard, Old: `AND (o.{{.Status}}::text || '') = {{.Claimed}}`},
		every("the guard rejects a stale claim"),
	},
	{
		"a guard without the token",
		overlay.Change{File: guard, Old: `o.{{.ClaimToken}} = (SELECT @fence::text::{{.TokenType}})`, New: `true`},
		every("the guard rejects a stale claim"),
	},
	{
		"a guard without the lease",
		overlay.Change{File: guard, Old: `AND o.{{.LeaseUntil}} > clock_timestamp()`},
		every("the guard rejects a stale claim"),
	},
	{
		"a guard that lets the lease's last instant count",
		overlay.Change{File: guard, Old: `o.{{.LeaseUntil}} >`, New: `o.{{.LeaseUntil}} >=`},
		test{store, "TestLeaseExpiryBoundary"},
	},
	{
		"a guard that looks at the clock before it waits for the row",
		overlay.Change{File: guard, Old: `clock_timestamp()`, New: `statement_timestamp()`},
		test{store, "TestLeaseExpiresWhileSettleWaitsForLock"},
	},
	{
		"a guard that does not tell one server from the next",
		overlay.Change{File: guard, Old: `pg_postmaster_start_time() =`, New: `pg_postmaster_start_time() >=`},
		test{"test/lab", "TestLostCommitIsFencedByServerStartTime"},
	},

	// The claim.
	{
		"a claim that takes living leases",
		overlay.Change{File: store + "/sql/shared_claimable.sql", Old: `THEN o.{{.LeaseTime}} ELSE`, New: `THEN o.{{.DueTime}} ELSE`},
		every("an unexpired lease is not claimed"),
	},
	{
		"a claim that leaves ended leases alone",
		overlay.Change{File: store + "/sql/shared_claimable.sql", Old: `{{.ReadyOrInProgress}}){{template`, New: `'{READY}'){{template`},
		every("an expired lease is reclaimed as the same event"),
	},
	{
		"a claim without a new generation",
		overlay.Change{
			File: store + "/sql/shared_claim.sql",
			Old:  `COALESCE(o.{{.Generation}}, 0) + 1`,
			New:  `COALESCE(o.{{.Generation}}, 0)`,
		},
		every("a claim takes the oldest rows and charges an attempt"),
	},
	{
		"a claim that charges no attempt",
		overlay.Change{File: store + "/sql/shared_claim.sql", Old: `THEN 0 ELSE 1 END`, New: `THEN 0 ELSE 0 END`},
		every("a claim takes the oldest rows and charges an attempt"),
	},
	{
		"a claim that charges for an outage of the database",
		overlay.Change{File: store + "/sql/shared_claim.sql", Old: `THEN 0 ELSE 1 END`, New: `THEN 1 ELSE 1 END`},
		test{store, "TestALeaseThatEndsInAnOutageCostsNoAttempt"},
	},
	{
		"a claim that waits for rows that others hold",
		overlay.Change{File: claim, Old: `FOR UPDATE SKIP LOCKED`, New: `FOR UPDATE`},
		every("a claim skips a locked row"),
	},
	{
		"a claim that takes any rows first",
		overlay.Change{File: claim, Old: `{{template "tieBreaker" .}}`, New: ` DESC`},
		every("a claim takes the oldest rows and charges an attempt"),
	},
	{
		"a claim that the server may forget",
		overlay.Change{File: store + "/sql/claim_begin.sql", Old: `set_config('synchronous_commit', 'on', true)`, New: `''`},
		test{store, "TestClaimIsDurable"},
	},
	{
		"a claim whose lease is counted from its response",
		overlay.Change{
			File: store + "/claim.go",
			Old:  `Isolated: pending.isIsolated(), Started: pending.started,`,
			New:  `Isolated: pending.isIsolated(), Started: time.Now(),`,
		},
		test{store, "TestLeaseExpiresInRelayNoLaterThanInDatabase"},
	},
	{
		"a lost claim that is never recovered",
		overlay.Change{File: store + "/claim.go", Old: `return !pgconn.SafeToRetry(err)`, New: `return false`},
		test{store, "TestClaimWithLostResponseIsRecovered"},
	},
	{
		"a lost claim that takes others' rows along",
		overlay.Change{File: store + "/sql/release_lost_claim.sql", Old: `AND o.{{.ClaimToken}} = @token::text::{{.TokenType}}`},
		test{store, "TestClaimWithLostResponseIsRecovered"},
	},

	// Poison events.
	{
		"an ordinary claim that takes suspected poison events",
		overlay.Change{
			File: store + "/sql/shared_claimable.sql",
			Old:  `{{.InProgress}} OR o.{{.Counter}} < 2`,
			New:  `{{.InProgress}} OR true`,
		},
		every("suspected poison events are claimed in shrinking batches"),
	},
	{
		"suspected poison events that come all at once",
		overlay.Change{File: poison, Old: `>> LEAST(attempts - 1, 30)::int4`},
		every("suspected poison events are claimed in shrinking batches"),
	},
	{
		"suspected poison events that are given up with their neighbours",
		overlay.Change{File: store + "/sql/fail_poison.sql", Old: `AND substr(o.{{.ClaimToken}}::text, 15, 1) = '8'`},
		every("a suspected poison event is abandoned only after a claim of its own"),
	},

	// The settle.
	{
		"a settle that records refusals before what is published",
		overlay.Change{
			File: store + "/settle.go",
			Old:  `{event.Sent, event.Retry, event.Fail}`,
			New:  `{event.Retry, event.Fail, event.Sent}`,
		},
		test{store, "TestSettleRecordsSentEventsFirst"},
	},
	{
		"a retry that does not wait",
		overlay.Change{File: store + "/sql/settle_retry.sql", Old: `'1 microsecond'`, New: `'0 microseconds'`},
		every("a retry is not claimed early"),
	},
	{
		"a release that keeps the attempt",
		overlay.Change{File: store + "/sql/release.sql", Old: `GREATEST(o.{{.Attempts}} - 1, 0)`, New: `o.{{.Attempts}}`},
		every("a release refunds the attempt"),
	},
	{
		"a release in an outage that makes the event young again",
		overlay.Change{File: store + "/settle.go", Old: `dueNow := mode == event.DueNow`, New: `dueNow := true`},
		every("a release resets the due time at shutdown but not in an outage"),
	},
	{
		"an unacknowledged event that gets two attempts back",
		overlay.Change{File: store + "/sql/refund_attempt.sql", Old: `AND o.{{.Attempts}}::text = (@attempts::jsonb ->> o.{{.ID}}::text)`},
		every("an unknown outcome keeps the claim and refunds the attempt once"),
	},
	{
		"a settle that is given up after one try",
		overlay.Change{File: pipeline + "/settle.go", Old: `if job.Sleep(ctx, wait) != nil {`, New: `if job.Sleep(ctx, wait) == nil {`},
		test{pipeline, "TestSettleIsRetried"},
	},
	{
		"a locked row that keeps its whole batch from being recorded",
		overlay.Change{File: pipeline + "/settle.go", Old: `job.Fraction(len(failed))`, New: `len(failed)`},
		test{pipeline, "TestLockedRowDoesNotBlockOthers"},
	},
	{
		"a later event of a key that is recorded before an earlier one",
		overlay.Change{
			File: pipeline + "/settle.go",
			Old:  `bytes.Equal(events[i].OrderKey(), events[failed].OrderKey())`,
			New:  `bytes.Equal(nil, events[failed].Key)`,
		},
		test{pipeline, "TestLockedRowBlocksLaterEventsOfItsKey"},
	},
	{
		"an event with an unknown outcome that counts as published",
		overlay.Change{
			File: pipeline + "/retry.go", Old: `result.unknown = append(result.unknown, i)`,
			New: `result.settlements[i] = event.Settlement{Action: event.Sent}`,
		},
		test{pipeline, "TestEachOutcomeHasItsSettlement"},
	},

	// The ordered claim.
	{
		"an ordered claim that takes what cannot be taken",
		overlay.Change{File: store + "/sql/shared_claimable.sql", Old: `"isQueued" .}}` + andIsDue, New: `"isQueued" .}}`},
		test{store, "TestBlockedKeysDoNotBlockOtherKeys/whole"},
	},
	{
		"an ordered claim that takes what its owner has settled meanwhile",
		overlay.Change{
			File: store + "/sql/shared_claimable.sql",
			Old:  "({{.ReadyOrInProgress}})" + andIsDue,
			New:  "({{.ReadyOrInProgress}})",
		},
		test{store, "TestConcurrentlySettledRowIsNotClaimed/whole"},
	},
	{
		"a changed table that is not noticed",
		overlay.Change{File: sqlstore + "/table_change.go", Old: `transaction.Queue(v.sql, v.value)`, New: `transaction.Queue(v.sql, "")`},
		test{store, "TestTableChangesUnderLoad/text_becomes_bytea"},
	},
	{
		"statements that reach into child tables",
		overlay.Change{File: sqlstore + "/sql_values.go", Old: `return "ONLY " + table.SQL()`, New: `return table.SQL()`},
		test{store, "TestRowsOfChildTablesAreLeftAlone"},
	},
	{
		"a sequence that falls unnoticed",
		overlay.Change{File: store + "/sequence.go", Old: `pending.sequencePosition < w.sequencePosition`, New: `false`},
		test{store, "TestSequenceBehindStopsClaimsUntilItIsRepaired"},
	},
	{
		"a claim above the sequence that is not noticed",
		overlay.Change{File: store + "/sequence.go", Old: `row.ordinal.Int64 > pending.sequencePosition`, New: `row.ordinal.Int64 < 0`},
		test{store, "TestSequenceBehindStopsClaimsUntilItIsRepaired"},
	},
	{
		"an ordered claim that leaves earlier rows of its keys",
		overlay.Change{File: ordered, Old: `<= (t.key, t.upto)`, New: `= (t.key, t.upto)`},
		test{store, "TestClaimTakesPrefixesOfKeys/whole"},
	},
	{
		"an ordered claim that steps over a locked row",
		overlay.Change{
			File: ordered,
			Old:  `WHERE COALESCE(((SELECT firsts FROM skipped)`,
			New:  `WHERE true OR COALESCE(((SELECT firsts FROM skipped)`,
		},
		test{store, "TestLockedRowBlocksLaterRowsOfItsKey/whole"},
	},
	{
		"an ordered claim that a FAILED event does not halt",
		overlay.Change{File: ordered, Old: `= k.key THEN`, New: `IS NULL THEN`},
		test{store, "TestFailedEventHaltsItsKeyOrIsSkipped"},
	},
	{
		"ordered claims that run side by side",
		overlay.Change{File: store + "/claim.go", Old: "if s.config.Order.ByKey {\n\t\t// Before", New: "if false {\n\t\t// Before"},
		test{store, "TestOrderedClaimsWaitForEachOther"},
	},
	{
		"events without a key that wait behind a halted one",
		overlay.Change{File: ordered, Old: `(SELECT congested FROM congestion) AND @due_since`, New: `false AND @due_since`},
		test{store, "TestEventsWithoutKeyAreNeverBlocked"},
	},
	{
		"a release that moves the due time of an ordered event",
		overlay.Change{File: pipeline + "/mode_rows.go", Old: `mode == event.DueNow && m.config.Ordered`, New: `false`},
		test{pipeline, "TestReleaseKeepsDueTimeWithOrdering"},
	},

	// The watermark.
	{
		"a watermark that no claim ever looks below",
		overlay.Change{
			File: store + "/watermark.go",
			Old:  `w.dueTime.IsZero() || started.Sub(w.fullScanAt) >= fullScanPace.After(w.fullScanCost)`,
			New:  `w.dueTime.IsZero()`,
		},
		test{store, "TestWatermark"},
	},
	{
		"a watermark above what is due",
		overlay.Change{File: store + "/watermark.go", Old: `w.dueTime = pending.nextWatermark`, New: `w.dueTime = pending.now`},
		test{store, "TestWatermarkStaysBelowUnclaimedRows"},
	},
	{
		"a watermark that hides what was released in an outage",
		overlay.Change{File: store + "/settle.go", Old: `s.rescanFrom(c.oldest)`},
		test{store, "TestWatermark"},
	},
	{
		"a replay below the watermarks of others",
		overlay.Change{
			File: store + "/sql/replay.sql",
			Old:  `{{.NextAttemptAt}} = statement_timestamp()`,
			New:  `{{.NextAttemptAt}} = o.{{.NextAttemptAt}}`,
		},
		test{store, "TestReplayedEventIsAboveAllWatermarks"},
	},

	// The deadline: the end of the lease, and its renewal.
	{
		"a deadline without a margin for the settle",
		overlay.Change{
			File: pipeline + "/lease.go",
			Old:  `b.Lease - settings.Margin(b.Lease)`,
			New:  `b.Lease - 0*settings.Margin(b.Lease)`,
		},
		test{pipeline, "TestTheDeadlineLeavesTimeForTheSettle"},
	},
	{
		"a deadline that comes back",
		overlay.Change{File: relay + "/event/clock.go", Old: `if !d.passed() {`, New: `if !d.expired {`},
		test{relay + "/event", "TestExtendDelaysDeadlineContext"},
	},
	{
		"a deadline that a suspended machine does not notice",
		overlay.Change{File: relay + "/event/clock.go", Old: ` || !now.Round(0).Before(d.at.Round(0))`},
		test{relay + "/event", "TestEitherClockAloneEndsADeadline"},
	},
	{
		"a renewed lease that is counted from the answer",
		overlay.Change{
			File: pipeline + "/lease.go",
			Old:  `leased.extend(begun.Add(leased.batch.Lease))`,
			New:  `leased.extend(begun.Add(time.Since(begun) + leased.batch.Lease))`,
		},
		test{pipeline, "TestRenewedLeaseCountsFromRequest"},
	},
	{
		"a lost claim that goes on sending",
		overlay.Change{File: pipeline + "/lease.go", Old: `leased.deadline.Expire()`},
		test{pipeline, "TestLostClaimEndsSendWithoutTrippingBreaker"},
	},
	{
		"a claim that is renewed for ever",
		overlay.Change{File: pipeline + "/lease.go", Old: ` && !time.Now().After(last)`, New: ` && !last.IsZero()`},
		test{pipeline, "TestNoClaimOutlivesMaxClaim"},
	},
	{
		"a settle that does not wait for the last renewal",
		overlay.Change{File: pipeline + "/lease.go", Old: `leased.renewing.Wait()`},
		test{pipeline, "TestHangingRenewalDoesNotDelaySettle"},
	},
	{
		"a renewal by who has lost the table",
		overlay.Change{
			File: store + "/settle.go",
			Old:  `args: pgx.NamedArgs{"lease": s.config.Lease}, isRenewal: true,`,
			New:  `args: pgx.NamedArgs{"lease": s.config.Lease},`,
		},
		test{store, "TestLostOwnershipAllowsOnlySettles"},
	},
	{
		"a roll-out that does not wait for the claims of the previous configuration",
		overlay.Change{File: relay + "/outbox/ownership/ownership.go", Old: `if now.Before(until) {`, New: `if now.IsZero() {`},
		test{relay + "/outbox/ownership", "TestNewConfigHashWaitsForPreviousRelaysAndLeases"},
	},
}
