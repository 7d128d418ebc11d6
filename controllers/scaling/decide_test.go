package scaling

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	noon   = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	policy = Policy{
		MinReplicas: 1, MaxReplicas: 10, TargetBacklogAge: 30 * time.Second, CatchUp: 300 * time.Second, UtilizationPercent: 80,
		ScaleUpWindow: 30 * time.Second, ScaleDownWindow: 300 * time.Second, Cooldown: 60 * time.Second, MaxSampleAge: 45 * time.Second,
	}
)

const poll = 15 * time.Second

// fleet describes a steady state that is the same at every poll.
type fleet struct {
	relays int32
	age    time.Duration
	// arrive and publish are rows per second.
	arrive, publish int64
	waiting         int64
	perRelay        float64
	// watched is the length of the history.
	watched time.Duration
}

var overloaded = fleet{relays: 2, age: 74 * time.Second, arrive: 200, publish: 100, waiting: 8000, perRelay: 50, watched: 30 * time.Minute}

// This load needs only two relays.
var oversized = fleet{relays: 8, age: 2 * time.Second, arrive: 60, publish: 60, perRelay: 50, watched: 30 * time.Minute}

func (f fleet) sample(at time.Time) Sample {
	inserted := 1_000_000 + f.arrive*int64(at.Sub(noon)/time.Second)
	return Sample{
		Current: f.relays, Ready: &f.relays, Broker: Available, Database: Available,
		Backlog: &Backlog{
			At: at, OldestEligibleAge: f.age, Eligible: f.waiting, Inserted: &inserted, PublishedPerMinute: new(60 * f.publish),
		},
	}
}

// atNoon returns the inputs of Decide at noon, with change applied.
func (f fleet) atNoon(change func(*Sample, *History)) (Sample, History) {
	h := History{PerRelay: f.perRelay}
	for at := noon.Add(-f.watched); at.Before(noon); at = at.Add(poll) {
		h = Observe(at, policy, f.sample(at), h)
	}
	s := f.sample(noon)
	if change != nil {
		change(&s, &h)
	}
	return s, Observe(noon, policy, s, h)
}

// asNewFleet lets the operator know that no outage has come before its history.
func asNewFleet(_ *Sample, h *History) { h.SteadyAt = time.Time{} }

func TestDecide(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		fleet  fleet
		change func(*Sample, *History)
		want   Decision
	}{
		"the first decision is the minimum": {
			fleet{},
			func(s *Sample, _ *History) { *s = Sample{} },
			Decision{1, 1, "", WithinBounds, "scaling from 0 to 1 relay to stay between the minimum of 1 and the maximum of 10"},
		},
		"a size above the maximum is brought down even when nothing is known": {
			fleet{},
			func(s *Sample, _ *History) { *s = Sample{Current: 40} },
			Decision{10, 10, "", WithinBounds, "scaling from 40 to 10 relays to stay between the minimum of 1 and the maximum of 10"},
		},
		"a fleet that is too small grows to the required size, by at most four": {
			overloaded, nil,
			Decision{6, 6, "", BacklogOverTarget, "scaling from 2 to 6 relays (backlog age 74 s, target 30 s; 12000 events/min arrive and 6000 are published; this load needs 7 relays)"},
		},
		"unknown throughput doubles the size": {
			func() fleet { f := overloaded; f.relays, f.perRelay, f.watched = 5, 0, 45*time.Second; return f }(), asNewFleet,
			Decision{10, 10, "", BacklogOverTarget, "scaling from 5 to 10 relays (backlog age 74 s, target 30 s; 12000 events/min arrive and 6000 are published)"},
		},
		"a fleet that falls behind grows before the age is over the target": {
			func() fleet { f := overloaded; f.age, f.waiting = 20*time.Second, 2000; return f }(), nil,
			Decision{5, 5, "", BacklogOverTarget, "scaling from 2 to 5 relays, because the backlog age will exceed the target (backlog age 20 s, target 30 s; 12000 events/min arrive and 6000 are published; this load needs 5 relays)"},
		},
		"a fleet that is too large loses a quarter": {
			oversized, nil,
			Decision{6, 6, "", BacklogLow, "scaling from 8 to 6 relays (backlog age 2 s, target 30 s; 3600 events/min arrive and 3600 are published; this load needs 2 relays)"},
		},
		"the maximum limits": {
			func() fleet { f := overloaded; f.relays, f.arrive, f.publish = 8, 900, 400; return f }(), nil,
			Decision{10, 16, LimitMax, BacklogOverTarget, "scaling from 8 to 10 relays (backlog age 74 s, target 30 s; 54000 events/min arrive and 24000 are published; this load needs 23 relays); limited to the maximum of 10"},
		},
		"keys limit": {
			overloaded, func(s *Sample, _ *History) { s.Backlog.ActiveKeys = new(int64(3)) },
			Decision{3, 6, LimitKeys, BacklogOverTarget, "scaling from 2 to 3 relays (backlog age 74 s, target 30 s; 12000 events/min arrive and 6000 are published; this load needs 7 relays); limited by the 3 active keys"},
		},
		"a size is not called enough if the load takes more": {
			func() fleet { f := overloaded; f.age, f.arrive, f.waiting = 2*time.Second, 100, 200; return f }(), nil,
			Decision{2, 2, "", WithinTarget, "the size stays 2 while the backlog is within its target (backlog age 2 s, target 30 s; 6000 events/min arrive and 6000 are published)"},
		},
		"between low and target nothing changes": {
			func() fleet { f := oversized; f.age, f.watched = 20*time.Second, 30*time.Second; return f }(), nil,
			Decision{8, 8, "", WithinTarget, "a size of 8 is enough (backlog age 20 s, target 30 s; 3600 events/min arrive and 3600 are published; this load needs 2 relays)"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h := tc.fleet.atNoon(tc.change)
			require.Equal(t, tc.want, Decide(noon, policy, s, h))
		})
	}
}

func TestConnectionsLimitTheFleet(t *testing.T) {
	t.Parallel()
	p := policy
	p.MaxConnections = 30
	s, h := overloaded.atNoon(nil)
	d := Decide(noon, p, s, h)
	require.Equal(t, Decision{3, 6, LimitConnections, BacklogOverTarget, d.Message}, d)
	require.Contains(t, d.Message, "limited by the maximum of 30 database connections")
	s.Current = 9
	require.Equal(t, int32(3), Decide(noon, p, s, h).Desired, "a limit that is lowered counts at once")
	p.MinReplicas = 5
	require.Equal(t, int32(5), Decide(noon, p, s, h).Desired, "the minimum takes precedence")
}

// Each rule holds a fleet that would otherwise scale.
func TestHoldRules(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		fleet   fleet
		change  func(*Sample, *History)
		reason  Reason
		message string
	}{
		"no sample": {
			oversized, func(s *Sample, _ *History) { s.Backlog = nil },
			SampleUnavailable, "no relay has reported the backlog in the last 45 s: the size stays 8",
		},
		"a stale sample": {
			oversized, func(s *Sample, _ *History) { s.Backlog.At = noon.Add(-46 * time.Second) },
			SampleUnavailable, "no relay has reported the backlog in the last 45 s: the size stays 8",
		},
		"a short history": {
			func() fleet { f := oversized; f.watched = time.Minute; return f }(), nil,
			HistoryIncomplete, "the size stays 8 while the operator observes the backlog, until 12:04:00 UTC",
		},
		"a broker outage": {
			overloaded, func(s *Sample, _ *History) { s.Broker = Unavailable },
			BrokerUnavailable, "the broker, a partition or the schema registry is unavailable: the size stays 2, because more relays would not help",
		},
		"a broker outage of a calm fleet": {
			oversized, func(s *Sample, _ *History) { s.Broker = Unavailable },
			BrokerUnavailable, "the broker, a partition or the schema registry is unavailable: the size stays 8, because more relays would not help",
		},
		"wrong credentials for the broker": {
			overloaded, func(s *Sample, _ *History) { s.Broker = Refused },
			CredentialsInvalid, "the credentials for the broker are missing or refused: the size stays 2, because more relays would not help",
		},
		"wrong credentials for the database, which is why there is no sample": {
			overloaded, func(s *Sample, _ *History) { s.Database, s.Backlog = Refused, nil },
			CredentialsInvalid, "the credentials for the database are missing or refused: the size stays 2, because more relays would not help",
		},
		"a database outage, which is why there is no sample": {
			overloaded, func(s *Sample, _ *History) { s.Database, s.Backlog = Unavailable, nil },
			DatabaseUnavailable, "no relay can use the database: the size stays 2, because more relays would not help",
		},
		"relays that have not started": {
			overloaded, func(s *Sample, _ *History) { s.Ready = new(int32(1)) },
			RelaysNotReady, "only 1 of 2 relays are ready, so the scale-up waits",
		},
		"no connection left": {
			overloaded, func(s *Sample, _ *History) { s.SpareConnections = new(int64(7)) },
			DatabaseSaturated, "the database has 7 connections left and a relay may need 8: the size stays 2",
		},
		"aborted statements": {
			overloaded, func(s *Sample, _ *History) { s.Overloads = 3 },
			DatabaseSaturated, "the database aborted 3 statements within a minute: the size stays 2",
		},
		"relays that did not help": {
			overloaded, func(_ *Sample, h *History) { h.BlockedUntil = noon.Add(20 * time.Minute) },
			ScaleUpIneffective, "the last scale-up was ineffective, so scale-ups are blocked until 12:20:00 UTC: the size stays 2",
		},
		"as many keys as relays": {
			overloaded, func(s *Sample, _ *History) { s.Backlog.ActiveKeys = new(int64(2)) },
			KeyParallelism, "the size stays 2, because only one relay at a time publishes a key; limited by the 2 active keys",
		},
		"rows behind a FAILED one": {
			func() fleet { f := oversized; f.relays = 1; return f }(), func(s *Sample, _ *History) { s.Backlog.Blocked = 70 },
			HeadOfLineBlocked, "70 rows are blocked by an earlier event of their key that is FAILED or awaits a retry: the size stays 1, because more relays would not help",
		},
		"only blocked rows within the count limit": {
			oversized, func(s *Sample, _ *History) { s.Backlog.Blocked, s.Backlog.Capped = 10_000, true },
			HeadOfLineBlocked, "10000 rows are blocked by an earlier event of their key that is FAILED or awaits a retry: the size stays 8, because more relays would not help",
		},
		"a recent change": {
			overloaded, func(_ *Sample, h *History) { h.LastScale = noon.Add(-20 * time.Second) },
			Cooldown, "the size stays 2 until the cooldown ends at 12:00:40 UTC",
		},
		"a sample from before the last change": {
			oversized, func(_ *Sample, h *History) { h.LastScale = noon },
			Cooldown, "the size stays 8 until the first backlog sample after the last change",
		},
		"a scale-up that is not evaluated yet": {
			overloaded, func(_ *Sample, h *History) {
				h.BaselineRate, h.From, h.To, h.LastScale, h.ReadySince = 90, 1, 2, noon.Add(-90*time.Second), noon.Add(-59*time.Second)
			},
			Stabilizing, "the size stays 2 until the effect of the last scale-up is measured",
		},
		"a throughput that has just fallen": {
			overloaded, func(s *Sample, _ *History) { s.Backlog.PublishedPerMinute = new(int64(4500)) },
			Stabilizing, "the size stays 2 until throughput is steady enough to judge a scale-up",
		},
		"relays that publish nothing": {
			func() fleet { f := overloaded; f.publish = 0; return f }(), nil,
			Stabilizing, "the size stays 2 until throughput is steady enough to judge a scale-up",
		},
		"a backlog that falls": {
			func() fleet { f := overloaded; f.arrive, f.publish, f.waiting = 90, 130, 9000; return f }(),
			func(_ *Sample, h *History) {
				for i, p := range h.Points {
					h.Points[i].Waiting = new(9000 + 40*noon.Sub(p.At).Seconds())
				}
			},
			CatchingUp, "the backlog clears at about 12:03:45 UTC, and the size stays 2",
		},
		"over the target for too short": {
			func() fleet { f := overloaded; f.arrive, f.publish, f.watched = 100, 100, 15*time.Second; return f }(), nil,
			Stabilizing, "the size stays 2 for a stabilization window of 30 s, which ends at 12:00:15 UTC or later",
		},
		"low for too short": {
			oversized, func(_ *Sample, h *History) { h.Points[len(h.Points)-5].Required = 8 },
			Stabilizing, "the size stays 8 for a stabilization window of 300 s, which ends at 12:04:00 UTC or later",
		},
		"a window that only a gap would fill": {
			oversized, func(_ *Sample, h *History) {
				n := len(h.Points)
				h.Points = append(h.Points[n-21:n-9:n-9], h.Points[n-5:]...)
			},
			Stabilizing, "the size stays 8 for a stabilization window of 300 s, which ends at 12:00:45 UTC or later",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h := tc.fleet.atNoon(tc.change)
			d := Decide(noon, policy, s, h)
			require.Equal(t, tc.reason, d.Reason, d.Message)
			require.Equal(t, tc.fleet.relays, d.Desired)
			require.Equal(t, tc.message, regexp.MustCompile(` \(backlog age .*\)`).ReplaceAllString(d.Message, ""))
		})
	}
}

func TestFirstHoldRuleWins(t *testing.T) {
	t.Parallel()
	s, h := overloaded.atNoon(func(s *Sample, h *History) {
		s.Broker, s.Database, s.Ready, s.Overloads = Unavailable, Refused, new(int32(1)), 1
		s.Backlog.ActiveKeys, h.BlockedUntil, h.LastScale = new(int64(1)), noon.Add(time.Hour), noon.Add(-time.Second)
	})
	var reasons []Reason
	for _, open := range []func(){
		func() { s.Broker = Available },
		func() {
			s.Database, h = Available, func() History { _, fresh := overloaded.atNoon(nil); return fresh }()
			h.BlockedUntil, h.LastScale = noon.Add(time.Hour), noon.Add(-time.Second)
		},
		func() { s.Ready = new(int32(2)) },
		func() { s.Overloads = 0 },
		func() { h.BlockedUntil = time.Time{} },
		func() { s.Backlog.ActiveKeys = nil },
		func() { h.LastScale = time.Time{} },
	} {
		reasons = append(reasons, Decide(noon, policy, s, h).Reason)
		open()
	}
	require.Equal(t, []Reason{
		BrokerUnavailable, CredentialsInvalid, RelaysNotReady, DatabaseSaturated, ScaleUpIneffective, KeyParallelism, Cooldown,
	}, reasons)
	require.Equal(t, BacklogOverTarget, Decide(noon, policy, s, h).Reason)
}

// The rates of the minute after an outage are too low for a baseline.
func TestScaleUpWaitsForAMinuteWithoutAnOutage(t *testing.T) {
	t.Parallel()
	_, h := overloaded.atNoon(func(s *Sample, _ *History) { s.Broker = Unavailable })
	var reasons []Reason
	for at := noon.Add(poll); !at.After(noon.Add(poll + rateWindow)); at = at.Add(poll) {
		s := overloaded.sample(at)
		h = Observe(at, policy, s, h)
		reasons = append(reasons, Decide(at, policy, s, h).Reason)
	}
	require.Equal(t, []Reason{Stabilizing, Stabilizing, Stabilizing, Stabilizing, BacklogOverTarget}, reasons)
}

// A long transaction commits a burst that is old already, just before a sample.
func TestScaleUpWaitsForTheRelaysToBeBusy(t *testing.T) {
	t.Parallel()
	f := fleet{relays: 1, arrive: 4, publish: 4, perRelay: 50, watched: 10 * time.Minute}
	_, h := f.atNoon(nil)
	f.age, f.waiting = 20*time.Second, 50_000
	for i, want := range []Reason{Stabilizing, BacklogOverTarget} {
		at, busy := noon.Add(time.Duration(i+1)*poll), time.Duration(i)*poll+2*time.Second
		s := f.sample(at)
		*s.Backlog.Inserted += f.waiting
		s.Backlog.Busy = &Busy{Total: busy, Longest: busy, Published: 50 * int64(busy.Seconds())}
		h = Observe(at, policy, s, h)
		d := Decide(at, policy, s, h)
		require.Equal(t, want, d.Reason, d.Message)
	}
}

func TestOnlyALongOutageRestartsTheScaleDownWindow(t *testing.T) {
	t.Parallel()
	for failedPolls, want := range map[int]Reason{1: BacklogLow, 3: BacklogLow, 22: BacklogLow, 23: WithinTarget} {
		_, h := oversized.atNoon(nil)
		var d Decision
		for i := range failedPolls + 1 {
			at := noon.Add(time.Duration(i+1) * poll)
			s := oversized.sample(at)
			if i < failedPolls {
				s.Database = Unavailable
			}
			h = Observe(at, policy, s, h)
			d = Decide(at, policy, s, h)
			require.True(t, i == failedPolls || d.Desired == oversized.relays, d.Message)
		}
		require.Equal(t, want, d.Reason, d.Message)
	}
}

func TestScaleDownStopsAtAPeakBeforeAGap(t *testing.T) {
	t.Parallel()
	_, h := oversized.atNoon(func(_ *Sample, h *History) { h.Points[len(h.Points)-10].Required = 7 })
	at := noon.Add(5 * time.Minute)
	s := oversized.sample(at)
	require.EqualValues(t, 7, Decide(at, policy, s, Observe(at, policy, s, h)).Desired)
}

func TestGapRestartsTheScaleUpWindow(t *testing.T) {
	t.Parallel()
	f, p := overloaded, policy
	f.arrive, p.Ineffective = f.publish, Ignore
	_, h := f.atNoon(nil)
	at := noon.Add(time.Minute)
	s := f.sample(at)
	require.Contains(t, Decide(at, p, s, Observe(at, p, s, h)).Message, "window of 30 s, which ends at "+TimeOfDay(at.Add(30*time.Second)))
}

// Two more relays should gain 40 %, and noise can feign half of that.
func TestHalfSizeStepMustGainMoreThanNoise(t *testing.T) {
	t.Parallel()
	for published, isEffective := range map[int64]bool{112: false, 125: false, 130: true} {
		f := overloaded
		f.relays, f.publish = 7, published
		h := f.observeWithSpares(History{LastScale: noon, From: 5, To: 7, BaselineRate: 100}, 0, noon, 5*time.Minute)
		require.Equal(t, isEffective, h.BlockedUntil.IsZero(), published)
	}
}

// A sample is always older than the reconcile that reads it.
func TestFirstSampleAfterRestartCounts(t *testing.T) {
	t.Parallel()
	immediate := policy
	immediate.ScaleUpWindow, immediate.Ineffective = 0, Ignore
	sample := overloaded.sample(noon.Add(-time.Second))
	history := Observe(noon, immediate, sample, Restore(Saved{}))
	require.Equal(t, BacklogOverTarget, Decide(noon, immediate, sample, history).Reason)
	require.Equal(t, Stabilizing, Decide(noon, policy, sample, history).Reason)
	require.Equal(t, noon.Add(policy.ScaleDownWindow), history.CompleteAt(policy))
}

func TestInsertCounterResetMakesRatesUnknown(t *testing.T) {
	t.Parallel()
	s, h := overloaded.atNoon(func(s *Sample, _ *History) { s.Backlog.Inserted = new(int64(5)) })
	d := Decide(noon, policy, s, h)
	require.Equal(t, "scaling from 2 to 4 relays (backlog age 74 s, target 30 s)", d.Message, "without rates it doubles")
}

// Relays are added to an overloaded fleet and have been ready for three minutes.
func TestIneffectiveScaleUpActions(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		ineffective Ineffective
		// published per second, by six relays where two did 100.
		published int64
		age       time.Duration
		want      int32
		reason    Reason
		blocked   bool
	}{
		"Revert removes the relays":    {Revert, 120, time.Minute, 2, ScaleUpIneffective, true},
		"Hold keeps the relays":        {Hold, 120, time.Minute, 6, ScaleUpIneffective, true},
		"Ignore adds more":             {Ignore, 120, time.Minute, 10, BacklogOverTarget, false},
		"throughput rose":              {Revert, 280, time.Minute, 10, BacklogOverTarget, false},
		"throughput rose a little":     {Revert, 160, time.Minute, 9, BacklogOverTarget, false},
		"the backlog is within target": {Revert, 120, 20 * time.Second, 6, WithinTarget, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := policy
			p.Ineffective = tc.ineffective
			s, h := overloaded.atNoon(nil)
			h = h.Scaled(noon, s, Decide(noon, p, s, h))
			f := overloaded
			f.relays, f.publish, f.arrive = 6, tc.published, tc.published
			f.waiting, f.age = 200_000, tc.age
			var d Decision
			var at time.Time
			for at = noon.Add(poll); !at.After(noon.Add(13 * poll)); at = at.Add(poll) {
				s = f.sample(at)
				h = Observe(at, p, s, h)
				d = Decide(at, p, s, h)
			}
			require.Equal(t, tc.reason, d.Reason, d.Message)
			require.Equal(t, tc.want, d.Desired, d.Message)
			require.Equal(t, tc.blocked, h.BlockedUntil.After(at))
		})
	}
}

// A hold delays the revert, and the throughput rises meanwhile.
func TestScaleUpIsJudgedAgainBeforeItIsUndone(t *testing.T) {
	t.Parallel()
	p := policy
	p.Cooldown = 10 * time.Minute
	s, h := overloaded.atNoon(nil)
	h = h.Scaled(noon, s, Decide(noon, p, s, h))
	f, at := overloaded, noon
	f.relays, f.waiting = 6, 200_000
	observe := func(published int64, polls int) {
		f.publish = published
		for range polls {
			at = at.Add(poll)
			h = Observe(at, p, f.sample(at), h)
		}
	}
	observe(100, 11)
	require.Zero(t, h.RevertTo, "three windows have not passed")
	observe(100, 1)
	require.EqualValues(t, 2, h.RevertTo)
	observe(280, 1)
	require.Zero(t, h.RevertTo)
	require.Zero(t, h.BlockedUntil)
}

// Only a busy fleet shows the throughput of a relay.
func TestThroughputPerRelayIsMeasured(t *testing.T) {
	t.Parallel()
	_, h := func() fleet { f := overloaded; f.perRelay = 0; return f }().atNoon(nil)
	require.InDelta(t, 50, h.PerRelay, 0.01)
	_, h = func() fleet { f := oversized; f.perRelay = 0; return f }().atNoon(nil)
	require.Zero(t, h.PerRelay)
	_, h = oversized.atNoon(nil)
	require.InDelta(t, 50, h.PerRelay, 0.01, "a fleet at rest lowers nothing")
	_, h = func() fleet { f := overloaded; f.publish = 60; return f }().atNoon(nil)
	require.InDelta(t, 30, h.PerRelay, 0.5)
}

// A long transaction commits many rows that are old already, and a sample sees them before the
// relay has published them.
func TestAgeStandsInForBusyTimeOnlyIfTheBacklogLasts(t *testing.T) {
	t.Parallel()
	idle := fleet{relays: 1, arrive: 4, publish: 4, watched: 10 * time.Minute}
	_, h := idle.atNoon(nil)
	behind := idle
	behind.age, behind.waiting = time.Hour, 5000
	for since := poll; since <= rateWindow+poll; since += poll {
		require.Zero(t, h.PerRelay, since)
		s := behind.sample(noon.Add(since))
		s.Backlog.Busy = &Busy{}
		h = Observe(noon.Add(since), policy, s, h)
	}
	require.InDelta(t, 4, h.PerRelay, 0.01)
}

// While relays are replaced, the fleet seems to publish less than it does.
func TestThroughputIsNotMeasuredDuringRollout(t *testing.T) {
	t.Parallel()
	f := overloaded
	s, h := f.atNoon(nil)
	f.publish = 40
	for at := noon.Add(poll); !at.After(noon.Add(6 * poll)); at = at.Add(poll) {
		s = f.sample(at)
		s.Replacing = at.Before(noon.Add(3 * poll))
		if !s.Replacing {
			s.Backlog.PublishedPerMinute = new(int64(at.Sub(noon.Add(3*poll)).Seconds() * 100))
		}
		h = Observe(at, policy, s, h)
		require.InDelta(t, 50, h.PerRelay, 0.01, at)
	}
	h = Observe(noon.Add(7*poll), policy, overloaded.sample(noon.Add(7*poll)), h)
	require.InDelta(t, 50, h.PerRelay, 0.01)
}

// The rates of a rollout are too low. They can prove a gain, but not the lack of one.
func TestScaleUpDuringAStuckRolloutNeedsAGain(t *testing.T) {
	t.Parallel()
	for published, want := range map[int64]Reason{100: Stabilizing, 300: BacklogOverTarget} {
		s, h := overloaded.atNoon(nil)
		h = h.Scaled(noon, s, Decide(noon, policy, s, h))
		f := overloaded
		f.relays, f.arrive, f.publish = 6, 400, published
		var d Decision
		for at := noon.Add(poll); !at.After(noon.Add(time.Hour)); at = at.Add(poll) {
			s = f.sample(at)
			s.Replacing = true
			h = Observe(at, policy, s, h)
			d = Decide(at, policy, s, h)
		}
		require.Equal(t, want, d.Reason, d.Message)
	}
}

func TestScaleDownStopsAtRecentPeak(t *testing.T) {
	t.Parallel()
	s, h := oversized.atNoon(func(_ *Sample, h *History) { h.Points[len(h.Points)-3].Required = 7 })
	require.Equal(t, int32(7), Decide(noon, policy, s, h).Desired)
}

// Relays that start slowly are added earlier.
func TestStartupTimeIsMeasured(t *testing.T) {
	t.Parallel()
	slow := fleet{relays: 2, age: 9 * time.Second, arrive: 130, publish: 100, waiting: 300, perRelay: 50, watched: 10 * time.Minute}
	nowBusy := func(s *Sample, _ *History) {
		s.Backlog.Busy = &Busy{Total: time.Minute, Longest: 30 * time.Second, Published: 3000}
	}
	s, h := slow.atNoon(nowBusy)
	require.Equal(t, WithinTarget, Decide(noon, policy, s, h).Reason)

	grown := h.Scaled(noon, s, Decision{Desired: 2, Reason: BacklogOverTarget})
	grown.Starting, grown.LastScale = true, noon.Add(-2*time.Minute)
	s, h = slow.atNoon(nowBusy)
	s.Backlog.At = noon.Add(time.Second)
	grown = Observe(noon.Add(time.Second), policy, s, grown)
	require.Equal(t, 121*time.Second, grown.StartUp)
	h.StartUp = grown.StartUp
	require.Equal(t, BacklogOverTarget, Decide(noon, policy, s, h).Reason)
}

// An operator with a short history estimates a capped backlog from its age.
func TestCappedBacklogIsEstimatedFromAge(t *testing.T) {
	t.Parallel()
	f := fleet{relays: 1, age: 10 * time.Minute, arrive: 100, publish: 100, waiting: 10_000, perRelay: 100, watched: time.Minute}
	s, h := f.atNoon(func(s *Sample, _ *History) { s.Backlog.Capped = true })
	require.Contains(t, Decide(noon, policy, s, h).Message, "this load needs 9 relays", "60,000 wait, for 100 s")
}

// A revert that MinReplicas prevents must not block scale-ups forever.
func TestRevertRespectsMinReplicas(t *testing.T) {
	t.Parallel()
	p := policy
	s, h := overloaded.atNoon(nil)
	h.RevertTo, h.BlockedUntil = 1, noon.Add(time.Minute)
	require.Equal(t, ScaleUpIneffective, Decide(noon, p, s, h).Reason)
	require.Equal(t, int32(1), Decide(noon, p, s, h).Desired)
	p.MinReplicas = 2
	require.Equal(t, int32(2), Decide(noon, p, s, h).Desired)
	h.BlockedUntil = noon
	require.Equal(t, int32(6), Decide(noon, p, s, h).Desired)
	p.MinReplicas = 1
	require.Equal(t, int32(6), Decide(noon, p, s, h).Desired, "mode Manual was on in between")
}

func TestExtremeAgeDoesNotOverflow(t *testing.T) {
	t.Parallel()
	const decade = 10 * 365 * 24 * time.Hour
	s, h := oversized.atNoon(nil)
	s.Backlog.OldestEligibleAge = decade
	require.Equal(t, oversized.relays, Decide(noon, policy, s, h).Desired, "a fleet is not shrunk")
	f := overloaded
	f.age, f.arrive, f.perRelay, f.watched = decade, 100, 0, 45*time.Second
	s, h = f.atNoon(asNewFleet)
	require.Equal(t, int32(4), Decide(noon, policy, s, h).Desired)
}

func TestTableOrderAddsNoRelayAndKeepsSpares(t *testing.T) {
	t.Parallel()
	decide := func(f fleet, minimum int32, change func(*Sample, *History)) Decision {
		p := policy.WithShards(32)
		p.OrdersTable, p.MinReplicas = true, minimum
		sample, history := f.atNoon(change)
		return Decide(noon, p, sample, history)
	}
	for _, size := range []int32{1, 2, 10} {
		f := overloaded
		f.relays = size
		d := decide(f, size, nil)
		require.Equal(t, Decision{size, size, "", KeyParallelism, d.Message}, d)
		require.Contains(t, d.Message, "raise batchSize, or use mode Key")
		require.NotContains(t, d.Message, "this load needs")
	}
	d := decide(overloaded, 1, func(s *Sample, _ *History) { s.Backlog.Blocked = 9 })
	require.Equal(t, Decision{2, 2, "", HeadOfLineBlocked, d.Message}, d)
	require.Contains(t, d.Message, "all events wait")
	require.EqualValues(t, 3, decide(overloaded, 3, nil).Desired)
	require.EqualValues(t, 7, decide(oversized, 7, nil).Desired)
}
