package cost

import (
	"slices"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// budget has the limits of one way of claiming and delivery. They are about 15 % above the counts
// on PostgreSQL 15 and 18. Raise one only with a reason in the commit, and lower it when the count
// has fallen.
type budget struct {
	name     string
	preset   settings.Preset
	delivery settings.Delivery
	// The drain has three times that many events: to warm up, to be counted, and to remain for the
	// background statements.
	events int

	// Per event of a drain: the buffers of claims and settles, and the allocations of the relay.
	buffers, allocations float64
	// extraBuffers are allowed before PostgreSQL 17, which descends an index anew for each id of an
	// array.
	extraBuffers float64
	// Per commit of a single event: statements, and round trips to the database and to the broker.
	statements, roundTrips, brokerRequests int
	// The same for a commit that follows another within 50 ms, so that a settle can share its claim.
	statementsInARow, roundTripsInARow int
}

var budgets = []budget{
	{
		name: "rows", preset: settings.PresetRelayfleet, delivery: settings.AtLeastOnce, events: 6_000,
		buffers: 24.5, extraBuffers: 8.5, allocations: 9.9, statements: 8, roundTrips: 3, brokerRequests: 1,
		statementsInARow: 8, roundTripsInARow: 3,
	},
	{
		name: "shards at least once", preset: settings.PresetQueue, delivery: settings.AtLeastOnce, events: 40_000,
		buffers: 3.2, allocations: 4.1, statements: 7, roundTrips: 2, brokerRequests: 1,
		statementsInARow: 5, roundTripsInARow: 1,
	},
	{
		name: "shards exactly once", preset: settings.PresetQueue, delivery: settings.ExactlyOnce, events: 40_000,
		buffers: 3.4, allocations: 4.3, statements: 10, roundTrips: 3, brokerRequests: 1,
		statementsInARow: 8, roundTripsInARow: 2,
	},
}

func budgetOf(preset settings.Preset, delivery settings.Delivery) budget {
	return budgets[slices.IndexFunc(budgets, func(b budget) bool { return b.preset == preset && b.delivery == delivery })]
}

// backgroundShare limits the buffers of one run of every background statement, as a share of what
// claims and settles have read for two thirds of the drain. A relay that drains 16,000 events a
// second by shard does that much between two runs. The share is at most 0.12, and less if one run
// has spared the next some dead rows.
const backgroundShare = 0.14

// idleBudget has the limits per second of two relays with exactly once, of which one is a spare.
type idleBudget struct {
	name       string
	hasTrigger bool
	// roundTrips and buffers are those of both relays while nothing is committed.
	roundTrips, buffers float64
}

// The buffers depend on how many samples of the backlog fall into the measured window. The limit
// allows for eight.
var idleBudgets = []idleBudget{
	{name: "with the trigger", hasTrigger: true, roundTrips: 13, buffers: 272},
	{name: "without the trigger", roundTrips: 18, buffers: 272},
}

// sparePerSecond limits both the round trips of a spare and the statements of its transactions,
// while the other relay publishes 66 commits a second. Eight of the round trips are heartbeats.
const sparePerSecond = 25

// The bounds of bad days.
const (
	// maxGrowth limits the buffers per event and per idle second at ten times the dead rows.
	maxGrowth = 2.0
	// maxPassesPerRelay limits what a start, a takeover and the end of a transaction cost, in scans
	// of all dead rows. One scan is allowed, and the margin is too small for a second.
	maxPassesPerRelay = 1.5
)
