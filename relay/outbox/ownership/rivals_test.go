package ownership_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func named(name string) func(*ownership.Config) {
	return func(c *ownership.Config) { c.FleetName = name }
}

// otherFleet is "none" if there is none.
func (r relay) otherFleet() string {
	r.Helper()
	name, exists, err := r.OtherFleet(r.Context())
	require.NoError(r, err)
	if !exists {
		return "none"
	}
	return name
}

func TestOwnerAndRivalNameEachOther(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	owner, rival := newRelay(t, d, 1, 1, named("shop/orders")), newRelay(t, d, 0xfffffffe, 1, named("it's/100%"))
	owner.requireOwns()
	newRelay(t, d, 1, 2).requireRefused(problem.RelaysOfBefore)
	require.Equal(t, "none", owner.otherFleet(), "a relay of the same fleet is no rival")

	rival.requireRefused(problem.TableOwnedBy)
	require.Equal(t, "it's/100%", owner.otherFleet())
	require.Equal(t, "shop/orders", rival.otherFleet())

	owner.End(t.Context())
	rival.awaitOwns(problem.TableOwnedBy)
	require.Equal(t, "none", rival.otherFleet())
}

func TestRelayThatIsNotAdmittedLeavesTheTableFree(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	refused := newRelay(t, d, 2, 1, named("staging/orders"), func(c *ownership.Config) {
		c.Admit = func(context.Context, []outbox.Table) error {
			return &problem.Problem{Code: problem.DestinationProtected, Err: errors.New("refused")}
		}
	})
	refused.requireRefused(problem.DestinationProtected)
	refused.requireClaimsNothing()
	owner := newRelay(t, d, 1, 1)
	owner.requireOwns()
	refused.requireRefused(problem.DestinationProtected)
	require.Equal(t, "staging/orders", owner.otherFleet())
}
