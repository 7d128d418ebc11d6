package upgrades

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"
)

func named(name string) types.NamespacedName {
	return types.NamespacedName{Namespace: "shop", Name: name}
}

var now = time.Date(2026, 2, 3, 4, 5, 6, 0, time.UTC)

func TestNextFleets(t *testing.T) {
	t.Parallel()
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	waits := func(name string) Fleet { return Fleet{Name: named(name), Waiting: true, Healthy: true} }
	for name, tc := range map[string]struct {
		fleets []Fleet
		want   []string
	}{
		"none waiting":             {[]Fleet{{Name: named("a"), Healthy: true}}, nil},
		"up to the limit":          {[]Fleet{waits("c"), waits("a"), waits("b")}, []string{"a", "b"}},
		"one in progress":          {[]Fleet{{Name: named("a"), StartedAt: ago(time.Minute)}, waits("b"), waits("c")}, []string{"b"}},
		"one finished":             {[]Fleet{{Name: named("a"), Healthy: true, StartedAt: ago(time.Minute)}, waits("b"), waits("c")}, []string{"b", "c"}},
		"two stuck":                {[]Fleet{{Name: named("a"), StartedAt: ago(time.Minute)}, {Name: named("b"), StartedAt: ago(59 * time.Minute)}, waits("c")}, nil},
		"one timed out":            {[]Fleet{{Name: named("a"), StartedAt: ago(time.Minute)}, {Name: named("b"), StartedAt: ago(time.Hour)}, waits("c")}, []string{"c"}},
		"unhealthy, never started": {[]Fleet{{Name: named("a")}, {Name: named("b")}, waits("c")}, []string{"c"}},
		"unhealthy fleets go last": {[]Fleet{{Name: named("a"), Waiting: true}, waits("b"), waits("c")}, []string{"b", "c"}},
		"unhealthy fleets upgrade": {[]Fleet{{Name: named("a"), Waiting: true}, waits("b")}, []string{"b", "a"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, next := range Next(now, tc.fleets, 2) {
				got = append(got, next.Name)
			}
			require.Equal(t, tc.want, got)
		})
	}
}

// The limit is never exceeded, and every fleet is upgraded even if some never become healthy.
func TestEveryFleetIsEventuallyUpgraded(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		maxConcurrent := rapid.IntRange(1, 5).Draw(t, "maxConcurrent")
		broken := map[types.NamespacedName]bool{}
		fleets := map[types.NamespacedName]Fleet{}
		for i := range rapid.IntRange(0, 40).Draw(t, "fleets") {
			name := named(strconv.Itoa(i))
			fleets[name] = Fleet{Name: name, Waiting: true, Healthy: rapid.Bool().Draw(t, "healthy")}
			broken[name] = rapid.IntRange(0, 4).Draw(t, "broken") == 0
		}
		at := now
		for steps := 0; ; steps++ {
			list, inProgress, waiting := []Fleet{}, 0, 0
			for _, f := range fleets {
				list = append(list, f)
				if f.Waiting {
					waiting++
				} else if !f.Healthy && at.Sub(f.StartedAt) < Timeout {
					inProgress++
				}
			}
			if waiting == 0 {
				return
			}
			require.Less(t, steps, 2000, "%d wait for ever", waiting)
			next := Next(at, list, maxConcurrent)
			require.LessOrEqual(t, inProgress+len(next), maxConcurrent)
			for _, name := range next {
				fleets[name] = Fleet{Name: name, StartedAt: at}
			}
			at = at.Add(time.Minute)
			for name, f := range fleets {
				if !f.Waiting && !broken[name] && rapid.Bool().Draw(t, "starts") {
					f.Healthy = true
					fleets[name] = f
				}
			}
		}
	})
}
