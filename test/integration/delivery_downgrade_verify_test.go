//go:build verify

//verify:check upgrades/relays

package integration

import (
	"testing"

	"github.com/relayfleet/relayfleet/test/kit/releases"
)

func TestDowngradeFromExactlyOnceLosesNothingAndKeepsTheOrder(t *testing.T) {
	t.Parallel()
	switchDeliveryBothWays(t, buildVersion(t, releases.WithQueue))
}
