package main

import "github.com/relayfleet/relayfleet/hack/mutations/overlay"

// tableOrderMutations are the defects of ordering mode Table.
var tableOrderMutations = []mutation{
	{
		"table order: a store that orders by the record's key",
		overlay.Change{File: shards + "/statements.go", Old: `case c.Order.OrdersTable:`, New: `case false:`},
		test{shards, "TestTableOrderHoldsAllEventsBehindARefusedOne"},
	},
	{
		"table order: a batch that does not say which events are ordered together",
		overlay.Change{File: shards + "/claim.go", Old: `e.OrderedBy = wholeTable`},
		test{shards, "TestTableOrderHoldsAllEventsBehindARefusedOne"},
	},
	{
		"table order: relays of two modes that claim together",
		overlay.Change{File: shards + "/store.go", Old: `terms = append(terms, "whole table")`},
		test{shards, "TestOrderingModeChangesWithBlockedAndFailedRows"},
	},
	{
		"table order: a published row that changes its shard uncounted",
		overlay.Change{File: shards + "/journal_takeover.go", Old: `!r.hasSameKey && !r.isChanged`, New: `r == nil`},
		test{shards, "TestChangeOfTheOrderingModeRepeatsNothingUncounted"},
	},
	{
		"table order: a publisher that orders by the record's key",
		overlay.Change{File: "relay/event/event.go", Old: `if e.OrderedBy != nil {`, New: `if false {`},
		test{"relay/publish", "TestTableOrderLetsNoEventPassARefusedOne"},
	},
	{
		"table order: an event without a key that passes a refused one",
		overlay.Change{File: "relay/publish/order.go", Old: `blocked && d.events[i].OrderKey() != nil`, New: `blocked && d.events[i].Key != nil`},
		test{"relay/publish", "TestTableOrderLetsNoEventPassARefusedOne"},
	},
	{
		"table order: events without a key that go to any partition",
		overlay.Change{File: "relay/publish/plan.go", Old: `return t.Partitions[:1]`},
		test{"relay/publish", "TestTableOrderKeepsEventsWithoutAKeyInOnePartition"},
	},
}
