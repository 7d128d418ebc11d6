package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const destination = "relay/outbox/destination"

// destinationMutations let a table change its destination by accident.
var destinationMutations = []mutation{
	{
		"a destination without its cluster",
		overlay.Change{File: destination + "/record.go", Old: `found.ClusterID == own.ClusterID && `},
		test{destination, "TestJudge"},
	},
	{
		"a resource that is known by its name",
		overlay.Change{
			File: destination + "/record.go",
			Old:  `return r.FleetUID == other.FleetUID`,
			New:  `return r.FleetName == other.FleetName`,
		},
		test{destination, "TestJudge"},
	},
	{
		"a copied settings file that counts as the original",
		overlay.Change{File: destination + "/record.go", Old: ` && isUnchanged`},
		test{destination, "TestJudge"},
	},
	{
		"events that go to a replaced cluster before the record is asked",
		overlay.Change{File: "relay/relay.go", Old: `r.kafkaCluster, r.admitCluster`, New: `r.kafkaCluster, nil`},
		test{"test/integration", "TestRecordDecidesBeforeTheFirstEventToAReplacedCluster"},
	},
	{
		"a refused relay that takes a table without an owner",
		overlay.Change{File: "relay/outbox/ownership/ownership.go", Old: `(taken == nil || `, New: `taken != nil && (`},
		test{"relay/outbox/ownership", "TestRelayThatIsNotAdmittedLeavesTheTableFree"},
	},
}
