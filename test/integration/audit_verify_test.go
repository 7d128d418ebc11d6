//go:build verify

//verify:check load/pressure

package integration

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func (r *relay) awaitVerdict(code, cause problem.Code) {
	r.f.t.Helper()
	var last report.Publishing
	for end := time.Now().Add(time.Minute); last.Code != code || last.Cause != cause; time.Sleep(time.Second) {
		require.True(r.f.t, time.Now().Before(end), "the verdict after a minute is %+v", last)
		last = r.report().Publishing
	}
}

func (f *fleet) holdInTransaction(sql string) (end func()) {
	f.t.Helper()
	tx, err := f.Owner.Begin(f.t.Context())
	require.NoError(f.t, err)
	end = func() { _ = tx.Rollback(context.Background()) }
	f.t.Cleanup(end)
	_, err = tx.Exec(f.t.Context(), sql)
	require.NoError(f.t, err)
	return end
}

func TestAuditNamesALockedShard(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	key, _ := shards.LockKeys(outbox.Table(f.Settings.Table))
	unlock := f.holdInTransaction(fmt.Sprintf("SELECT pg_advisory_xact_lock(%d, 7)", key))
	r := f.start()
	r.awaitVerdict(problem.ShardWithoutOwner, problem.ShardsLocked)
	r.awaitLog("publishing has stopped")
	unlock()
	r.awaitVerdict(problem.OK, "")
	require.NotContains(t, r.log(), "publishing has resumed")
	f.produce(20)
	r.awaitLog("publishing has resumed")
}

// Claims in rows skip a locked row without an error.
func TestAuditFindsThatPublishingStoppedWithoutAnError(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.produce(1)
	unlock := f.holdInTransaction("SELECT FROM outbox FOR UPDATE")
	r := f.start()
	r.awaitVerdict(problem.RowsNotServed, problem.CauseUnknown)
	unlock()
	r.awaitVerdict(problem.OK, "")
}

func TestAuditAcceptsABacklogThatDrainsSlowly(t *testing.T) {
	runParallelWith(t, bothWays, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset)
		f.Settings.MaxEventsPerSecond = 1
		f.produce(500)
		first, second := f.start(), f.start()
		time.Sleep(70 * time.Second)
		for _, r := range []*relay{first, second} {
			require.Equal(t, problem.OK, r.report().Publishing.Code)
			require.NotContains(t, r.log(), "publishing has stopped")
			require.Positive(t, r.report().Rates.Published)
		}
	})
}
