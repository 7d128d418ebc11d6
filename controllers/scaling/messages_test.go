package scaling

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/declared"
)

var (
	timeOfDay  = regexp.MustCompile(`\d\d:\d\d:\d\d UTC`)
	statedStep = regexp.MustCompile(`from (\d+) (?:back )?to (\d+)`)
	statedSize = regexp.MustCompile(`(?:size stays|a size of) (\d+)`)
	autoChoice = regexp.MustCompile(`would choose (\d+)`)
)

// situation is everything that the controller passes to this package for one decision.
type situation struct {
	policy                Policy
	sample                Sample
	history               History
	caps                  Caps
	isManual, isSuspended bool
	replicas              *int32
}

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func drawSituation(r *rand.Rand) situation {
	f := fleet{
		relays: 1 + r.Int32N(9), age: oneOf(r, 2*time.Second, 20*time.Second, 74*time.Second), perRelay: 50,
		arrive: oneOf[int64](r, 20, 200, 900), waiting: oneOf[int64](r, 0, 8000), watched: oneOf(r, poll, 3*poll, 6*time.Minute),
	}
	f.publish = min(50*int64(f.relays), f.arrive+f.waiting)
	x := situation{policy: policy}
	x.sample, x.history = f.atNoon(asNewFleet)
	s, h := &x.sample, &x.history
	x.caps = Caps{Current: f.relays, MinReplicas: oneOf[int32](r, 1, 3), MaxReplicas: oneOf[int32](r, 4, 10)}
	for _, complicate := range []func(){
		func() { s.Backlog.ActiveKeys = new(1 + r.Int64N(8)) },
		func() { s.Backlog.Blocked = 5 },
		func() { s.Backlog = nil },
		func() { s.Broker = oneOf(r, Unavailable, Refused) },
		func() { s.Database = Unavailable },
		func() { s.RateLimited = true },
		func() { s.Ready = new(f.relays - 1) },
		func() { s.Overloads = 1 },
		func() { h.LastScale = noon.Add(-poll) },
		func() { h.RevertTo, h.BlockedUntil = r.Int32N(3), noon.Add(time.Minute) },
		func() { x.policy.MaxConnections = 40 },
		func() { x.caps.Operator = 2 + r.Int32N(5) },
		func() { x.caps.Shards = 4 },
		func() { x.caps.Table = oneOf(r, TableOfOtherFleet, TableOfPreviousRelays) },
		func() { x.isManual, x.replicas = true, oneOf(r, nil, new(1+r.Int32N(9))) },
		func() { x.isSuspended = true },
	} {
		if r.IntN(12) == 0 {
			complicate()
		}
	}
	x.policy.MinReplicas, x.policy.MaxReplicas = x.caps.MinReplicas, x.caps.MaxReplicas
	x.policy = x.policy.WithOperatorLimit(x.caps.Operator)
	if x.caps.Shards > 0 {
		x.policy = x.policy.WithShards(x.caps.Shards)
	}
	return x
}

func (x situation) decide(now time.Time) (final, auto Decision) {
	auto = Decide(now, x.policy, x.sample, x.history)
	switch {
	case x.isSuspended:
		return x.caps.Apply(Suspend()), auto
	case x.isManual:
		return x.caps.Apply(DecideManual(x.sample.Current, x.replicas, auto)), auto
	default:
		return x.caps.Apply(auto), auto
	}
}

// Each situation has its number as its seed. Together they reach every reason and every limit.
func TestMessagesStateWhatHappens(t *testing.T) {
	t.Parallel()
	limitWords := map[Limit]string{
		LimitKeys: " active ", LimitConnections: "database connections", LimitMax: "to the maximum", LimitMin: "to the minimum",
		LimitOperator: "the operator limits", LimitShards: "the table has", LimitTableOwner: "another fleet",
	}
	reasons, limits := map[Reason]bool{}, map[Limit]bool{}
	for seed := range uint64(2000) {
		x := drawSituation(rand.New(rand.NewPCG(1, seed)))
		d, auto := x.decide(noon)
		reasons[d.Reason], limits[d.LimitedBy] = true, true
		from, to := fmt.Sprint(x.sample.Current), fmt.Sprint(d.Desired)
		about := fmt.Sprintf("seed %d, from %s: %+v", seed, from, d)

		if step := statedStep.FindStringSubmatch(d.Message); step != nil {
			require.Equal(t, []string{from, to}, step[1:], about)
			require.NotEqual(t, from, to, about)
		} else if from != to {
			require.Contains(t, []Reason{Manual, Suspended, TableOwnedBy}, d.Reason, about)
		}
		if size := statedSize.FindStringSubmatch(d.Message); size != nil {
			require.Equal(t, []string{from, to}, []string{size[1], size[1]}, about)
		}
		if choice := autoChoice.FindStringSubmatch(d.Message); choice != nil {
			require.Equal(t, fmt.Sprint(auto.Desired), choice[1], about)
		}
		require.Contains(t, d.Message, limitWords[d.LimitedBy], about)
		isEarly := d.Reason == BacklogOverTarget && x.sample.Backlog.OldestEligibleAge <= policy.TargetBacklogAge
		require.Equal(t, isEarly, strings.Contains(d.Message, "will exceed the target"), about)

		// A message without a countdown is still right a moment later. Only an estimated end may move.
		if later, laterAuto := x.decide(noon.Add(2 * time.Second)); laterAuto.Reason == auto.Reason && laterAuto.Desired == auto.Desired {
			require.Equal(t, timeOfDay.ReplaceAllString(d.Message, ""), timeOfDay.ReplaceAllString(later.Message, ""), about)
		}
	}
	for _, reason := range declared.Constants[Reason](t, ".") {
		require.Contains(t, reasons, reason)
	}
	for _, limit := range declared.Constants[Limit](t, ".") {
		require.Contains(t, limits, limit)
	}
}
