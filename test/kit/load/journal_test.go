package load_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

func TestExactlyOnceAllowsOnlyCountedOrExceptedDuplicates(t *testing.T) {
	f := newQueue(t, 2)
	require.NoError(t, f.tables.CreateJournal(t.Context(), "postgres"))
	f.exec("INSERT INTO shop.relayfleet_journal (outbox, shard, generation, written_by) VALUES ('shop.outbox'::regclass, 0, 1, '1')")
	var killed, excepted load.Faults
	killed.Begin("kill", "relay")
	excepted.BeginException("commits lost", "database")
	rows := f.unsent()
	f.publish(rows[0], rows[1], rows[0], rows[0])
	f.exec("DELETE FROM shop.outbox")
	f.awaitDeliveries(4)
	check := func(faults *load.Faults, mayDoubt int64) error {
		v, err := load.Checker{Tables: f.tables, Faults: faults, Lease: lease, ExactlyOnce: true, MayDoubt: mayDoubt}.Check(t.Context())
		require.NoError(t, err)
		return v.Err()
	}
	logDoubt := func(r row) {
		killed.Listen("relay", func() (string, error) {
			return fmt.Sprintf(`{"level":"WARN","msg":"events may be published twice","cause":"restored","eventIds":[%q]}`, r.name), nil
		})
	}

	require.NoError(t, check(&excepted, 0))
	require.ErrorContains(t, check(&killed, 0), "2 duplicates were not counted")
	f.exec("UPDATE shop.relayfleet_journal SET in_doubt = 2")
	logDoubt(rows[1])
	require.ErrorContains(t, check(&killed, 2), "2 duplicates were not counted", "the log names another event")
	logDoubt(rows[0])
	require.ErrorContains(t, check(&killed, 2), "1 duplicates were not counted", "the log names the event once")
	logDoubt(rows[0])
	require.NoError(t, check(&killed, 2))
	require.ErrorContains(t, check(&killed, 0), "2 events are in doubt that should not be: restored")
	f.exec("UPDATE shop.relayfleet_journal SET in_doubt = 1")
	require.ErrorContains(t, check(&killed, 2), "1 duplicates were not counted", "the durable count is too low")
}

func TestKcatNoticesWhatTheConsumerHasMissed(t *testing.T) {
	f := newQueue(t, 3)
	rows := f.unsent()
	f.publish(rows[0], rows[1], rows[2], rows[0])
	f.awaitDeliveries(4)
	compare := func() load.Comparison {
		c, err := f.tables.CompareWithKcat(t.Context(), f.cluster, topic)
		require.NoError(t, err)
		return c
	}
	require.Equal(t, load.Comparison{Records: 4, Duplicates: 1}, compare())
	f.exec("DELETE FROM shop.repeats")
	require.ErrorContains(t, compare().Err(), "disagree about 1 records")
}
