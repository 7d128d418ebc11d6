package backlog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/relay/report"
)

func TestOnlyPreviousRelaysThatNeverWorkedAreDropped(t *testing.T) {
	t.Parallel()
	now, f := time.Now(), fleet{relays: map[types.UID]relay{}}
	add := func(name, configuration string, isReady bool, state report.State) {
		f.relays[types.UID(name)] = relay{
			name: name, configuration: configuration, isReady: isReady, createdAt: now.Add(time.Duration(len(f.relays))),
			last: &Response{Pod: types.UID(name), At: now, Report: report.Report{State: state}},
		}
	}
	add("never-ready", "old", false, report.Waiting)
	add("publishing", "old", true, report.Running)
	add("in-outage", "old", true, report.Waiting)
	require.Empty(t, f.observe(now, time.Minute).For("new").CurrentPod)

	add("first", "new", false, report.Waiting)
	add("added-later", "new", false, report.Waiting)
	o, isOutdated := f.observe(now, time.Minute).For("new"), map[types.UID]bool{}
	for _, a := range o.Responses {
		isOutdated[a.Pod] = a.IsOutdated
	}
	require.Equal(t, map[types.UID]bool{"publishing": true, "in-outage": true, "first": false, "added-later": false}, isOutdated)
	require.Equal(t, 4, o.Running)
	require.Equal(t, "first", o.CurrentPod)
	require.Equal(t, "first", f.observe(now.Add(time.Hour), time.Minute).For("new").CurrentPod, "a poll may skip the pod")
}
