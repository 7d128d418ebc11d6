// Package upgrades limits how many fleets roll at once after an operator upgrade. Next is the pure
// decision, and Queue holds the state.
//
// An upgrade counts against the limit until the fleet is healthy, or for one hour. A bad version
// therefore reaches only a few fleets per hour, and a broken fleet cannot block the others forever.
// Moving on is safe, because a Deployment keeps old relays until new ones are ready. Fleets that
// are already unhealthy go last.
package upgrades

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Timeout is how long an unfinished upgrade counts against the limit.
const Timeout = time.Hour

// Fleet is the upgrade state of one fleet.
type Fleet struct {
	// Name orders the fleets, so that the order is the same after a restart.
	Name types.NamespacedName
	// Waiting is set while the pod template is outdated and the upgrade has not started.
	Waiting bool
	// Healthy is set when a relay is ready and no rollout is in progress.
	Healthy bool
	// StartedAt is when the last upgrade started, or zero.
	StartedAt time.Time
}

// Next returns the fleets that may start their upgrade.
func Next(now time.Time, fleets []Fleet, maxConcurrent int) []types.NamespacedName {
	var waiting []Fleet
	for _, f := range fleets {
		switch {
		case f.Waiting:
			waiting = append(waiting, f)
		case !f.Healthy && now.Sub(f.StartedAt) < Timeout:
			maxConcurrent--
		}
	}
	if maxConcurrent <= 0 { // Every waiting fleet asks at each reconcile, and mostly gets this answer.
		return nil
	}
	slices.SortFunc(waiting, func(a, b Fleet) int {
		if a.Healthy != b.Healthy {
			if a.Healthy {
				return -1
			}
			return 1
		}
		return cmp.Or(strings.Compare(a.Name.Namespace, b.Name.Namespace), strings.Compare(a.Name.Name, b.Name.Name))
	})
	var names []types.NamespacedName
	for _, f := range waiting[:min(len(waiting), maxConcurrent)] {
		names = append(names, f.Name)
	}
	return names
}
