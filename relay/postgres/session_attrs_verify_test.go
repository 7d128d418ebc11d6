//go:build verify

//verify:check faults/servers

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Fleets publish with each of these values, so none may be refused or lead to a standby.
func TestEveryTargetSessionAttrsFindsTheWritableHost(t *testing.T) {
	t.Parallel()
	d := database.NewEmptyOn(t, database.StartServer(t), outbox.Table{Schema: "public"})
	primary := d.Server
	standby, err := primary.StartStandby(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = standby.Remove(context.Background()) })
	silent := testnet.NewFakeServer(t)
	lists := [][]string{
		{primary.Address(), standby.Address()},
		{silent.Address(), standby.Address(), primary.Address()},
	}
	// A nil server stands for no connection.
	requireChoice := func(want *pgserver.Server, lists ...[]string) {
		for _, hosts := range lists {
			for _, value := range []string{"prefer-standby", "standby", "read-only", "any", "primary", "read-write"} {
				base, _, _ := strings.Cut(d.URI(d.Role), "?")
				d.WriteURI(t, strings.Replace(base, primary.Address(), strings.Join(hosts, ","), 1)+"?target_session_attrs="+value)
				db, name := d.Open(t), fmt.Sprint(value, hosts)
				var port int
				err := db.Pool().QueryRow(t.Context(), "SELECT inet_server_port()").Scan(&port)
				db.Close()
				if want == nil {
					require.Error(t, err, name)
					require.Equal(t, problem.ReadOnly, postgres.Classify(err).Code, name)
				} else {
					require.NoError(t, err, name)
					require.Equal(t, want.Port(), port, name)
				}
			}
		}
	}
	requireChoice(primary, lists...)
	requireChoice(nil, []string{standby.Address()})

	// The host that worked last still answers, but accepts no more writes.
	require.NoError(t, standby.Promote(t.Context()))
	database.Exec(t, d.Connect(t, "postgres"), "ALTER ROLE "+d.Role+" SET default_transaction_read_only = on")
	requireChoice(standby, lists...)

	require.NoError(t, primary.StopImmediate(t.Context()))
	requireChoice(standby, lists...)
	require.EqualValues(t, 1, silent.Accepted())
}
