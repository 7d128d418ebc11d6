package ownership_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

func TestMain(m *testing.M) { database.Main(m) }

const (
	waitTimeout  = 30 * time.Second
	pollInterval = 10 * time.Millisecond
	absence      = 300 * time.Millisecond
)

// relay has only the ownership part of a real relay.
type relay struct {
	*testing.T
	*ownership.Ownership
	db *postgres.DB
}

func noClaims(context.Context, postgres.Querier, bool) (now, until time.Time, err error) {
	return time.Now(), time.Time{}, nil
}

func newRelay(t *testing.T, d database.Database, fleet, configHash uint32, change ...func(*ownership.Config)) relay {
	t.Helper()
	return relayOn(t, d.Open(t), d, fleet, configHash, change...)
}

func relayOn(t *testing.T, db *postgres.DB, d database.Database, fleet, configHash uint32, change ...func(*ownership.Config)) relay {
	t.Helper()
	require.NoError(t, db.Refresh(t.Context()))
	config := ownership.Config{Table: d.Table, Fleet: fleet, ConfigHash: configHash, Absence: absence, Claims: noClaims}
	for _, c := range change {
		c(&config)
	}
	o := ownership.New(db, config)
	t.Cleanup(func() { o.End(context.Background()) })
	return relay{t, o, db}
}

func (r relay) requireOwns() {
	r.Helper()
	require.NoError(r, r.Keep(r.Context()))
}

func (r relay) requireRefused(code problem.Code, details ...string) {
	r.Helper()
	p := postgres.Classify(r.Keep(r.Context()))
	require.NotNil(r, p)
	require.Equal(r, code, p.Code, "%v", p)
	if len(details) > 0 {
		require.Equal(r, details, p.Details)
	}
}

// awaitOwns retries Keep, and accepts only the given code until it succeeds.
func (r relay) awaitOwns(meanwhile problem.Code) {
	r.Helper()
	for until := time.Now().Add(waitTimeout); time.Now().Before(until); time.Sleep(pollInterval) {
		p := postgres.Classify(r.Keep(r.Context()))
		if p == nil {
			return
		}
		require.Equal(r, meanwhile, p.Code, "%v", p)
	}
	require.Fail(r, "the relay never acquired the table")
}

// claim runs statements as a claim does.
func (r relay) claim(ctx context.Context, statements ...string) error {
	conn, err := r.db.Pool().Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	batch := &pgx.Batch{}
	r.QueueCheck(batch)
	for _, s := range statements {
		batch.Queue(s)
	}
	return r.db.Flush(ctx, conn, batch)
}

func (r relay) requireClaims() {
	r.Helper()
	require.NoError(r, r.claim(r.Context(), "SELECT 1"))
}

func (r relay) requireClaimsNothing() {
	r.Helper()
	require.Equal(r, problem.TableNotOwned, postgres.Classify(r.claim(r.Context(), "SELECT 1")).Code)
}

func TestSecondFleetIsRefusedUntilOwnerLeaves(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	first, second := newRelay(t, d, 1, 7), newRelay(t, d, 1, 7)
	other := newRelay(t, d, 0xa1, 7)
	first.requireClaimsNothing()
	first.requireOwns()
	second.requireOwns()
	first.requireClaims()
	second.requireClaims()
	other.requireRefused(problem.TableOwnedBy, "00000001") // The owner's tag.
	other.requireClaimsNothing()

	first.End(t.Context())
	first.requireClaimsNothing()
	second.requireOwns()
	other.requireRefused(problem.TableOwnedBy)
	second.End(t.Context())
	other.requireRefused(problem.TableOwnedBy) // It may be about to come back.
	first.requireOwns()
	time.Sleep(absence)
	other.requireRefused(problem.TableOwnedBy)

	gone := time.Now()
	first.End(t.Context())
	other.awaitOwns(problem.TableOwnedBy)
	require.Greater(t, time.Since(gone), absence)
	first.requireRefused(problem.TableOwnedBy)
}

func TestConcurrentFleetsElectOneOwner(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	var all []relay
	for i := range 12 {
		all = append(all, newRelay(t, d, uint32(i%4), 7))
	}
	for range 5 {
		owns := make([]bool, len(all))
		begin := make(chan struct{})
		var starting sync.WaitGroup
		for i, r := range all {
			starting.Go(func() {
				<-begin
				owns[i] = r.Keep(t.Context()) == nil
			})
		}
		close(begin)
		starting.Wait()
		fleets := map[int]int{}
		for i, yes := range owns {
			if yes {
				fleets[i%4]++
			}
		}
		require.Len(t, fleets, 1, "%v", owns)
		for i := range all {
			all[i].End(t.Context())
			all[i] = newRelay(t, d, uint32(i%4), 7) // Forget the previous owner.
		}
	}
}

func TestClaimFailsAfterOwnershipSessionEnds(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	first := newRelay(t, d, 1, 7)
	first.requireOwns()
	d.TerminateLockHolders(t)
	first.requireClaimsNothing()
	other := newRelay(t, d, 2, 7)
	other.requireOwns()
	first.requireClaimsNothing()
	first.requireRefused(problem.TableOwnedBy)
	other.requireClaims()
	other.End(t.Context())
	first.awaitOwns(problem.TableOwnedBy)
	first.requireClaims()
}

// A relay can stop while Keep waits for the session. It still needs that session to tell the others
// that it releases the wake lock.
func TestCancelledKeepLeavesTheSessionOpen(t *testing.T) {
	t.Parallel()
	r := newRelay(t, database.New(t), 1, 1)
	r.requireOwns()
	ctx, cancel := context.WithCancel(t.Context())
	kept := make(chan error, 1)
	require.True(t, r.WithSession(func(*pgx.Conn) {
		go func() { kept <- r.Keep(ctx) }()
		cancel()
	}))
	require.ErrorIs(t, <-kept, context.Canceled)
	require.True(t, r.WithSession(func(conn *pgx.Conn) { require.NoError(t, conn.Ping(t.Context())) }), "the session has ended")
}

// The pool may use up the role's connection limit while the ownership session is down.
func TestOwnershipSessionReconnectsAtConnectionLimit(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" CONNECTION LIMIT 3")
	r := newRelay(t, d, 1, 7)
	r.requireOwns()
	d.TerminateLockHolders(t)
	var conns []*pgxpool.Conn
	for range 3 {
		conn, err := r.db.Pool().Acquire(t.Context())
		require.NoError(t, err)
		conns = append(conns, conn)
	}
	for _, conn := range conns {
		conn.Release()
	}
	r.awaitOwns(problem.DatabaseFailed)
}

func TestTakeoverWaitsForRunningClaim(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	// The claim has to wait until the other relay is refused, which can outlast the default timeouts
	// on a busy machine.
	config := d.Config()
	config.LockTimeout, config.StatementTimeout = time.Minute, time.Minute
	first := relayOn(t, database.Open(t, config), d, 1, 7)
	first.requireOwns()
	database.Exec(t, d.Owner, "SELECT pg_advisory_lock(42)")
	claimed := make(chan error, 1)
	go func() { claimed <- first.claim(t.Context(), "SELECT pg_advisory_xact_lock(42)") }()
	require.Eventually(t, func() bool {
		return database.Query[int](t, d.Owner, "SELECT count(*)::int FROM pg_locks WHERE objid = 42 AND NOT granted") == 1
	}, waitTimeout, pollInterval)
	d.TerminateLockHolders(t)
	other := newRelay(t, d, 2, 7)
	other.requireRefused(problem.RelaysOfBefore)
	database.Exec(t, d.Owner, "SELECT pg_advisory_unlock(42)")
	require.NoError(t, <-claimed)
	other.awaitOwns(problem.RelaysOfBefore)
}

func TestNewConfigHashWaitsForPreviousRelaysAndLeases(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	var mu sync.Mutex
	until := time.Now().Add(time.Hour)
	claims := func(c *ownership.Config) {
		c.Claims = func(context.Context, postgres.Querier, bool) (time.Time, time.Time, error) {
			mu.Lock()
			defer mu.Unlock()
			return time.Now(), until, nil
		}
	}
	previous, previousPeer := newRelay(t, d, 1, 7), newRelay(t, d, 1, 7, claims)
	next, nextPeer := newRelay(t, d, 1, 8, claims), newRelay(t, d, 1, 8)
	previous.requireOwns()
	next.requireRefused(problem.RelaysOfBefore)
	previousPeer.requireOwns() // A relay that joins its peers does not wait for leases.
	previous.End(t.Context())
	next.requireRefused(problem.RelaysOfBefore)
	previousPeer.End(t.Context())
	next.requireRefused(problem.RelaysOfBefore) // Their claims are alive.
	mu.Lock()
	until = time.Now().Add(200 * time.Millisecond)
	end := until
	mu.Unlock()
	next.requireRefused(problem.RelaysOfBefore)
	mu.Lock()
	until = time.Now().Add(time.Hour) // A later lease of another poller.
	mu.Unlock()
	next.awaitOwns(problem.RelaysOfBefore)
	require.False(t, time.Now().Before(end))
	previous.requireRefused(problem.RelaysOfBefore)
	nextPeer.requireOwns()
}

func TestOwnershipCoversPartitions(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE TABLE parts (n int) PARTITION BY RANGE (n);
		CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (n);
		CREATE TABLE lowest PARTITION OF low FOR VALUES FROM (0) TO (5);
		CREATE TABLE high PARTITION OF parts FOR VALUES FROM (10) TO (20)`)
	of := func(fleet uint32, table string) relay {
		return newRelay(t, d, fleet, fleet, func(c *ownership.Config) { c.Table.Name = table })
	}
	whole, high, lowest := of(1, "parts"), of(2, "high"), of(3, "lowest")
	whole.requireOwns()
	high.requireRefused(problem.TableOwnedBy)
	lowest.requireRefused(problem.TableOwnedBy)
	whole.End(t.Context())
	high.awaitOwns(problem.TableOwnedBy)
	lowest.awaitOwns(problem.TableOwnedBy) // They share no row.
	whole.requireRefused(problem.TableOwnedBy)
	lowest.End(t.Context())
	whole.requireRefused(problem.TableOwnedBy)
	of(4, "low").requireOwns()
	of(1, "absent").requireRefused(problem.TableMissing)
}

// Tables of one name in two databases of a server are two tables.
func TestOwnershipIsPerDatabase(t *testing.T) {
	t.Parallel()
	one, two := database.New(t), database.New(t)
	newRelay(t, one, 1, 7).requireOwns()
	newRelay(t, two, 2, 7).requireOwns()
	newRelay(t, one, 2, 7).requireRefused(problem.TableOwnedBy)
}

// Relays claim continuously while sessions are terminated and relays restart.
func TestIncompatibleClaimsNeverOverlap(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "CREATE TABLE claims (who int, begun timestamptz, ended timestamptz); GRANT ALL ON claims TO "+d.Role)
	kinds := []struct{ fleet, configHash uint32 }{{1, 7}, {1, 8}, {2, 7}}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var working sync.WaitGroup
	for i := range 3 * len(kinds) {
		kind := i % len(kinds)
		r := newRelay(t, d, kinds[kind].fleet, kinds[kind].configHash, func(c *ownership.Config) { c.Absence = 0 })
		record := "WITH begun AS MATERIALIZED (SELECT clock_timestamp() AS at), slept AS MATERIALIZED (SELECT at, pg_sleep(random() * 0.02) FROM begun) " +
			"INSERT INTO claims SELECT " + string(rune('0'+kind)) + ", at, clock_timestamp() FROM slept"
		working.Go(func() {
			for ctx.Err() == nil {
				_ = r.Keep(ctx) // The result is ignored: the guard alone must be enough.
				for range rand.IntN(20) {
					_ = r.claim(context.WithoutCancel(ctx), record)
				}
				if rand.IntN(4) == 0 {
					r.End(ctx)
				}
			}
		})
	}
	claimants := func() int { return database.Query[int](t, d.Owner, "SELECT count(DISTINCT who)::int FROM claims") }
	// A busy machine may need more than five seconds until each kind has had its turn.
	for begin := time.Now(); ctx.Err() == nil && (time.Since(begin) < 5*time.Second || claimants() < len(kinds)); {
		time.Sleep(50 * time.Millisecond)
		d.TerminateLockHolders(t)
	}
	cancel()
	working.Wait()
	require.Equal(t, len(kinds), claimants(), "every fleet and config hash has claimed")
	require.Zero(t, database.Query[int](t, d.Owner,
		"SELECT count(*)::int FROM claims AS a JOIN claims AS b ON a.who < b.who AND a.begun < b.ended AND b.begun < a.ended"))
	t.Log("claims:", database.Query[int](t, d.Owner, "SELECT count(*)::int FROM claims"))
}

// No fleet is refused, and existing leases are awaited once.
func TestTransactionPoolingTakesNoOwnershipLocks(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	pooler := pgbouncer.StartForTest(t, database.Server(t), pgbouncer.Options{Roles: []string{d.Role}, PoolSize: 3})
	d.WriteURI(t, pooler.URI(d.Name, d.Role))
	config := d.Config()
	config.Pooling = settings.PoolingTransaction
	var until time.Time
	claims := func(c *ownership.Config) {
		c.Claims = func(context.Context, postgres.Querier, bool) (time.Time, time.Time, error) {
			if until.IsZero() {
				until = time.Now().Add(200 * time.Millisecond)
			}
			return time.Now(), until, nil
		}
	}
	one, two := relayOn(t, database.Open(t, config), d, 1, 7), relayOn(t, database.Open(t, config), d, 2, 8, claims)
	one.requireOwns()
	two.requireRefused(problem.RelaysOfBefore)
	two.awaitOwns(problem.RelaysOfBefore)
	one.requireClaims()
	two.requireClaims()
	require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*)::int FROM pg_locks WHERE locktype = 'advisory' "+
		"AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"), "no lock remains in pooled sessions")
}
