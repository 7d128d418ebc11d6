package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

const wakeup = "relay/outbox/wakeup"

// wakeUpMutations are the defects of waking relays.
var wakeUpMutations = []mutation{
	{
		"a wake lock that is kept while slow commits queue",
		overlay.Change{File: wakeup + "/waker.go", Old: `!load.isTooHigh() && load.needsProbe()`, New: `false`},
		test{wakeup, "TestRelayLetsGoWhenSlowCommitsQueue"},
	},
	{
		"a wake lock that outlives the lease",
		overlay.Change{File: wakeup + "/waker.go", Old: `w.config.IdleTimeout.Milliseconds()`, New: `0`},
		test{wakeup, "TestLockOfAFrozenRelayEndsWithTheLease/idle_session"},
	},
	{
		"a wake lock that silent writers do not count against",
		overlay.Change{File: wakeup + "/waker.go", Old: `holder != "writers"`, New: `true`},
		test{wakeup, "TestLongWriterKeepsTheRelayPollingAndNeverWaits"},
	},
	{
		"a wake lock where transactions can be prepared",
		overlay.Change{File: wakeup + "/sql/wake_trigger.sql", Old: `current_setting('max_prepared_transactions') = '0' AND `},
		test{wakeup, "TestRelayPollsWhereTransactionsCanBePrepared"},
	},
	{
		"a wake lock that is kept when a synchronous standby is configured",
		overlay.Change{File: wakeup + "/sql/wake_trigger.sql", Old: ` AND current_setting('synchronous_standby_names') = ''`},
		test{wakeup, "TestRelayLeavesTheLockAloneBesideASynchronousStandby"},
	},
	{
		"a trigger that notifies beside a synchronous standby",
		overlay.Change{File: "relay/schema/ddl/wake.sql", Old: ` AND pg_catalog.current_setting('synchronous_standby_names') = ''`},
		test{wakeup, "TestTriggerIsSilentBesideASynchronousStandby"},
	},
	{
		"a handover that passes on the pause of an earlier overload",
		overlay.Change{File: wakeup + "/waker.go", Old: `pauseFor.String()`, New: `w.pause.length.String()`},
		test{wakeup, "TestHolderThatHandsOverAsksForNoPause"},
	},
	{
		"silent writers that are forgotten at once",
		overlay.Change{File: "relay/pipeline/waiter.go", Old: ` && !w.missing.hasFoundRows`},
		test{"relay/pipeline", "TestRelayThatTakesShardsPollsAndBlamesNoTrigger"},
	},
}
