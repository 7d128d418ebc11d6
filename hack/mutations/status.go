package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// statusMutations are the defects of telling a healthy fleet from one that has a problem.
var statusMutations = []mutation{
	{
		"a state that overlooks a critical finding",
		overlay.Change{File: "relay/problem/warnings.go", Old: ` || c == RowsVanish`},
		test{"controllers/outboxrelay", "TestCriticalFindingsOfTheAlertMakeTheStateWarning"},
	},
	{
		"a relay that may take for ever for its first sample",
		overlay.Change{File: "controllers/backlog/observation.go", Old: `)*time.Second < startUpTime`, New: `)*time.Second >= 0`},
		test{"controllers/outboxrelay", "TestMissingSampleIsAProblemOnlyAfterTheStart"},
	},
	{
		"a network policy that is blamed although no relay is ready",
		overlay.Change{File: "controllers/outboxrelay/status_backlog.go", Old: `o.Ready == 0`, New: `false`},
		test{"controllers/outboxrelay", "TestNetworkIsBlamedOnlyIfARelayIsReady"},
	},
	{
		"causes of FAILED events that come from one relay only",
		overlay.Change{File: "controllers/backlog/observation.go", Old: `append(causes, b.FailureCauses...)`, New: `b.FailureCauses`},
		test{"controllers/backlog", "TestCausesOfFailuresComeFromAllRelays"},
	},
}
