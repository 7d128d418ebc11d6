package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const publish = "relay/publish"

// brokerMutations are the defects of talking to a broker, and of working within its limits.
var brokerMutations = []mutation{
	{
		"requests that stay above the broker's limit",
		overlay.Change{File: publish + "/request.go", Old: `r.hungUpOn = got.Written`, New: `r.hungUpOn = 0`},
		test{publish, "TestRequestsShrinkToTheBrokersLimit"},
	},
	{
		"batches that ignore the window",
		overlay.Change{File: "relay/relay.go", Old: `r.kafkaCluster.Window,`, New: `nil,`},
		test{"test/integration", "TestClaimsAreSmallOnceTheLinkHasProvedNarrow"},
	},
	{
		"timeouts that count duration instead of silence",
		overlay.Change{File: publish + "/wire/progress.go", Old: `queue.delivered > previous`, New: `queue.delivered < previous`},
		test{publish, "TestRequestOutlastsItsTimeoutWhileItsBytesMove"},
	},
	{
		"a slow batch that gives up its unknown outcomes",
		overlay.Change{File: publish + "/window.go", Old: `len(d.unknownChunks()) > 0`, New: `false`},
		test{publish, "TestBatchWithUnknownOutcomesGoesOnAfterASlowRound"},
	},
	{
		"a repeat that ends early",
		overlay.Change{File: publish + "/window.go", Old: `!isNarrow || isRepeat ||`, New: `!isNarrow || (isRepeat && false) ||`},
		test{publish, "TestRepeatOfAJournalEntryGoesOnAfterASlowRound"},
	},
	{
		"a round that is never cut short",
		overlay.Change{File: publish + "/window.go", Old: `r.SendLimit = sendLimit`, New: `r.SendLimit = 0`},
		test{publish, "TestRoundThatIsCutShortIsUnknownOnlyToAJournal"},
	},
	{
		"a journal that trusts a request to have been cut short",
		overlay.Change{File: publish + "/request.go", Old: `(result.request.isCutShort && d.journal == nil)`, New: `result.request.isCutShort`},
		test{publish, "TestRoundThatIsCutShortIsUnknownOnlyToAJournal"},
	},
	{
		"a worker that claims while the link is full",
		overlay.Change{File: pipeline + "/batch.go", Old: ` && !m.isLinkFull()`, New: ``},
		test{pipeline, "TestWorkerDoesNotClaimWhileTheLinkIsFull"},
	},
	{
		"a request limit that two lost connections prove",
		overlay.Change{File: publish + "/request_size.go", Old: `sizeProofs = 3`, New: `sizeProofs = 1`},
		test{publish, "TestOutageSetsNoRequestLimit"},
	},
	{
		"a TLS error after the write that is taken as not appended",
		overlay.Change{File: publish + "/wire/produce.go", Old: `got.Err = unansweredError{got.Err}`},
		test{publish, "TestDamagedResponseIsRetriedWithTheSameNumbers"},
	},
	{
		"an unknown error code that is taken as not appended",
		overlay.Change{
			File: publish + "/wire/classify.go", Old: `if v, ok := errorCodes[code]; ok {`,
			New: `if v, ok := errorCodes[code]; !ok { return errorCodes[sarama.ErrNotEnoughReplicas] } else {`,
		},
		test{publish, "TestEveryErrorOfAProduceResponse"},
	},
	{
		"too few replicas after the append that are taken as not appended",
		overlay.Change{
			File: publish + "/wire/classify.go", Old: `AfterAppend: {Class: ClassMaybeAppended`, New: `AfterAppend: {Class: ClassBroker`,
		},
		test{publish, "TestEveryErrorOfAProduceResponse"},
	},
	{
		"sequence numbers that the next batch takes from a chunk that was given up",
		overlay.Change{File: publish + "/sequence.go", Old: `s.isEpochSpent = true`},
		test{publish, "TestNumbersOfAGivenUpChunkGoToNoOtherEvent"},
	},
	{
		"sequence numbers that a chunk passes on to its halves",
		overlay.Change{File: publish + "/sequence.go", Old: `s.unacknowledged[target] = c`},
		test{publish, "TestChangedChunkGetsNewNumbers"},
	},
	{
		"sequence numbers of an id whose request may still arrive",
		overlay.Change{File: publish + "/delivery.go", Old: `|| c.mayArriveLate`, New: `|| false`},
		test{publish, "TestChunkThatMayArriveLateEndsItsProducerID"},
	},
	{
		"sequence numbers that cost a login whenever a chunk is given up",
		overlay.Change{File: publish + "/delivery.go", Old: `|| c.mayArriveLate`, New: `|| true`},
		test{publish, "TestOutageCostsNoLoginsAndProducerIDs"},
	},
	{
		"a producer id that goes into a cluster without a common topic",
		overlay.Change{File: publish + "/producer_id.go", Old: `return isSame`, New: `return true`},
		test{publish, "TestIdleProducerIDStaysInItsCluster"},
	},
	{
		"a part that is repeated to a topic that the settings no longer name",
		overlay.Change{File: publish + "/journal.go", Old: `isInPart && topic != to.topic`, New: `isInPart && topic == ""`},
		test{publish, "TestPartIsRepeatedOnlyToTheTopicThatTheSettingsName"},
	},
	{
		"a copy of the database that uses the epochs of its original",
		overlay.Change{File: publish + "/journal.go", Old: `!= s.usesRepeatEpochs {`, New: `{`},
		test{publish, "TestCopyAndOriginalNeverShareAnEpoch"},
	},
	{
		"an outage of one topic that stops all",
		overlay.Change{File: publish + "/topic_health.go", Old: `case h.hasWorkingTopicBeside(to.Topic):`, New: `case false:`},
		test{publish, "TestOutageOfOneTopicPostponesItsEvents"},
	},
	{
		"an outage of one partition that stops all",
		overlay.Change{File: publish + "/topic_health.go", Old: `t.acceptedAt.After(f.first)`, New: `false`},
		test{publish, "TestFailingPartitionStopsOnlyItsKeys"},
	},
	{
		"a part that leaves its entry although the old leader has appended it",
		overlay.Change{
			File: publish + "/wire/classify.go",
			Old:  `sarama.ErrNotLeaderForPartition:        {Class: ClassMaybeAppended`,
			New:  `sarama.ErrNotLeaderForPartition: {Class: ClassBroker`,
		},
		test{publish, "TestAnswerOfAFormerLeaderKeepsTheEntry"},
	},
	{
		"a part that leaves its entry on the word of any broker",
		overlay.Change{File: publish + "/former_leader.go", Old: `s.client.IsApacheKafka(ctx)`, New: `true`},
		test{publish, "TestAnswerOfAFormerLeaderKeepsTheEntry"},
	},
	{
		"a part that leaves its entry although an earlier send may have been appended",
		overlay.Change{File: publish + "/former_leader.go", Old: `c.mayBeAppended && !c.isTurnedAway`, New: `false`},
		test{publish, "TestOnlyAPartThatKafkaHasTurnedAwayLeavesItsEntry"},
	},
	{
		"an entry that is given up because its partition lacks replicas",
		overlay.Change{File: publish + "/journal.go", Old: `return !c.lacksReplicas`, New: `return true`},
		test{publish, "TestPartThatMayBeAppendedKeepsItsEntry"},
	},
	{
		"a producer id that two workers share",
		overlay.Change{File: publish + "/producer.go", Old: `err == nil && owner != p`, New: `err == nil && owner == nil`},
		test{publish, "TestRefusedWorkerUsesAnOpenConnection"},
	},
	{
		"a health check whose connections a worker borrows",
		overlay.Change{File: publish + "/worker.go", Old: `return firstConnectedOr(all[0], all).Connect(ctx)`, New: `return ctx.Err()`},
		test{"relay", "TestHealthCheckWaitsForNoSend"},
	},
	{
		"a relay that stops publishing if the broker has room for only one of its clients",
		overlay.Change{File: "relay/relay.go", Old: `NewWorker(p, r.producers)`, New: `NewWorker(p, r.producers[:r.workers()])`},
		test{"relay", "TestWorkersBorrowTheHealthChecksConnectionsAsALastResort"},
	},
	{
		"an outage of one topic that costs attempts by shard",
		overlay.Change{File: "relay/outbox/shards/retries.go", Old: `append(uncounted, s.Uncounted)`, New: `append(uncounted, false)`},
		test{"relay/outbox/shards", "TestConformance/plain table/an outage of a topic costs no attempt"},
	},
	{
		"an outage of partitions that the audit does not give as the cause",
		overlay.Change{File: "relay/audit/causes.go", Old: `c.partitions.hasFailedLately()`, New: `false`},
		test{"relay/audit", "TestStoppedPublishingIsReportedWithItsCause"},
	},
	{
		"an outage that is blamed on settings which have worked",
		overlay.Change{File: publish + "/wire/bootstrap.go", Old: `learnt.Address != ""`, New: `false`},
		test{publish + "/wire", "TestFailureAfterASuccessIsAnOutage"},
	},
	{
		"throttling that goes unnoticed",
		overlay.Change{File: publish + "/cluster_state.go", Old: `t.total+added, end`, New: `t.total, end`},
		test{publish, "TestThrottlingOfSeveralProducersCountsOnce"},
	},
	{
		"a first request at which Event Hubs may hang up",
		overlay.Change{File: publish + "/wire/client.go", Old: `sarama.V3_8_0_0`, New: `sarama.V3_9_0_0`},
		test{publish, "TestBrokerThatHangsUpAtAPIVersions4IsUsable"},
	},
	{
		"a fetch that gives the broker no time to load records",
		overlay.Change{File: publish + "/wire/fetch.go", Old: `MaxWaitTime: fetchWaitMillis`, New: `MaxWaitTime: 0`},
		test{publish, "TestReaderGivesTheBrokerTimeToLoadRecords"},
	},
	{
		"a fetch that waits for new records",
		overlay.Change{File: publish + "/wire/fetch.go", Old: `MaxBytes: fetchBytes`, New: `MinBytes: 1, MaxBytes: fetchBytes`},
		test{publish, "TestReaderGivesTheBrokerTimeToLoadRecords"},
	},
	{
		"an empty fetch that is repeated only once",
		overlay.Change{File: publish + "/wire/fetch.go", Old: `emptyRepeats = 2`, New: `emptyRepeats = 1`},
		test{publish, "TestReaderRepeatsAnEmptyFetchTwice"},
	},
	{
		"repeats that an earlier empty fetch has used up",
		overlay.Change{File: publish + "/wire/fetch.go", Old: `repeats = 0`},
		test{publish, "TestReaderRepeatsAnEmptyFetchTwice"},
	},
	{
		"a selftest that takes unread records for lost",
		overlay.Change{
			File: "relay/selftest/selftest.go",
			Old:  `NewestWithoutSkipping(ctx, s.Topic, partition, math.MaxInt32)`,
			New:  `Newest(ctx, s.Topic, partition, math.MaxInt32)`,
		},
		test{"relay/selftest", "TestFetchThatStaysEmptyIsAnError"},
	},
	{
		"a selftest that takes a topic with unread records for empty",
		overlay.Change{
			File: "relay/selftest/selftest.go",
			Old:  `NewestWithoutSkipping(ctx, s.Topic, partition, 1)`,
			New:  `Newest(ctx, s.Topic, partition, 1)`,
		},
		test{"relay/selftest", "TestFetchThatStaysEmptyIsAnError"},
	},
	{
		"relays that are added against a quota",
		overlay.Change{File: "controllers/scaling/scaling.go", Old: ` || s.Throttled`},
		test{"controllers/scaling", "TestBrokerQuotaAddsNoRelays"},
	},
}
