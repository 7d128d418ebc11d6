// Package examples tests the programs in config/examples and the guides that quote them.
//
// Without a build tag it only compares the guides with the files. `hack/verify manual/examples`
// installs the programs' libraries into the cache, checks their types, and runs them against
// PostgreSQL, Kafka and relay processes. `hack/verify ecosystem/libraries` follows the guide to
// outbox libraries with the real ones, using the applications in testdata too.
package examples
