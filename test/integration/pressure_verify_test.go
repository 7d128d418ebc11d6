//go:build verify

//verify:check load/pressure

package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// These tests take minutes. They assert counts and ratios within one run, never absolute speed.

// newPressureFleet adds the recommended memory limit, the indexes of all ordering modes and stale
// write detection.
func newPressureFleet(t *testing.T) *fleet {
	t.Helper()
	return newPressureFleetOn(t, sharedDatabase(t))
}

func newPressureFleetOn(t *testing.T, server *pgserver.Server) *fleet {
	t.Helper()
	f := newRowsFleetOn(t, server)
	f.Settings.BatchSize, f.Settings.MaxBytesInFlight = 500, 32*mebibyte
	f.memory = memoryFor(f.Settings.MaxBytesInFlight)
	for _, o := range []sqlstore.Order{{ByKey: true, Halt: true}, {ByPriority: true}} {
		f.createOrderIndexes(o)
	}
	require.NoError(t, f.Tables.Watch(t.Context()))
	return f
}

// onInsert runs PL/pgSQL assignments on every new row.
func (f *fleet) onInsert(assign string) {
	f.t.Helper()
	f.exec(`CREATE FUNCTION arrange() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ` + assign + ` RETURN NEW; END $$;
		CREATE TRIGGER arrange BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION arrange()`)
}

// 3% of the events cannot be published, for three different reasons. All others must be sent on
// their first claim.
func TestPressureOfBadEventsAmongGoodOnes(t *testing.T) {
	f := newPressureFleet(t)
	require.NoError(t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": "20000"}))
	f.Settings.Retry = settings.Retry{MaxAttempts: 2, MaxAgeSeconds: new(0), BackoffSeconds: 1, MaxBackoffSeconds: 1}
	f.consume()
	f.onInsert(`NEW.priority := trunc(random() * 100);
		CASE NEW.priority
			WHEN 1 THEN NEW.topic := 'not a topic';
			WHEN 2 THEN NEW.payload := NEW.payload ||
				(SELECT string_agg(uuid_send(gen_random_uuid()), '') FROM generate_series(1, 2000)); -- It does not shrink.
			WHEN 3 THEN NEW.topic := 'nowhere';
			ELSE NULL;
		END CASE;`)
	first, second := f.start(), f.start()
	age := f.watchAge(first, second)
	stop := f.produceSteadily(1000)
	time.Sleep(20 * time.Second)
	stop()
	bad := f.count("priority IN (1, 2, 3)")
	require.Greater(t, bad, int64(100))
	v := f.awaitVerdict(bad)
	t.Log(v)
	require.NoError(t, v.Err())
	require.Equal(t, bad, f.count("status = 'FAILED' AND priority IN (1, 2, 3)"))
	require.Zero(t, f.count("status = 'SENT' AND generation > 1"), "a good event that was claimed twice")
	require.Zero(t, f.count("status = 'SENT' AND attempts > 1"), "a good event that has lost an attempt")
	age.requireAccurate()
	first.requireWithinMemory()
	second.requireWithinMemory()
}

// Every relay that claims the poison event is killed. The others keep publishing, and only that
// event fails.
func TestPressureOfPoisonEvent(t *testing.T) {
	f := newPressureFleet(t)
	f.Settings.Retry = settings.Retry{MaxAttempts: 3}
	f.exec("CREATE TABLE holders (at timestamptz DEFAULT clock_timestamp(), relay text)")
	f.consume()
	pods := map[string]*relay{}
	launch := func() {
		r := f.start()
		pods["relayfleet "+r.Name] = r
	}
	for range 3 {
		launch()
	}
	stop := f.produceSteadily(500)
	poison := f.addPoison()
	// The triggers record which relay claims the event and keep it from settling.
	f.exec(`CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
			INSERT INTO public.holders (relay) VALUES (current_setting('application_name')); RETURN NULL; END $$;
		CREATE FUNCTION deadly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'deadly'; END $$;
		CREATE TRIGGER hold AFTER UPDATE ON outbox FOR EACH ROW
			WHEN (NEW.status = 'INPROGRESS' AND NEW.generation > OLD.generation AND NEW.event_id = '` + poison + `') EXECUTE FUNCTION hold();
		CREATE TRIGGER deadly BEFORE UPDATE ON outbox FOR EACH ROW
			WHEN (NEW.status = 'SENT' AND NEW.event_id = '` + poison + `') EXECUTE FUNCTION deadly()`)
	if f.count("event_id = $1 AND status = 'SENT'", poison) > 0 {
		f.exec("UPDATE outbox SET status = 'READY', sent_at = NULL WHERE event_id = '" + poison + "'")
		f.Faults.Record("the event is put back", poison)
	}
	kills := 0
	for f.count("event_id = $1 AND status = 'FAILED'", poison) == 0 {
		var holder string
		err := f.Owner.QueryRow(t.Context(), "SELECT relay FROM holders ORDER BY at OFFSET $1 LIMIT 1", kills).Scan(&holder)
		if err != nil {
			time.Sleep(often)
			continue
		}
		require.NotNil(t, pods[holder], holder)
		pods[holder].kill()
		kills++
		require.LessOrEqual(t, kills, 10)
		launch()
	}
	stop()
	v := f.awaitVerdict(1)
	t.Log(v)
	require.NoError(t, v.Err())
	gap := f.longestGap()
	t.Logf("%d relays were killed; the longest time without a publication was %s; neighbours were claimed up to %d times",
		kills, gap, f.largest("generation", "status = 'SENT'"))
	require.GreaterOrEqual(t, kills, 3)
	require.Less(t, gap, 2*f.Settings.Lease(), "the others go on")
}

// longestGap returns the longest time between two publications.
func (f *fleet) longestGap() (gap time.Duration) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), `SELECT max(gap) FROM (
		SELECT sent_at - lag(sent_at) OVER (ORDER BY sent_at) AS gap FROM outbox WHERE status = 'SENT') AS g`).Scan(&gap))
	return gap
}

func (f *fleet) largest(column, where string) (n int64) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT COALESCE(max("+column+"), 0)::bigint FROM outbox WHERE "+where).Scan(&n))
	return n
}

// One of 100,000 keys has a third of all events, and its first event is FAILED. Only that key is
// blocked, and it catches up in order after the fix.
func TestPressureOfManyKeysAndAHotOne(t *testing.T) {
	const events = 160_000
	f := newPressureFleet(t)
	f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt}
	require.NoError(t, load.NewProducer(f.Tables, load.Plan{Writers: 1, Keys: 1_000_000, Hot: 0.33}).Burst(t.Context(), events))
	f.exec("CREATE TABLE hot AS SELECT key, count(*), min(id) AS first FROM outbox GROUP BY key ORDER BY count(*) DESC LIMIT 1")
	f.exec("UPDATE outbox SET status = 'FAILED', failed_at = now() WHERE id = (SELECT first FROM hot)")
	f.exec("VACUUM ANALYZE outbox")
	const isHot, others = "key = (SELECT key FROM hot)", "key <> (SELECT key FROM hot)"
	hot := f.count(isHot)
	f.consume()
	first, second := f.start(), f.start()
	stop := f.produceSteadily(200)
	require.Eventually(t, func() bool { return f.count("status <> 'SENT' AND id <= $1 AND "+others, events) == 0 }, 5*soon, 10*often)
	require.Zero(t, f.count("status = 'SENT' AND "+isHot))
	first.await("an age that the halted key does not raise", func(c report.Report) bool {
		return c.Backlog != nil && c.Backlog.Blocked > 0 && c.Backlog.OldestEligibleAgeSeconds < 5
	})
	stop()
	f.exec("UPDATE outbox SET status = 'READY', failed_at = NULL WHERE id = (SELECT first FROM hot)")
	f.requireOrdered(0)
	var keys int64
	require.NoError(t, f.Owner.QueryRow(t.Context(), "SELECT count(DISTINCT key) FROM outbox").Scan(&keys))
	require.Greater(t, keys, int64(100_000))
	t.Logf("%d events were of one key, the others of %d", hot, keys-1)
	first.requireWithinMemory()
	second.requireWithinMemory()
}

// High-priority events never run out. The share reserved for the oldest events must bound the wait
// of the others.
func TestPressureOfUrgentEvents(t *testing.T) {
	const backlog, percent = 60_000, 10
	f := newPressureFleet(t)
	f.Settings.Priority = settings.Priority{Enabled: true, OldestPercent: percent}
	f.onInsert("NEW.priority := CASE WHEN random() < 0.002 THEN 0 ELSE 9 END;")
	f.produce(backlog)
	f.consume()
	first, second := f.start(), f.start()
	age := f.watchAge(first, second)
	stop := f.produceSteadily(500)
	require.Eventually(t, func() bool { return f.count("status = 'SENT'") > backlog/2 }, 5*soon, often)
	urgent := f.count("status = 'READY' AND priority = 9")
	require.Positive(t, urgent, "urgent events ran out")
	require.Greater(t, f.count("status = 'SENT' AND priority = 0"), int64(20))
	stop()
	f.requireDelivered()
	// For each low-priority event, passed counts publications while it waited, and ahead counts unsent
	// events that were due earlier.
	var usual, worst int64
	require.NoError(t, f.Owner.QueryRow(t.Context(), fmt.Sprintf(`SELECT count(*), COALESCE(max(passed - ahead * 100 / %d), 0) FROM (
		SELECT (SELECT count(*) FROM outbox AS p WHERE p.sent_at > o.created_at AND p.sent_at < o.sent_at) AS passed,
		       (SELECT count(*) FROM outbox AS a WHERE a.sent_at > o.created_at AND (a.next_attempt_at, a.id) <= (o.next_attempt_at, o.id)) AS ahead
		FROM outbox AS o WHERE o.priority = 0) AS w`, percent)).Scan(&usual, &worst))
	t.Logf("%d low-priority events among %d; %d urgent events waited at half time; at most %d publications over the bound", usual, f.count("true"), urgent, worst)
	// Earlier and concurrent claims may also be published first.
	inFlight := int64(2 * 4 * f.Settings.BatchSize)
	require.Less(t, worst, 2*inFlight, "publications over a low-priority event's bound")
	age.requireAccurate()
}

// Half of the keys go to a missing topic. Their thousands of retries must not delay the other half.
func TestPressureOfARetryStorm(t *testing.T) {
	t.Run("any order", func(t *testing.T) {
		f := newPressureFleet(t)
		f.retryStorm(func() { f.requireDelivered() })
	})
	t.Run("by key", func(t *testing.T) {
		f := newPressureFleet(t)
		f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt}
		f.retryStorm(func() { f.requireOrdered(0) })
	})
}

// retryStorm ends by creating the missing topic and checking delivery.
func (f *fleet) retryStorm(requireDelivered func()) {
	f.t.Helper()
	late := f.Name + "-late"
	f.Settings.Retry = settings.Retry{MaxAttempts: 1000, BackoffSeconds: 1, MaxBackoffSeconds: 5}
	f.onInsert("NEW.topic := CASE WHEN hashtext(NEW.key) % 2 = 0 THEN '" + late + "' END;")
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{Keys: 20_000}).Burst(f.t.Context(), 40_000))
	f.exec("VACUUM ANALYZE outbox")
	f.consume()
	first, second := f.start(), f.start()
	stop := f.produceWith(load.Plan{Keys: 5000}, 300)
	require.Eventually(f.t, func() bool { return f.count("status <> 'SENT' AND topic IS NULL AND id <= 40000") == 0 }, 5*soon, 10*often)
	require.Zero(f.t, f.count("status = 'SENT' AND topic IS NULL AND attempts > 1"))
	require.Eventually(f.t, func() bool { return f.count("attempts > 1") > 5000 }, 5*soon, 10*often)
	f.t.Logf("%d events were refused, up to %d times", f.count("attempts > 1"), f.largest("attempts", "true")-1)
	require.NoError(f.t, broker.Admin().CreateTopic(f.t.Context(), admin.Topic{Name: late, Partitions: 4, Replicas: 1}))
	f.consumeTopic(late)
	stop()
	requireDelivered()
	first.requireWithinMemory()
	second.requireWithinMemory()
}

// consumeTopic is consume for another topic.
func (f *fleet) consumeTopic(topic string) {
	own := f.Name
	f.Name = topic
	f.consume()
	f.Name = own
}

// ageSamples holds the backlog's age as queried from the database and as reported by relays.
type ageSamples struct {
	f                 *fleet
	queried, reported []oldest
	stop              func()
}

type oldest struct{ at, due time.Time }

// watchAge collects samples until requireAccurate is called.
func (f *fleet) watchAge(watched ...*relay) *ageSamples {
	f.t.Helper()
	a := &ageSamples{f: f}
	pool, err := pgxpool.New(f.t.Context(), f.server.URL(f.Name, "postgres"))
	require.NoError(f.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer pool.Close()
		for ; ctx.Err() == nil; time.Sleep(5 * often) {
			a.sampleDatabase(ctx, pool)
			for _, r := range watched {
				a.sampleReport(ctx, r)
			}
		}
	}()
	a.stop = func() { cancel(); <-ended }
	f.t.Cleanup(a.stop)
	return a
}

func (a *ageSamples) sampleDatabase(ctx context.Context, pool *pgxpool.Pool) {
	var o oldest
	const due = "(CASE WHEN status = 'INPROGRESS' THEN lease_until ELSE next_attempt_at END)"
	err := pool.QueryRow(ctx, strings.ReplaceAll(`SELECT statement_timestamp(), COALESCE((SELECT <due> FROM outbox
		WHERE status IN ('READY', 'INPROGRESS') AND (status <> 'INPROGRESS' OR attempts < 2) AND <due> <= statement_timestamp()
		ORDER BY <due>, id LIMIT 1), statement_timestamp())`, "<due>", due)).Scan(&o.at, &o.due)
	if err == nil {
		a.queried = append(a.queried, o)
	}
}

func (a *ageSamples) sampleReport(ctx context.Context, r *relay) {
	c, err := r.Report(ctx)
	if err != nil || c.Backlog == nil {
		return
	}
	age := time.Duration(c.Backlog.OldestEligibleAgeSeconds * float64(time.Second))
	a.reported = append(a.reported, oldest{c.Backlog.SampledAt, c.Backlog.SampledAt.Add(-age)})
}

// requireAccurate asserts that each report lies between the database samples around it, since the
// oldest due time only rises. The margin covers rows that were not yet committed.
func (a *ageSamples) requireAccurate() {
	a.f.t.Helper()
	a.stop()
	const commits = time.Second
	compared, maxAge := 0, time.Duration(0)
	for _, reported := range a.reported {
		for i := 1; i < len(a.queried); i++ {
			before, after := a.queried[i-1], a.queried[i]
			if reported.at.Before(before.at) || !reported.at.Before(after.at) {
				continue
			}
			compared++
			maxAge = max(maxAge, reported.at.Sub(reported.due))
			require.False(a.f.t, reported.due.Before(before.due.Add(-commits)), "reported %v, queried %v", reported, before)
			require.False(a.f.t, reported.due.After(after.due.Add(commits)), "reported %v, queried %v", reported, after)
		}
	}
	a.f.t.Logf("%d reports of the backlog's age, up to %s, match the database", compared, maxAge.Round(time.Millisecond))
	require.Positive(a.f.t, compared)
}
