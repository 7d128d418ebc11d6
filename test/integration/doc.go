// Package integration runs relay processes against a real PostgreSQL and a real Kafka on loopback.
// It checks the relays' reports and the delivery of every event against
// docs/contributing/invariants.md.
//
// Tests that stop a shared server run first, one at a time. The others run in parallel.
//
// `make test-all` runs a sample of the cases of expensive tests. `hack/verify publishing` runs all
// cases, and each file with the build tag verify names the check that runs it.
package integration
