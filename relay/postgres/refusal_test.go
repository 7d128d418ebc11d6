package postgres_test

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestRefusedConnectionLeavesTheWorkToTheOpenOne(t *testing.T) {
	for change, refusesLogin := range map[string]bool{"PASSWORD 'next'": true, "NOLOGIN": true, "CONNECTION LIMIT 1": false} {
		t.Run(change, func(t *testing.T) {
			t.Parallel()
			d := database.New(t)
			server := testnet.NewProxy(t, database.Server(t).Address())
			d.WriteURI(t, server.URI(d.URI(d.Role)))
			config, warned := d.Config(), make(chan struct{})
			config.Log = slog.New(slog.NewTextHandler(onWrite(sync.OnceFunc(func() { close(warned) })), nil))
			db, super := database.Open(t, config), d.Connect(t, "postgres")
			_, release, err := db.Acquire(t.Context())
			require.NoError(t, err)
			database.Exec(t, super, "ALTER ROLE "+d.Role+" "+change)

			const callers, statements = 4, 25
			var running sync.WaitGroup
			for range callers {
				running.Go(func() {
					for range statements {
						_, err := postgres.QueryRows[struct{ N int }](t.Context(), db, "SELECT 1 AS n")
						assert.NoError(t, err)
					}
				})
			}
			select {
			case <-warned:
			case <-time.After(waitTimeout):
				t.Error("the refusal is not logged")
			}
			release()
			running.Wait()
			require.Less(t, server.Accepted(), int64(statements), "a refused login is not tried for each statement")

			require.Equal(t, refusesLogin, db.RecentRefusal() == nil, "each refusal has one warning")
			if refusesLogin {
				requireCode(t, problem.AuthenticationFailed, db.Refresh(t.Context()))
				database.Exec(t, super, "ALTER ROLE "+d.Role+" LOGIN PASSWORD "+postgres.Literal(database.Server(t).Password(d.Role)))
			}
			require.NoError(t, db.Refresh(t.Context()))

			database.Exec(t, super, "ALTER ROLE "+d.Role+" NOLOGIN")
			db.Reconnect()
			_, _, err = db.Acquire(t.Context())
			require.ErrorContains(t, err, "not permitted to log in", "without an open connection it is an outage")
		})
	}
}

func TestLookupThatHangsLeavesTheWorkToTheOpenConnection(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	config, warned := d.Config(), make(chan struct{})
	config.Log = slog.New(slog.NewTextHandler(onWrite(sync.OnceFunc(func() { close(warned) })), nil))
	db := database.Open(t, config)
	_, release, err := db.Acquire(t.Context())
	require.NoError(t, err)
	db.SetLookup(func(ctx context.Context, host string) ([]string, error) {
		<-ctx.Done()
		return nil, &net.DNSError{Err: "i/o timeout", Name: host, IsTimeout: true}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	go func() {
		defer release()
		select {
		case <-warned:
			time.Sleep(200 * time.Millisecond) // The caller must wait for the connection.
		case <-ctx.Done():
		}
	}()
	_, err = postgres.QueryRows[struct{ N int }](ctx, db, "SELECT 1 AS n")
	require.NoError(t, err)
	require.Equal(t, []string{problem.DetailDNS}, db.RecentRefusal().Details)
}

func TestSmartShutdownIsKnownUntilAConnectionWorks(t *testing.T) {
	t.Parallel()
	d := database.NewEmptyOn(t, database.StartServer(t), outbox.Table{Schema: "public"})
	proxy := testnet.NewProxy(t, d.Server.Address())
	d.WriteURI(t, proxy.URI(d.URI(d.Role)))
	db := d.Open(t)
	query := func() {
		_, err := postgres.QueryRows[struct{ N int }](t.Context(), db, "SELECT 1 AS n")
		assert.NoError(t, err)
	}
	_, release, err := db.Acquire(t.Context())
	require.NoError(t, err)
	require.NoError(t, d.Server.Process().Signal(syscall.SIGTERM))
	assert.Eventually(t, func() bool {
		conn, err := d.Server.Connect(t.Context(), d.Name)
		return err != nil || conn.Close(t.Context()) != nil
	}, waitTimeout, 10*time.Millisecond)
	assert.Nil(t, db.RecentRefusal(), "the pool has needed no connection yet")

	var running sync.WaitGroup
	running.Go(query)
	assert.Eventually(t, func() bool { return db.RecentRefusal() != nil }, waitTimeout, 10*time.Millisecond)
	release()
	running.Wait()
	attempts := proxy.Accepted()
	require.NoError(t, db.Refresh(t.Context()))
	requireStep(t, db.RecentRefusal(), problem.Unreachable, problem.DetailNotAccepting, "takes no logins")
	require.Equal(t, attempts, proxy.Accepted(), "nothing probes the server")

	require.NoError(t, d.Server.Restart(t.Context()))
	db.Reconnect()
	query()
	require.Nil(t, db.RecentRefusal())
}

type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}
