package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// behindProxy returns a table, and a DB that reaches it through the proxy.
func behindProxy(t *testing.T, preset settings.Preset) (*outboxtest.Outbox, *postgres.DB, *testnet.Proxy) {
	o, proxy := outboxtest.NewOutbox(t, preset), testnet.NewProxy(t, database.Server(t).Address())
	o.WriteURI(t, proxy.URI(o.URI(o.Role)))
	return o, o.Open(t), proxy
}

func checkerOf(o *outboxtest.Outbox, db *postgres.DB) *schema.Checker {
	c := o.StoreConfig
	return schema.New(db, c.Table, c.Mapping, schema.Use{Order: c.Order, Retention: c.Retention})
}

// A health check may take 10 s, which is 33 round trips of 300 ms. The counts include logins with
// TLS and SCRAM.
func TestStartTakesFewRoundTrips(t *testing.T) {
	for _, preset := range []settings.Preset{settings.PresetQueue, settings.PresetRelayfleet} {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			o, db, proxy := behindProxy(t, preset)
			// Without a delay, a notice in the middle of a long request or the server's TLS close alert
			// would count as a round trip, although the client waits for neither.
			proxy.Delay(25*time.Millisecond, 0)
			o.Insert("a1")
			config := o.StoreConfig
			claims := rows.Config(config).ClaimedUntil
			if config.Mapping.ByShard() {
				claims = shards.Config(config).ClaimedUntil
			}
			owner := ownership.New(db, ownership.Config{Table: o.Table, Claims: claims})
			defer owner.End(t.Context())
			config.QueueOwnershipCheck = owner.QueueCheck
			var store outboxtest.Store
			if config.Mapping.ByShard() {
				byShard, err := shards.New(db, shards.Config(config))
				require.NoError(t, err)
				defer byShard.End()
				store = byShard
			} else {
				inRows, err := rows.New(db, rows.Config(config))
				require.NoError(t, err)
				store = inRows
			}
			step := func(name string, most int, run func()) {
				before := proxy.RoundTrips()
				run()
				t.Logf("%s: %d round trips", name, proxy.RoundTrips()-before)
				assert.LessOrEqual(t, proxy.RoundTrips()-before, most, name)
			}
			step("connect and check", 25, func() { require.NoError(t, checkerOf(o, db).Check(t.Context())) })
			step("own the table", 20, func() { require.NoError(t, owner.Keep(t.Context())) })
			step("claim the first event", 30, func() { require.Equal(t, "a1", outboxtest.Names(outboxtest.NewRelay(t, store).Claim())) })
			step("all checks", 38, func() {
				_, err := checkerOf(o, db).CheckAll(t.Context())
				require.NoError(t, err)
			})
		})
	}
}

// A busy CPU slows a login down just as distance does.
func TestTimeoutAfterASlowLoginGuessesNoCause(t *testing.T) {
	t.Parallel()
	_, db, proxy := behindProxy(t, settings.PresetQueue)
	proxy.Delay(60*time.Millisecond, 0)
	require.NoError(t, db.Refresh(t.Context()))
	err := db.HandleError(context.DeadlineExceeded)
	requireCode(t, problem.Unreachable, err)
	require.EqualError(t, err, context.DeadlineExceeded.Error())
}
