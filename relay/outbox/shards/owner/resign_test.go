package owner

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const lease = 30 * time.Second

var twoRelays = []int64{1, 2}

func TestRelayResignsAgainOnlyIfThatMayHelp(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		firstRow       int64
		isAcknowledged bool
		sessions       []int64
		resigns        bool
	}{
		"nothing is acknowledged for any relay": {firstRow: 11, sessions: twoRelays},
		"the same events have come back":        {firstRow: 10, isAcknowledged: true, sessions: twoRelays},
		"the relay has worked in between":       {firstRow: 11, isAcknowledged: true, sessions: twoRelays, resigns: true},
		"the other relay has been replaced":     {firstRow: 10, sessions: []int64{1, 3}, resigns: true},
		"the other relay is gone":               {firstRow: 11, isAcknowledged: true, sessions: []int64{1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r resignation
			require.True(t, r.begin(Failure{FirstRow: 1, LastRow: 10}, twoRelays, lease))
			time.Sleep(lease)
			next := Failure{FirstRow: c.firstRow, LastRow: 20}
			if c.isAcknowledged {
				next.AcknowledgedAt = time.Now()
			}
			require.Equal(t, c.resigns, r.begin(next, c.sessions, lease), name)
		})
	}
}

func TestResignationsThatDoNotHelpBecomeRare(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var r resignation
		var leases []int
		for i := range 70 {
			if r.begin(Failure{}, twoRelays, lease) {
				leases = append(leases, i)
			}
			time.Sleep(lease)
		}
		require.Equal(t, []int{0, 6, 18, 42, 66}, leases)

		time.Sleep(longestPauseLeases * lease)
		require.False(t, r.begin(Failure{MayBePoison: true}, twoRelays, lease), "the search for a poison event goes on")
	})
}

func TestRelayStaysBackWhileAnotherHasTheShards(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for name, c := range map[string]struct{ vacantFrom, vacantUntil, worksUntil, returnsAfter time.Duration }{
		"another relay has them":      {0, time.Second, never, stayBackLeases * lease},
		"no relay takes them":         {0, never, never, shortestStayBack},
		"the successor fails":         {lease, never, never, lease + vacantFor},
		"a spare follows a successor": {lease, lease + time.Second, never, stayBackLeases * lease},
		"its health check fails":      {0, 0, lease, lease},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r resignation
			r.begin(Failure{}, twoRelays, lease)
			var passed time.Duration
			for ; r.staysBack && passed < never; passed += activeBalanceEvery {
				r.update(passed < c.worksUntil, c.vacantFrom <= passed && passed < c.vacantUntil, lease)
				time.Sleep(activeBalanceEvery)
			}
			require.InDelta(t, c.returnsAfter.Seconds(), passed.Seconds(), 0.5, name)
		})
	}
}
