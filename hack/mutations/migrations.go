package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const migrationFacts, columnRepairTest = "relay/schema/facts/migrations.go", "TestRepairAddsOnlyColumnsThatCannotHaveBeenRenamed"

// migrationMutations are the defects of repairs after a migration (I17).
var migrationMutations = []mutation{
	{
		"migrations: a repair that guards only the key",
		overlay.Change{File: "relay/schema/rules/record.go", Old: `role == "key" || f.WasComplete()`, New: `role == "key"`},
		test{"relay/schema", columnRepairTest + "/topic"},
	},
	{
		"migrations: a rename that hides behind dropped state columns",
		overlay.Change{File: migrationFacts, Old: `f.WasServed() && f.MayHaveDroppedAllMissing()`, New: `f.WasServed()`},
		test{"relay/schema", columnRepairTest + "/state columns and a new name for the topic"},
	},
	{
		"migrations: a stripped table whose key counts as dropped",
		overlay.Change{File: "relay/schema/rules/record.go", Old: ` && !isInModel(f.Mapping, role)`},
		test{"relay/schema", columnRepairTest + "/stripped and replaced"},
	},
	{
		"migrations: any table with the recorded OID counts as the outbox",
		overlay.Change{File: migrationFacts, Old: `f.HasRelayIndexes(), err`, New: `true, err`},
		test{"relay/schema", "TestRepairCreatesNoTableInPlaceOfARenamedOne"},
	},
}
