package replay_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/replay"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

func TestMain(m *testing.M) { database.Main(m) }

// failedRows insert $1 rows of a preset that have failed, one after the other.
var failedRows = map[string]string{
	"Relayfleet": `INSERT INTO outbox (event_id, status, failed_at, last_error)
		SELECT gen_random_uuid(), 'FAILED', now() - (3600 - n) * interval '1 s', 'refused' FROM generate_series(1, $1::int) AS n`,
	"Queue": `INSERT INTO outbox (event_id, failed_at, last_error)
		SELECT gen_random_uuid(), now() - (3600 - n) * interval '1 s', 'refused' FROM generate_series(1, $1::int) AS n`,
	"StatusCodes": `INSERT INTO outbox (event_id, send_status, next_attempt_at, last_error, payload)
		SELECT gen_random_uuid(), 3, now() - (3600 - n) * interval '1 s', 'refused', '{}' FROM generate_series(1, $1::int) AS n`,
	"Token": `INSERT INTO outbox (event_id, status, next_attempt_at, last_error, payload)
		SELECT gen_random_uuid(), 'FAILED', now() - (3600 - n) * interval '1 s', 'refused', '{}' FROM generate_series(1, $1::int) AS n`,
	"Debezium": `INSERT INTO outbox (id, status, failed_at, last_error, payload, aggregatetype, aggregateid, type)
		SELECT gen_random_uuid(), 'FAILED', now() - (3600 - n) * interval '1 s', 'refused', '{}', 'order', '7', 'Placed' FROM generate_series(1, $1::int) AS n`,
}

// open makes a table with n FAILED rows that notes each time a row is changed.
func open(t *testing.T, preset string, n int) database.Database {
	t.Helper()
	d := database.NewPreset(t, preset, outbox.Table{Schema: "public", Name: "outbox"})
	database.Exec(t, d.Owner, failedRows[preset], n)
	database.Exec(t, d.Owner, fmt.Sprintf(`CREATE TABLE changes (event text);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN INSERT INTO changes VALUES (NEW.%s); RETURN NEW; END $$;
		CREATE TRIGGER notes AFTER UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION note()`, d.Mapping.EventID))
	return d
}

func store(t *testing.T, d database.Database) replay.Store {
	t.Helper()
	if d.Mapping.ByShard() {
		s, err := shards.New(d.Open(t), shards.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute})
		require.NoError(t, err)
		return s
	}
	s, err := rows.New(d.Open(t), rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute})
	require.NoError(t, err)
	return s
}

func config(s replay.Store) replay.Config {
	return replay.Config{
		Store: s, Limit: 1000, RowsPerSecond: 100_000, Execute: true, Replay: sqlstore.Replay{
			Selection: sqlstore.Selection{Before: time.Now().Add(-time.Second)}, Request: []byte("a request"), Reason: "fixed", RequestedBy: "alice",
		},
	}
}

var errDied = errors.New("the process has died")

// crashingStore fails at its n-th batch, before or after the commit.
type crashingStore struct {
	replay.Store
	left  int
	after bool
	// size cuts batches, so that there are many.
	size int
}

func (m *crashingStore) Find(ctx context.Context, r sqlstore.Replay, limit int64) ([]sqlstore.RowKey, error) {
	return m.Store.Find(ctx, r, min(limit, int64(m.size)))
}

func (m *crashingStore) Replay(ctx context.Context, r sqlstore.Replay, keys []sqlstore.RowKey) ([]sqlstore.RowKey, error) {
	m.left--
	if m.left < 0 && !m.after {
		return nil, errDied
	}
	done, err := m.Store.Replay(ctx, r, keys)
	if m.left < 0 && err == nil {
		err = errDied
	}
	return done, err
}

// A run dies again and again, and the next one goes on: no row is done twice, none is
// left out.
func TestCrashingRunsReplayEachRowOnce(t *testing.T) {
	for preset := range failedRows {
		t.Run(preset, func(t *testing.T) {
			const all = 200
			d := open(t, preset, all)
			s := store(t, d)
			crashes := 0
			for {
				run := replay.New(config(&crashingStore{Store: s, left: rand.IntN(4), after: rand.IntN(2) == 0, size: 7}))
				err := run.Once(t.Context())
				require.EqualValues(t, all, *run.Progress().Selected)
				if err == nil {
					require.EqualValues(t, all, *run.Progress().Replayed)
					require.Zero(t, *run.Progress().Skipped)
					break
				}
				require.ErrorIs(t, err, errDied)
				crashes++
				if crashes == 15 { // The rest in one go.
					require.NoError(t, replay.New(config(s)).Once(t.Context()))
					break
				}
			}
			require.Positive(t, crashes)
			require.EqualValues(t, all, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
			require.EqualValues(t, all, database.Query[int64](t, d.Owner, "SELECT count(DISTINCT event) FROM changes"))
			require.EqualValues(t, all, database.Query[int64](t, d.Owner,
				"SELECT count(*) FROM relayfleet_replay JOIN changes USING (event) WHERE reason = 'fixed' AND previous_error = 'refused'"))

			// As in a rebuilt cluster, only the database knows the replay.
			again := replay.New(config(s))
			require.NoError(t, again.Once(t.Context()))
			require.EqualValues(t, all, *again.Progress().Replayed)
			require.EqualValues(t, all, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
		})
	}
}

func TestDryRunChangesNoRow(t *testing.T) {
	d := open(t, "Relayfleet", 30)
	c := config(store(t, d))
	c.Execute, c.Limit = false, 25
	run := replay.New(c)
	require.NoError(t, run.UntilDone(t.Context()))
	p := run.Progress()
	require.True(t, p.Done)
	require.EqualValues(t, 25, *p.Selected)
	require.Nil(t, p.Skipped)
	require.Len(t, p.Sample, report.MaxSample)
	require.Equal(t, strconv.FormatInt(database.Query[int64](t, d.Owner, "SELECT id FROM outbox ORDER BY failed_at LIMIT 1"), 10), p.Sample[0])
	require.Zero(t, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
}

// The limit is that of all runs together, and takes the oldest.
func TestTheLimitHoldsOverAllRuns(t *testing.T) {
	d := open(t, "Relayfleet", 30)
	s := store(t, d)
	c := config(&crashingStore{Store: s, left: 1, size: 4})
	c.Limit = 10
	require.ErrorIs(t, replay.New(c).Once(t.Context()), errDied)
	c.Store = s
	run := replay.New(c)
	require.NoError(t, run.Once(t.Context()))
	require.EqualValues(t, 10, *run.Progress().Selected)
	require.EqualValues(t, 10, *run.Progress().Replayed)
	require.EqualValues(t, 10, database.Query[int64](t, d.Owner, "SELECT count(*) FROM (SELECT status FROM outbox ORDER BY id LIMIT 10) AS oldest WHERE status = 'READY'"))
	require.EqualValues(t, 10, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
}

func TestARunWaitsForTheAuditTable(t *testing.T) {
	d := open(t, "Relayfleet", 3)
	database.Exec(t, d.Owner, "DROP TABLE relayfleet_replay")
	c := config(store(t, d))
	recordRetry := make(chan error, 100)
	c.OnRetry = func(err error) { recordRetry <- err }
	run := replay.New(c)
	var runs sync.WaitGroup
	runs.Go(func() { require.NoError(t, run.UntilDone(t.Context())) })
	require.ErrorContains(t, <-recordRetry, "relayfleet schema apply")
	require.Equal(t, problem.AuditTableMissing, run.Progress().Waiting.Code)
	require.Zero(t, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
	database.Exec(t, d.Owner, tablesql.AuditTable(d.Table, d.Mapping)+tablesql.Grants(d.Table, d.Mapping, d.Role))
	runs.Wait()
	require.EqualValues(t, 3, *run.Progress().Replayed)
	require.Nil(t, run.Progress().Waiting)
}

// memoryStore is an outbox in which every tenth row changes concurrently.
type memoryStore struct {
	rows int
	now  []time.Time
	// heldUntil is when rows can be changed.
	heldUntil time.Time
	// outcomes are returned in turn, and the last one for good.
	outcomes []sqlstore.Outcome
}

func (f *memoryStore) Outcome(context.Context, sqlstore.Replay) (outcome sqlstore.Outcome, err error) {
	if len(f.outcomes) > 0 {
		outcome = f.outcomes[0]
	}
	if len(f.outcomes) > 1 {
		f.outcomes = f.outcomes[1:]
	}
	return outcome, nil
}

func (f *memoryStore) Begin(context.Context, sqlstore.Replay) (int64, error) { return 0, nil }

func (f *memoryStore) Remaining(_ context.Context, _ sqlstore.Replay, limit int64) (int64, error) {
	return min(int64(f.rows), limit), nil
}

func (f *memoryStore) Find(_ context.Context, _ sqlstore.Replay, limit int64) ([]sqlstore.RowKey, error) {
	return make([]sqlstore.RowKey, min(int64(f.rows), limit)), nil
}

func (f *memoryStore) Replay(_ context.Context, _ sqlstore.Replay, keys []sqlstore.RowKey) ([]sqlstore.RowKey, error) {
	if time.Now().Before(f.heldUntil) {
		return nil, nil
	}
	f.rows -= len(keys)
	f.now = append(f.now, time.Now())
	return keys[len(keys)/10:], nil
}

// slowStore times out on more than ten rows.
type slowStore struct{ memoryStore }

func (s *slowStore) Replay(ctx context.Context, r sqlstore.Replay, keys []sqlstore.RowKey) ([]sqlstore.RowKey, error) {
	if len(keys) > 10 {
		return nil, context.DeadlineExceeded
	}
	time.Sleep(time.Duration(len(keys)) * 500 * time.Millisecond)
	return s.memoryStore.Replay(ctx, r, keys)
}

func TestReplayTakesFewerRowsAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		outbox := &slowStore{memoryStore{rows: 600}}
		require.NoError(t, replay.New(config(outbox)).UntilDone(ctx))
		require.Zero(t, outbox.rows)
	})
}

func TestReplayKeepsRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outbox := &memoryStore{rows: 150_000}
		c := config(outbox)
		c.Limit, c.RowsPerSecond = 1_000_000, 1000
		run, began := replay.New(c), time.Now()
		require.NoError(t, run.Once(t.Context()))
		for i, at := range outbox.now {
			require.GreaterOrEqual(t, at.Sub(began), time.Duration(i)*500*time.Millisecond-time.Millisecond)
		}
		require.InDelta(t, 150, time.Since(began).Seconds(), 1)
		require.EqualValues(t, 150_000, *run.Progress().Selected, "more than fit into a page")
		require.EqualValues(t, 15_000, *run.Progress().Skipped)
	})
}

// It ends between two batches, and the batch that has begun is counted.
func TestReplayStopsBetweenBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outbox := &memoryStore{rows: 10_000}
		c := config(outbox)
		c.Limit, c.RowsPerSecond = 10_000, 100
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second+time.Millisecond)
		defer cancel()
		run := replay.New(c)
		require.ErrorIs(t, run.UntilDone(ctx), context.DeadlineExceeded)
		require.False(t, run.Progress().Done)
		require.EqualValues(t, 90*len(outbox.now), *run.Progress().Replayed)
		require.Less(t, len(outbox.now), 12)
	})
}

func TestRunWaitsForHeldRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := config(&memoryStore{rows: 5, heldUntil: time.Now().Add(time.Minute)})
		c.HeldFor = 40 * time.Second
		require.ErrorContains(t, replay.New(c).Once(t.Context()), "cannot be changed")
		require.NoError(t, replay.New(c).Once(t.Context()))
	})
}

func TestRunFollowsItsEventsWhileRelaysMakeProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := config(&memoryStore{rows: 5, outcomes: []sqlstore.Outcome{{Pending: 5}, {Pending: 5}, {Failed: 1, Pending: 3}, {Failed: 2, Pending: 1}}})
		c.QuietFor = 3 * time.Second
		run, began := replay.New(c), time.Now()
		require.NoError(t, run.Once(t.Context()))
		require.Equal(t, []int64{2, 1}, []int64{*run.Progress().FailedAgain, *run.Progress().Pending})
		require.Less(t, time.Since(began), 5*time.Second)
	})
}

// Preset Debezium takes its topics from a template.
func TestMarkOnEveryPreset(t *testing.T) {
	for preset := range failedRows {
		t.Run(preset, func(t *testing.T) {
			d := open(t, preset, 3)
			c := config(store(t, d))
			require.NoError(t, replay.New(c).Once(t.Context()))
			c.Replay.Request, c.Replay.Waiting, c.Replay.Before = []byte("a mark"), true, database.Query[time.Time](t, d.Owner, "SELECT now()")
			for _, topic := range []string{"another", map[string]string{"Debezium": "outbox.event.order"}[preset]} {
				c.Replay.Topics = []string{topic}
				run := replay.New(c)
				require.NoError(t, run.Once(t.Context()))
				require.Equal(t, topic != "another", *run.Progress().Replayed == 3)
			}
			require.EqualValues(t, 6, database.Query[int64](t, d.Owner, "SELECT count(*) FROM changes"))
		})
	}
}
