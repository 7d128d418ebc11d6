// Package examples tests the programs in config/examples and the two guides that quote them.
//
// Without a build tag it only compares the guides with the files. `hack/verify manual/examples`
// installs the programs' libraries into the cache, checks their types, and runs them against
// PostgreSQL, Kafka and relay processes.
package examples
