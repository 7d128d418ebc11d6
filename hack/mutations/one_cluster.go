package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// oneClusterMutations let events reach another Kafka cluster than the one that was meant, or make
// relays depend on their bootstrap servers.
var oneClusterMutations = []mutation{
	{
		"bootstrap servers that are never compared",
		overlay.Change{File: publish + "/wire/survey.go", Old: `c.BootstrapServers, answered, k.note)`, New: `nil, answered, k.note)`},
		test{publish + "/wire", "TestNameOfTwoClustersIsNoticedAtTheNextBootstrap"},
	},
	{
		"bootstrap servers that each health check compares",
		overlay.Change{File: publish + "/wire/survey.go", Old: `isMissing && time`, New: `!isMissing || time`},
		test{publish + "/wire", "TestServerThatHasAnsweredIsNotAskedAgain"},
	},
	{
		"a bootstrap server that is never compared after its outage",
		overlay.Change{File: publish + "/wire/survey.go", Old: `[]string{server}`, New: `nil`},
		test{publish + "/wire", "TestServerThatWasDownIsComparedWhenItAnswers"},
	},
	{
		"a leader in another cluster that gets records",
		overlay.Change{File: publish + "/wire/membership.go", Old: `if found.contradicts(source) {`, New: `if false {`},
		test{publish, "TestLeaderInAnotherClusterStopsPublishing"},
	},
	{
		"a broker without a cluster id that is a mismatch",
		overlay.Change{File: publish + "/wire/cluster.go", Old: `a.ClusterID != "" && other.ClusterID != "" && `},
		test{publish, "TestBrokerWithoutAClusterIDIsNoMismatch"},
	},
	{
		"a producer that stays in the previous cluster",
		overlay.Change{File: publish + "/wire/membership.go", Old: `== c.config.Cluster.generation.Load()`, New: `!= noGeneration`},
		test{publish, "TestAllProducersFollowAMoveAtTheSameAddress"},
	},
	{
		"brokers that are not learnt",
		overlay.Change{File: publish + "/wire/cluster.go", Old: `k.learnt = m`},
		test{publish, "TestLearntBrokersStandInForTheBootstrapServers"},
	},
	{
		"a learnt address that leads into another cluster",
		overlay.Change{File: publish + "/wire/bootstrap.go", Old: `found.ClusterID != learnt.ClusterID`, New: `false`},
		test{publish, "TestLearntAddressOfAnotherClusterIsNotUsed"},
	},
	{
		"learnt brokers that hide a refusal of the bootstrap server",
		overlay.Change{File: publish + "/wire/bootstrap.go", Old: `if err == nil || isRefusal(err) {`, New: `if err == nil {`},
		test{publish, "TestRefusalOfABootstrapServerIsAnAnswer"},
	},
	{
		"a move to the cluster that answers first",
		overlay.Change{File: "relay/table_ownership.go", Old: `r.producers[r.workers()].ConfirmCluster(ctx, to)`, New: `error(nil)`},
		test{"test/integration", "TestFleetStaysInItsClusterUntilTheAnswersAgree"},
	},
}
