// Package releases names the earlier builds from which users can upgrade. They have no tags, so
// each constant is a commit. Tests, scripts and pages use these names, and never the hashes.
//
// To add a build, first record its public names by running TestPublicNamesAreKept of package cmd
// with -pin-names on its code. If it stores the same formats as the newest build here, it takes
// that build's place. Otherwise give it a constant, and add an upgrade from it to the area
// "upgrades" of hack/verify.
package releases

// The builds, oldest first. Each is named after what it has and the one before it lacks.
const (
	// First is one program for operator and relays, and claims only in rows.
	First = "64e1924"
	// WithQueue has preset Queue, which is claimed by shard. It delivers only at least once.
	WithQueue = "ffe2a5c"
	// WithJournal has the journal, and so delivery ExactlyOnce. It serves only API version v1alpha1.
	WithJournal = "2ea1c47"
	// WithV1beta1 has API version v1beta1, settings of version 2, the table relayfleet_destination,
	// and the trigger that needs no function. Its relays never wait as spares.
	WithV1beta1 = "6a60cc34"
	// WithTableOrder has ordering mode Table, relays that wait as spares, and the command selftest.
	// When it adds an ordering column, the published rows share one number.
	WithTableOrder = "3a98f464"
)

// WithoutTableOrder is a build from shortly before ordering mode Table, and shows that such a relay
// refuses the mode. No check upgrades from it, because WithTableOrder stores the same formats.
const WithoutTableOrder = "d7b6bc3f"

// WithoutMarkCheck is a build that accepts another column as the mark of published rows without a
// confirmation. Only the tests of changed marks use it, to get a table with two sets of indexes.
const WithoutMarkCheck = "469871bb"
