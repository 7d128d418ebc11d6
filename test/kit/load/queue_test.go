package load_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

// newQueue has a Queue table with events of one key, whose ids start at 1.
func newQueue(t *testing.T, events int) *fixture {
	t.Helper()
	f := newFixtureWith(t, load.NewQueueTables)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{Keys: 1, Writers: 1}).Burst(t.Context(), events))
	return f
}

func (f *fixture) exec(sql string) {
	_, err := f.pool.Exec(f.t.Context(), sql)
	require.NoError(f.t, err)
}

func (f *fixture) awaitDeliveries(n int64) {
	consumer, _ := f.consume()
	require.Eventually(f.t, func() bool { return consumer.Consumed().Deliveries == n }, 30*time.Second, 50*time.Millisecond)
}

func TestQueueDeliveredOncePassesWithItsLongestWait(t *testing.T) {
	f := newQueue(t, 3)
	rows, now := f.unsent(), time.Now()
	f.publishAt(now.Add(10*time.Minute), rows[:2]...)
	f.publishAt(now.Add(30*time.Minute), rows[2])
	f.exec("DELETE FROM shop.outbox")
	f.awaitDeliveries(3)
	v := f.verdict()
	require.NoError(t, v.Err())
	require.InDelta(t, 30, v.LongestWait.Minutes(), 1)
	waits, err := load.Checker{Tables: f.tables}.LongestWaits(t.Context(), []time.Time{now, now.Add(20 * time.Minute), now.Add(time.Hour)})
	require.NoError(t, err)
	require.InDelta(t, 10, waits[0].Minutes(), 1)
	require.Equal(t, []time.Duration{v.LongestWait, 0}, waits[1:])
}

func TestQueueViolationsAreDetected(t *testing.T) {
	f := newQueue(t, 7)
	rows := f.unsent()
	f.publishAt(time.Now(), rows[2], rows[1], rows[2])
	f.exec(`UPDATE shop.outbox SET failed_at = now() WHERE id = 1;
		DELETE FROM shop.outbox WHERE id IN (2, 3, 4);
		UPDATE shop.outbox SET sent_at = now() WHERE id = 5;
		UPDATE shop.outbox SET next_attempt_at = 'infinity' WHERE id = 6`)
	f.awaitDeliveries(3)
	checker := load.Checker{Tables: f.tables, Ordered: true}
	v, err := checker.Check(t.Context())
	require.NoError(t, err)
	require.Equal(t, "committed 7, received 2, lost 2, phantoms 0, duplicates 1 (unexplained: 1), unsent 2, FAILED 1, out of order 1, skipped 1", v.String())
	require.ElementsMatch(t, []string{rows[3].name, rows[4].name}, v.LostEvents)
	wrong, err := checker.Between(t.Context(), []time.Time{time.Now()})
	require.NoError(t, err)
	require.Equal(t, []load.Wrong{{Lost: 2}}, wrong)
}

func TestLiveGivesDeletedRowsTimeToArrive(t *testing.T) {
	f := newQueue(t, 3)
	rows, live := f.unsent(), load.NewLive(f.tables)
	f.exec("UPDATE shop.orders SET placed_at = now() - interval '1 hour'; DELETE FROM shop.outbox WHERE id < 3")
	s, err := live.Sample(t.Context())
	require.NoError(t, err)
	require.Equal(t, []int64{3, 1, 0}, []int64{s.Committed, s.Unsent, s.Lost})
	f.publish(rows[0])
	f.awaitDeliveries(1)
	require.Eventually(t, func() bool {
		s, err := live.Sample(t.Context())
		return err == nil && s.Lost == 1 && s.Received == 1
	}, 30*time.Second, 500*time.Millisecond)
}

func TestQueueRefusesScheduledEvents(t *testing.T) {
	f := newQueue(t, 0)
	producer := load.NewProducer(f.tables, load.Plan{Delayed: 1, MaxDelay: time.Hour})
	require.ErrorContains(t, producer.Burst(t.Context(), 1), "no scheduled events")
}
