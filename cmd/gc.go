package cmd

import (
	"os"
	"runtime"
	"runtime/debug"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// shardGCPercent keeps a relay near 50 MB and costs only a few percent of the rate, because a relay by shard reuses most of its heap.
const shardGCPercent = 50

// tuneGC leaves the choice to a user who has set GOGC.
func tuneGC(s settings.Settings) {
	if s.Mapping.ByShard() && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(shardGCPercent)
	}
}

// stopHeapProfile saves the megabyte that Go's heap profile takes in any program that links pprof, whether it is served or not.
func stopHeapProfile() { runtime.MemProfileRate = 0 }
