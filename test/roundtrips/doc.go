// Package roundtrips lets a fault strike each round trip of a relay, one at a time.
//
// Relay processes run a short scenario (scenario_test.go) behind proxies that end their TLS. Runs
// without a fault show which round trips there are, so a new statement joins by itself
// (cases_test.go). A case runs the scenario once more on a database and a topic of its own
// (fleet_test.go), and one fault strikes one round trip (faults_test.go). The fleet must then
// publish everything within two leases, lose nothing and keep the order of each key or partition
// (verdict_test.go).
//
// `make test` runs a sample with some fixed cases (kills_test.go), and `hack/verify round_trips`
// all cases. docs/contributing/testing.md says how to select some.
package roundtrips
