package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const journal = "relay/journal"

// journalMutations are the defects of delivery exactly once.
var journalMutations = []mutation{
	{
		"a journal write without the generation check",
		overlay.Change{File: shards + "/sql/journal_write.sql", Old: `IN (0, j.generation)`, New: `IS NOT NULL`},
		test{shards, "TestSettleNeedsItsEntry"},
	},
	{
		"a journal entry that is not repeated",
		overlay.Change{File: shards + "/sql/journal_take.sql", Old: `THEN j.entry END`, New: `THEN NULL::bytea END`},
		test{shards, "TestEntryIsRepeatedBeforeItsShardsAreClaimed"},
	},
	{
		"a journal entry that is committed asynchronously",
		overlay.Change{File: journal + "/batch.go", Old: `w.IsDurable = true`, New: `w.IsDurable = false`},
		test{shards, "TestEntryIsCommittedSynchronously"},
	},
	{
		"a settle without its journal entry",
		overlay.Change{File: shards + "/batch.go", Old: `markClosed := tx.queueClose(claim)`, New: `markClosed := func() {}`},
		test{shards, "TestSettleNeedsItsEntry"},
	},
	{
		"a journal's sequence numbers that are kept after a refusal",
		overlay.Change{File: publish + "/sequence.go", Old: `other != nil && other != q.chunks[0]`, New: `other != nil && false`},
		test{publish, "TestRefusedNumbersGoToNoOtherEvent"},
	},
	{
		"a journal's repeat that takes \"out of order\" as success",
		overlay.Change{
			File: publish + "/request.go", Old: `errors.Is(b.Err, sarama.ErrDuplicateSequenceNumber):`,
			New: `errors.Is(b.Err, sarama.ErrDuplicateSequenceNumber), errors.Is(b.Err, sarama.ErrOutOfOrderSequenceNumber):`,
		},
		test{publish, "TestRepeatOutOfOrderIsInDoubtAndPublishedAgain"},
	},
	{
		"a journal entry that is closed on LEADER_NOT_AVAILABLE",
		overlay.Change{File: publish + "/request.go", Old: `mayBeForwarded && d.journal != nil`, New: `mayBeForwarded && false`},
		test{publish, "TestEveryErrorOfAProduceResponse/LEADER_NOT_AVAILABLE"},
	},
	{
		"a journal's open entry whose producer id serves further batches",
		overlay.Change{File: publish + "/journal.go", Old: `len(p.Parts) > 0`, New: `false`},
		test{publish, "TestOutageCostsNoLoginsAndProducerIDs"},
	},
	{
		"a journal entry with two batches for one partition",
		overlay.Change{File: publish + "/plan.go", Old: `d.queues[:inherited]`, New: `d.queues[inherited:inherited]`},
		test{publish, "TestEntryHasOneBatchPerPartition"},
	},
	{
		"a journal entry that is replaced without the fence",
		overlay.Change{File: publish + "/sequence.go", Old: `return s.nextEpoch(ctx)`, New: `return s.initProducerID(ctx)`},
		test{publish, "TestReplacementFencesALateRequest"},
	},
	{
		"a journal that goes back in time unnoticed",
		overlay.Change{File: shards + "/journal_takeover.go", Old: `tx.queue("journal_rewound", args)`, New: ``},
		test{shards, "TestRunningRelayNoticesAJournalThatWentBackInTime"},
	},
	{
		"a journal's history that takes an asynchronous write as durable",
		overlay.Change{File: journal + "/batch.go", Old: `if w.IsDurable {`, New: `if true {`},
		test{shards, "TestLostCloseIsNoJournalThatWentBackInTime"},
	},
	{
		"a journal that takes a promoted server for a restored one",
		overlay.Change{
			File: shards + "/sql/journal_take.sql", Old: `t.names_these_rows THEN j.restored_up_to`,
			New: `t.names_these_rows AND pg_last_xact_replay_timestamp() IS NULL THEN j.restored_up_to`,
		},
		test{shards, "TestCrashedPrimaryThatIsPromotedAgainPutsNothingInDoubt"},
	},
}
