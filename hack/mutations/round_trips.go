package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// sampled is a case that test/roundtrips runs with every seed.
func sampled(name string) test {
	return test{"test/roundtrips", "TestSampleOfFaults/ExactlyOnce/start/" + name}
}

// roundTripMutations are the defects that show when a fault strikes one round trip.
var roundTripMutations = []mutation{
	{
		"a cut transaction that keeps its locks",
		overlay.Change{File: "relay/postgres/session.go", Old: `milliseconds(max(c.Lease, c.StatementTimeout+time.Second))`, New: `milliseconds(time.Hour)`},
		sampled("journal_write,settle_sent,same_file/cut-and-node-lost"),
	},
	{
		"a TLS alert that counts as a refusal",
		overlay.Change{File: publish + "/wire/produce.go", Old: `got.Err = unansweredError{got.Err}`},
		sampled("Produce/alert"),
	},
}
