// Package sizing measures what sixty fleets take of one PostgreSQL server and one Kafka broker, for
// docs/guides/sizing.md. Each fleet has a database, a topic and two relay processes.
//
//	hack/verify measurements/sizing            prints the figures; needs two idle cores
//	FLEETS=5 hack/verify measurements/sizing   another number of fleets
//
// It fails if an event is missing or repeated, or if the fleets exceed what that page tells users
// to plan for. It asserts nothing that depends on the machine's speed.
package sizing
