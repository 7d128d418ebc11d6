//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestPartitionerChangesWhileARequestIsOnItsWay(t *testing.T) {
	t.Parallel()
	changePartitionerAt(t, requestOnItsWay)
}

func TestPartitionerChangesWhileRelaysShareTheShards(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	f.Settings.Kafka.Partitioner = settings.FNV1a
	successors := f.startSuccessors()
	f.Settings.Kafka.Partitioner = settings.CRC32
	f.killBeside(f.catchBeside(answerLost, successors), successors)
}
