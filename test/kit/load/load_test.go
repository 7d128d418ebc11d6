package load_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	topic = "orders.events"
	lease = 10 * time.Second
	// progressTimeout is how long a check waits for events that never arrive.
	progressTimeout = 3 * time.Second
)

var server *pgserver.Server

var needServer = service.Shared(func(ctx context.Context) (err error) {
	server, err = pgserver.Start(ctx, pgserver.Options{NotDurable: true, DieWithCaller: true})
	if err != nil {
		return fmt.Errorf("start PostgreSQL: %w", err)
	}
	service.AtExit(server.Remove)
	return nil
})

func TestMain(m *testing.M) { service.Main(m) }

// fixture lets a test act as the relay, so that it can commit the violations that the checker must
// detect.
type fixture struct {
	t       *testing.T
	pool    *pgxpool.Pool
	tables  load.Tables
	cluster admin.Cluster
	send    sarama.SyncProducer
	faults  load.Faults
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixtureWith(t, load.NewTables)
}

func newFixtureWith(t *testing.T, newTables func(*pgxpool.Pool, outbox.Table) load.Tables) *fixture {
	t.Helper()
	t.Parallel()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(4, topic))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	f := &fixture{t: t, cluster: admin.Cluster{Addresses: broker.ListenAddrs()}}
	config := f.cluster.Config()
	config.Producer.Return.Successes = true
	f.send, err = sarama.NewSyncProducer(f.cluster.Addresses, config)
	require.NoError(t, err)
	t.Cleanup(func() { _ = f.send.Close() })
	f.pool = newPool(t)
	f.tables = newTables(f.pool, outbox.Table{Schema: "shop", Name: "outbox"})
	require.NoError(t, f.tables.Create(t.Context()))
	return f
}

func newPool(t *testing.T) *pgxpool.Pool {
	t.Helper()
	needServer(t)
	name := "t" + strconv.FormatInt(time.Now().UnixNano(), 36)
	require.NoError(t, server.CreateDatabase(t.Context(), name, "postgres"))
	pool, err := pgxpool.New(t.Context(), server.URL(name, "postgres"))
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	return pool
}

// consume starts a consumer that ends with the test, or when stop is called.
func (f *fixture) consume() (consumer *load.Consumer, stop func()) {
	consumer = load.NewConsumer(f.tables, f.cluster, topic)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- consumer.Run(ctx) }()
	stopped := false
	stop = func() {
		cancel()
		if !stopped {
			require.NoError(f.t, <-ended)
		}
		stopped = true
	}
	f.t.Cleanup(stop)
	return consumer, stop
}

// row is an unsent outbox row.
type row struct {
	id           int64
	name         string
	key, payload []byte
}

// unsent returns the READY rows, oldest first.
func (f *fixture) unsent() []row {
	rows, err := f.pool.Query(f.t.Context(), "SELECT id, event_id::text, key::bytea, payload FROM "+f.tables.WithStatus()+" AS o WHERE status = 'READY' ORDER BY id")
	require.NoError(f.t, err)
	defer rows.Close()
	var found []row
	for rows.Next() {
		var r row
		require.NoError(f.t, rows.Scan(&r.id, &r.name, &r.key, &r.payload))
		found = append(found, r)
	}
	require.NoError(f.t, rows.Err())
	return found
}

func (f *fixture) publish(rows ...row) {
	for _, r := range rows {
		f.publishAt(time.Now(), r)
	}
}

func (f *fixture) publishAt(at time.Time, rows ...row) {
	for _, r := range rows {
		_, _, err := f.send.SendMessage(&sarama.ProducerMessage{
			Topic: topic, Key: sarama.ByteEncoder(r.key), Value: sarama.ByteEncoder(r.payload), Timestamp: at,
			Headers: []sarama.RecordHeader{{Key: []byte(publish.EventIDHeader), Value: []byte(r.name)}},
		})
		require.NoError(f.t, err)
	}
}

// settle marks every row SENT, even if it was not published.
func (f *fixture) settle() {
	_, err := f.pool.Exec(f.t.Context(), "UPDATE shop.outbox SET status = 'SENT', sent_at = now() WHERE status = 'READY'")
	require.NoError(f.t, err)
}

func (f *fixture) verdict() load.Verdict {
	checker := load.Checker{Tables: f.tables, Faults: &f.faults, Lease: lease, Ordered: true}
	v, err := checker.Await(f.t.Context(), progressTimeout)
	require.NoError(f.t, err)
	return v
}

func TestBurstDeliveredOncePasses(t *testing.T) {
	f := newFixture(t)
	producer := load.NewProducer(f.tables, load.Plan{Keys: 50, PayloadBytes: 300, RollBack: 0.2})
	require.NoError(t, producer.Burst(t.Context(), 300))
	rows := f.unsent()
	require.Len(t, rows, 300)
	require.Len(t, rows[0].payload, 300)
	require.Positive(t, producer.Produced().RolledBack)
	consumer, _ := f.consume()
	f.publish(rows...)
	f.settle()
	v := f.verdict()
	require.NoError(t, v.Err())
	require.Equal(t, "committed 300, received 300, lost 0, phantoms 0, duplicates 0, every key in order", v.String())
	require.Equal(t, load.Consumed{Deliveries: 300}, consumer.Consumed())
}

func TestSentRowWithoutReceiptIsLost(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 20))
	f.consume()
	rows := f.unsent()
	f.publish(rows[1:]...)
	f.settle()
	v := f.verdict()
	require.EqualValues(t, 1, v.Lost)
	require.Equal(t, []string{rows[0].name}, v.LostEvents)
	require.ErrorContains(t, v.Err(), "1 events are lost: "+rows[0].name)
}

func TestUnsentRowIsReportedButNotLost(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 3))
	v := f.verdict()
	require.Zero(t, v.Lost)
	require.ErrorContains(t, v.Err(), "3 rows are not sent yet")
}

func TestUncommittedEventIsPhantom(t *testing.T) {
	f := newFixture(t)
	f.consume()
	e := load.NewEvent("phantom", 0)
	f.publish(row{name: e.ID.String(), key: []byte("phantom"), payload: e.Payload})
	require.Eventually(t, func() bool { return f.verdict().Phantoms == 1 }, 30*time.Second, 50*time.Millisecond)
	require.ErrorContains(t, f.verdict().Err(), e.ID.String())
}

func TestOnlyAFaultWithinALeaseExplainsADuplicate(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 5))
	f.consume()
	rows := f.unsent()
	longAgo := time.Now().Add(-time.Hour)
	f.faults.Add(load.Fault{Kind: "restart", Began: longAgo, Ended: longAgo})
	f.publish(rows...)
	f.publish(rows[2])
	f.settle()
	require.Eventually(t, func() bool { return len(f.verdict().Duplicates) == 1 }, 30*time.Second, 50*time.Millisecond)
	v := f.verdict()
	require.Equal(t, rows[2].name, v.Duplicates[0].EventID)
	require.ErrorContains(t, v.Err(), "1 duplicates are not explained by a fault: "+rows[2].name)

	f.faults.Add(load.Fault{Kind: "kill", Target: "relay-1", Began: v.Duplicates[0].Earlier, Ended: v.Duplicates[0].Earlier})
	v = f.verdict()
	require.NoError(t, v.Err())
	require.Equal(t, "committed 5, received 5, lost 0, phantoms 0, duplicates 1 (kill: 1), every key in order", v.String())
}

func TestDuplicateIsAttributedToTheFaultThatLasts(t *testing.T) {
	f, now := newQueue(t, 1), time.Now()
	f.publishAt(now, f.unsent()...)
	f.publishAt(now.Add(time.Second), f.unsent()...)
	f.exec("DELETE FROM shop.outbox")
	f.awaitDeliveries(2)
	f.faults.Add(load.Fault{Kind: "previous", Began: now.Add(-lease), Ended: now.Add(-time.Second)})
	f.faults.Add(load.Fault{Kind: "current", Began: now, Ended: now.Add(lease)})
	require.Contains(t, f.verdict().String(), "duplicates 1 (current: 1)")
}

func TestFaultAfterSecondDeliveryExplainsNothing(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 1))
	f.consume()
	rows := f.unsent()
	now := time.Now()
	f.publishAt(now, rows[0])
	f.publishAt(now.Add(time.Millisecond), rows[0])
	f.settle()
	f.faults.Add(load.Fault{Kind: "kill", Began: now.Add(time.Second), Ended: now.Add(time.Second)})
	require.Eventually(t, func() bool { return len(f.verdict().Unexplained()) == 1 }, 30*time.Second, 50*time.Millisecond)
}

func TestFaultExplainsResentBatchWithSameTimestamp(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 1))
	f.consume()
	now := time.Now()
	f.publishAt(now, f.unsent()...)
	f.publishAt(now, f.unsent()...)
	f.settle()
	f.faults.Add(load.Fault{Kind: "topic away", Began: now.Add(time.Second), Ended: now.Add(2 * time.Second)})
	require.Eventually(t, func() bool { return len(f.verdict().Duplicates) == 1 }, 30*time.Second, 50*time.Millisecond)
	require.NoError(t, f.verdict().Err())
}

func TestRecreatedTopicIsReadFromStart(t *testing.T) {
	f := newFixture(t)
	producer := load.NewProducer(f.tables, load.Plan{Keys: 4})
	for _, events := range []int{40, 200} { // So the second topic has the offsets at which the first one ended.
		require.NoError(t, producer.Burst(t.Context(), events))
		f.publish(f.unsent()...)
		f.settle()
		_, stop := f.consume()
		v, err := load.Checker{Tables: f.tables, Ordered: true}.Await(t.Context(), 30*time.Second)
		require.NoError(t, err)
		require.NoError(t, v.Err())
		stop()
		require.NoError(t, f.cluster.DeleteTopic(t.Context(), topic))
		require.NoError(t, f.cluster.CreateTopic(t.Context(), admin.Topic{Name: topic, Partitions: 4, Replicas: 1}))
	}
}

func TestOutOfOrderEventIsDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{Keys: 1, Writers: 1}).Burst(t.Context(), 4))
	f.consume()
	rows := f.unsent()
	f.publish(rows[0], rows[2], rows[1], rows[3], rows[1])
	f.settle()
	require.Eventually(t, func() bool { return len(f.verdict().Duplicates) == 1 }, 30*time.Second, 50*time.Millisecond)
	v := f.verdict()
	require.EqualValues(t, 1, v.OutOfOrder, "a repeat of an earlier event is not an inversion")
	require.ErrorContains(t, v.Err(), "1 events came after a later one of their key")
	require.NotContains(t, v.String(), "every key in order")
}

func TestReorderingAcrossKeysPasses(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{Writers: 1}).Burst(t.Context(), 4))
	f.consume()
	rows := f.unsent()
	f.publish(rows[3], rows[2], rows[1], rows[0])
	f.settle()
	v := f.verdict()
	require.NoError(t, v.Err())
	require.Contains(t, v.String(), "every key in order")

	unchecked, err := load.Checker{Tables: f.tables}.Check(t.Context())
	require.NoError(t, err)
	require.NotContains(t, unchecked.String(), "order", "the verdict claims only what was checked")
}

func TestSkippedEventOfKeyIsDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{Keys: 1, Writers: 1}).Burst(t.Context(), 3))
	f.consume()
	rows := f.unsent()
	f.publish(rows[0], rows[2])
	checker := load.Checker{Tables: f.tables, Ordered: true, MayFail: 1}
	require.Eventually(t, func() bool {
		v, err := checker.Check(t.Context())
		return err == nil && v.PassedBy == 1 && v.Disordered() == 1
	}, 30*time.Second, 50*time.Millisecond)

	_, err := f.pool.Exec(t.Context(), "UPDATE shop.outbox SET status = 'FAILED', failed_at = now() WHERE id = $1", rows[1].id)
	require.NoError(t, err)
	f.settle()
	v, err := checker.Check(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 1, v.Skipped)
	require.ErrorContains(t, v.Err(), "1 events came after a later one of their key, or not at all")
	checker.MaySkip = true
	v, err = checker.Check(t.Context())
	require.NoError(t, err)
	require.NoError(t, v.Err())
}

func TestPlanWithHotKeyAndDelays(t *testing.T) {
	f := newFixture(t)
	plan := load.Plan{Keys: 100, Writers: 1, Hot: 0.5, Delayed: 0.5, MaxDelay: time.Hour}
	require.NoError(t, load.NewProducer(f.tables, plan).Burst(t.Context(), 1000))
	var hottest, delayed int
	require.NoError(t, f.pool.QueryRow(t.Context(), "SELECT max(n) FROM (SELECT count(*) AS n FROM shop.outbox GROUP BY key) AS k").Scan(&hottest))
	require.NoError(t, f.pool.QueryRow(t.Context(), "SELECT count(*) FROM shop.outbox WHERE next_attempt_at > created_at").Scan(&delayed))
	require.InDelta(t, 505, hottest, 100)
	require.InDelta(t, 500, delayed, 100)
}

func TestWrongEventIDHeaderIsDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 2))
	f.consume()
	rows := f.unsent()
	rows[0].name, rows[1].name = rows[1].name, rows[0].name
	f.publish(rows...)
	f.settle()
	require.Eventually(t, func() bool { return f.verdict().Corrupt == 2 }, 30*time.Second, 50*time.Millisecond)
	require.Error(t, f.verdict().Err())
}

func TestDamagedPayloadIsDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{PayloadBytes: 1000}).Burst(t.Context(), 4))
	f.consume()
	rows := f.unsent()
	rows[0].payload = rows[0].payload[:999]
	rows[1].payload = slices.Concat(rows[1].payload[:500], rows[2].payload[500:])
	rows[3].payload = nil
	f.publish(rows...)
	f.settle()
	require.Eventually(t, func() bool { return f.verdict().Corrupt == 3 }, 30*time.Second, 50*time.Millisecond)
	require.ErrorContains(t, f.verdict().Err(), "3 records have a wrong event ID header or a damaged payload")
}

// Within each partition the order is kept, and there is none between them.
func TestKeyInSeveralPartitionsIsDetected(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{Keys: 1, Writers: 1}).Burst(t.Context(), 20))
	f.consume()
	rows := f.unsent()
	for i := range rows {
		rows[i].key = []byte{byte(i)}
	}
	f.publish(rows...)
	f.settle()
	v := f.verdict()
	require.Zero(t, v.Disordered())
	require.EqualError(t, v.Err(), "1 keys are in several partitions")
	checker := load.Checker{Tables: f.tables, Ordered: true, Repartitioned: 3}
	v, err := checker.Check(t.Context())
	require.NoError(t, err)
	require.NoError(t, v.Err(), "there are four partitions")
}

func TestFailedRowIsViolationUnlessAllowed(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 2))
	_, err := f.pool.Exec(t.Context(), "UPDATE shop.outbox SET status = 'FAILED', failed_at = now()")
	require.NoError(t, err)
	v := f.verdict()
	require.EqualError(t, v.Err(), "2 rows are FAILED that should not be")
	checker := load.Checker{Tables: f.tables, MayFail: 2}
	v, err = checker.Check(t.Context())
	require.NoError(t, err)
	require.NoError(t, v.Err())
}

func TestRestartedConsumerMissesAndRepeatsNothing(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 100))
	rows := f.unsent()
	first, stop := f.consume()
	f.publish(rows[:50]...)
	require.Eventually(t, func() bool { return first.Consumed().Deliveries > 0 }, 30*time.Second, 10*time.Millisecond)
	stop()
	f.publish(rows[50:]...)
	f.settle()
	f.consume()
	v := f.verdict()
	require.NoError(t, v.Err())
	require.Empty(t, v.Duplicates)
}

func TestRunKeepsItsRateAndRollsSomeBack(t *testing.T) {
	f := newFixture(t)
	producer := load.NewProducer(f.tables, load.Plan{RollBack: 0.5})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan struct{})
	go func() { defer close(ended); producer.Run(ctx, 500) }()
	require.Eventually(t, func() bool { p := producer.Produced(); return p.Committed >= 100 && p.RolledBack >= 50 },
		30*time.Second, 10*time.Millisecond)
	cancel()
	<-ended
	p := producer.Produced()
	require.LessOrEqual(t, p.Committed-int64(len(f.unsent())), p.Failed, "the rows are those that were committed")
}

// The long transaction has lower ids than events that are already received.
func TestLiveCountsLongTransaction(t *testing.T) {
	f := newFixture(t)
	open, err := f.pool.Begin(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = open.Rollback(context.Background()) })
	_, err = open.Exec(t.Context(), "INSERT INTO shop.orders (event_id, key) SELECT gen_random_uuid(), 'long' FROM generate_series(1, 7)")
	require.NoError(t, err)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 5))
	f.consume()
	f.publish(f.unsent()...)
	f.settle()
	live := load.NewLive(f.tables)
	require.Eventually(t, func() bool {
		s, err := live.Sample(t.Context())
		return err == nil && s.Committed == 5 && s.Received == 5
	}, 30*time.Second, 50*time.Millisecond)
	require.NoError(t, open.Commit(t.Context()))
	s, err := live.Sample(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 12, s.Committed)
}

func TestLiveMatchesVerdict(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 30))
	f.consume()
	live := load.NewLive(f.tables)
	s, err := live.Sample(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 30, s.Committed)
	require.EqualValues(t, 30, s.Unsent)
	later, err := live.Sample(t.Context())
	require.NoError(t, err)
	require.Greater(t, later.Lag, s.Lag, "every sample measures the lag anew")
	rows := f.unsent()
	f.publish(rows[3:]...)
	f.publish(rows[5])
	f.settle()
	var total float64
	require.Eventually(t, func() bool {
		s, err = live.Sample(t.Context())
		require.NoError(t, err)
		total += s.PerSecond
		return s.Lost == 3 && s.Received == 27 && s.Duplicates == 1
	}, 30*time.Second, 500*time.Millisecond)
	require.Positive(t, total)
	require.Zero(t, s.Lag)
	require.Zero(t, s.Unsent)
}
