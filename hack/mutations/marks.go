package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const changedMarkRule = "relay/schema/rules/changed_mark.go"

// markMutations are the defects of the rule that guards the mark of published rows (I16).
var markMutations = []mutation{
	{
		"marks: a check that ignores the indexes' mark",
		overlay.Change{File: "relay/schema/check.go", Old: `r.ask(ctx, rules.ChangedMark)`},
		test{"relay/schema", "TestMarkFollowsRenames"},
	},
	{
		"marks: relays that only warn of rows that they would resend",
		overlay.Change{File: changedMarkRule, Old: `!resends && len(f.Planned) == 0`, New: `len(f.Planned) == 0`},
		test{"relay/schema", "TestRelaysStopForAnotherMarkOnlyIfTheyWouldResendARow"},
	},
	{
		"marks: a search that reads the table's history",
		overlay.Change{File: changedMarkRule, Old: `searches = splitByIndex(f, resent)`},
		test{"relay/schema", "TestSearchForAResentRowReadsNoHistory"},
	},
	{
		"marks: SQL that runs unanswered",
		overlay.Change{File: "relay/schema/ddl/change_mark.go", Old: `onlyIf("WAS_RIGHT"`, New: `onlyIf("true"`},
		test{"relay/schema", "TestEveryRowKeepsItsStateThroughChangesOfTheMark"},
	},
	{
		"marks: a purge of a status that used to mean waiting",
		overlay.Change{File: changedMarkRule, Old: `(deleted, m.HasUnpublished)`, New: `(deleted[:0], m.HasUnpublished)`},
		test{"relay/schema", "TestCheckThatAdmitsClaimsPausesThePurgeOfADoubtfulMark"},
	},
	{
		"marks: a purge that does not ask the schema check",
		overlay.Change{File: "relay/schema_check.go", Old: `!r.checker.MayPurge()`, New: `false`},
		test{"relay", "TestPurgeWaitsForTheSchemaCheck"},
	},
	{
		"marks: SQL that carries no FAILED row over",
		overlay.Change{File: "relay/schema/ddl/change_mark.go", Old: `FailedAt, wasFailed)`, New: `FailedAt, wasFailed+" AND false")`},
		test{"relay/schema", "TestEveryRowKeepsItsStateThroughChangesOfTheMark"},
	},
}
