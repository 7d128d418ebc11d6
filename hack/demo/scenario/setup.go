package scenario

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Setup says where a run takes place. Runs with different names and topics can share a stack that
// has its own cluster.
type Setup struct {
	// Name is that of the namespace and the database.
	Name, Topic string
	// Preset is Queue or Relayfleet.
	Preset settings.Preset
}

// delivery is the best that the preset offers.
func (s Setup) delivery() settings.Delivery {
	if s.Preset == settings.PresetQueue {
		return settings.ExactlyOnce
	}
	return settings.AtLeastOnce
}

// ordering is the default by shard. In rows, the demo's table lacks the indexes for Key.
func (s Setup) ordering() settings.OrderingMode {
	if s.Preset == settings.PresetQueue {
		return settings.OrderKey
	}
	return settings.OrderNone
}

// lease is the default by shard, where a kill does not wait for it. In rows it does, so the lease
// is shorter there. It must still cover the first send to a cold broker on a busy machine, or the
// fleet keeps the warning LeaseTooShort for five to ten minutes.
func (s Setup) lease() time.Duration {
	if s.Preset == settings.PresetQueue {
		return 30 * time.Second
	}
	return 15 * time.Second
}

// Demo is the setup that `make demo` shows.
var Demo = Setup{Name: "shop", Topic: "orders.events", Preset: settings.PresetQueue}
