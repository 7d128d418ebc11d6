//go:build verify

package cloudnativepg

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	writers = 4

	// createCounters gives each writer five keys.
	createCounters = `
CREATE TABLE counters AS
SELECT writer, format('key-%s-%s', writer, i) AS key, 0 AS n
FROM generate_series(0, $1::int - 1) AS writer, generate_series(1, 5) AS i`

	// writeEvents raises the counters of one writer's keys, and writes an event with each new value.
	// Whichever commits fail, a key's events must therefore count from 1 to its counter.
	writeEvents = `
WITH raised AS (UPDATE counters SET n = n + 1 WHERE writer = $1 RETURNING key, n),
     events AS (INSERT INTO outbox (key, payload) SELECT key, to_json(n) FROM raised)
SELECT max(n) FROM raised`
)

// application writes events through the primary's Service. It connects anew for each transaction,
// so that only the relays' sessions can delay a shutdown.
type application struct {
	t       *testing.T
	config  *pgx.ConnConfig
	cancel  context.CancelFunc
	writing sync.WaitGroup

	mu           sync.Mutex
	commits      int
	lastCommit   time.Time
	longestPause time.Duration
}

func startApplication(t *testing.T, uri, serviceIP string) *application {
	t.Helper()
	config, err := pgx.ParseConfig(uri)
	require.NoError(t, err)
	config.LookupFunc = func(context.Context, string) ([]string, error) { return []string{serviceIP}, nil }
	config.ConnectTimeout = 3 * time.Second
	ctx, cancel := context.WithCancel(t.Context())
	a := &application{t: t, config: config, cancel: cancel, lastCommit: time.Now()}
	require.NoError(t, a.connected(ctx, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, createCounters, pgx.QueryExecModeSimpleProtocol, writers)
		return err
	}))
	for writer := range writers {
		a.writing.Go(func() { a.write(ctx, writer) })
	}
	t.Cleanup(a.writing.Wait)
	return a
}

func (a *application) connected(ctx context.Context, do func(context.Context, *pgx.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := pgx.ConnectConfig(ctx, a.config)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }() // The outcome is known by now.
	return do(ctx, conn)
}

// write commits until ctx ends. It finishes its last transaction, so that none commits after stop.
func (a *application) write(ctx context.Context, writer int) {
	confirmed := 0
	for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
		var n int
		err := a.connected(context.WithoutCancel(ctx), func(ctx context.Context, conn *pgx.Conn) error {
			return conn.QueryRow(ctx, writeEvents, writer).Scan(&n)
		})
		if err != nil {
			continue // The pause is what counts.
		}
		assert.Greater(a.t, n, confirmed, "the database has lost a confirmed commit")
		confirmed = n
		a.noteCommit()
	}
}

func (a *application) noteCommit() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.longestPause = max(a.longestPause, time.Since(a.lastCommit))
	a.lastCommit = time.Now()
	a.commits++
}

// awaitCommits waits for a hundred more commits.
func (a *application) awaitCommits() {
	a.t.Helper()
	commits := func() int {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.commits
	}
	want := commits() + 100
	require.Eventually(a.t, func() bool { return commits() >= want }, patience, 100*time.Millisecond, "the application cannot commit")
}

// takeLongestPause returns the longest time between two commits since the last call.
func (a *application) takeLongestPause() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	pause := a.longestPause
	a.longestPause = 0
	return pause
}

// stop ends the load, and returns the payloads of each key's committed events, in order.
func (a *application) stop() map[string][]string {
	a.t.Helper()
	a.cancel()
	a.writing.Wait()
	committed := map[string][]string{}
	require.NoError(a.t, a.connected(a.t.Context(), func(ctx context.Context, conn *pgx.Conn) error {
		var key string
		var n int
		rows, _ := conn.Query(ctx, "SELECT key, generate_series(1, n) FROM counters") // ForEachRow returns the error.
		_, err := pgx.ForEachRow(rows, []any{&key, &n}, func() error {
			committed[key] = append(committed[key], strconv.Itoa(n))
			return nil
		})
		return err
	}))
	return committed
}
