package load_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

func TestStaleWritesAreDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.tables.Watch(t.Context()))
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 1))
	name := "relay" + time.Now().Format("150405000000")
	require.NoError(t, server.CreateRole(t.Context(), name))
	_, err := f.pool.Exec(t.Context(), `GRANT USAGE ON SCHEMA shop TO `+name+`; GRANT SELECT, UPDATE ON shop.outbox TO `+name)
	require.NoError(t, err)
	config := f.pool.Config().ConnConfig.Copy()
	config.User, config.Password = name, server.Password(name)
	conn, err := pgx.ConnectConfig(t.Context(), config)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	as := func(client, set string) {
		_, err := conn.Exec(t.Context(), "SET application_name = '"+client+"'; UPDATE shop.outbox SET "+set)
		require.NoError(t, err)
	}
	check := func() load.Verdict { // Not Await: no consumer runs.
		v, err := load.Checker{Tables: f.tables}.Check(t.Context())
		require.NoError(t, err)
		return v
	}
	claim := func(lease string) string {
		return "status = 'INPROGRESS', generation = generation + 1, claim_token = gen_random_uuid(), lease_until = now() + interval '" + lease + "'"
	}
	const (
		sent  = "status = 'SENT', lease_until = NULL"
		ready = "status = 'READY', lease_until = NULL, claim_token = NULL"
		fail  = "status = 'FAILED', lease_until = NULL, failed_at = now()"
	)
	for _, write := range []struct {
		client, set string
		stale       int64
	}{
		{"a", claim("1 hour"), 0},
		{"a", "lease_until = now() + interval '1 hour'", 0},
		{"a", ready, 0},
		{"a", claim("1 hour"), 0},
		{"a", fail, 0},
		{"b", ready + ", failed_at = NULL, generation = generation + 1", 0}, // A replay.
		{"b", sent, 1}, // The row is not claimed.
		{"b", ready, 2},
		{"a", claim("1 hour"), 2},
		{"b", "lease_until = now() + interval '1 minute'", 3}, // Client a holds the claim.
		{"b", claim("1 hour"), 4},
		{"b", claim("-1 s"), 5},
		{"b", sent, 6}, // The lease has ended.
		{"b", ready, 7},
		{"a", claim("-1 s"), 7},
		{"b", claim("1 hour"), 7}, // Taken over.
		{"b", sent, 7},
	} {
		as(write.client, write.set)
		require.Equal(t, write.stale, check().StaleWrites, "%s: %s", write.client, write.set)
	}
	require.ErrorContains(t, check().Err(), "7 rows were written by relays that no longer held them")
	violations, err := load.Checker{Tables: f.tables}.Between(t.Context(), []time.Time{time.Now().Add(-time.Hour), time.Now()})
	require.NoError(t, err)
	require.Equal(t, []load.Wrong{{Lost: 1, StaleWrites: 7}, {}}, violations)
}
