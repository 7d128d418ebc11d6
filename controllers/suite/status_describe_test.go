package suite

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

func TestBusyHourDoesNotLengthenDescribe(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	stop := f.startOperator()
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled)
	stop()
	lines := func() int {
		return strings.Count(f.kubectl(nil, "describe", "outboxrelay", "orders", "--show-events=false"), "\n")
	}
	young := lines()

	f.changeStatus(func(s *v1beta1.OutboxRelayStatus) { s.ChartData = chartdata.Encode(busyHour()) })
	require.Len(t, chartdata.Decode(f.get().Status.ChartData), chartdata.MaxPoints)
	require.Equal(t, young, lines())
}

func busyHour() (points []chartdata.Point) {
	for i := range int64(chartdata.MaxPoints) {
		at := time.Now().Add(-time.Hour + time.Duration(i)*time.Hour/chartdata.MaxPoints).Truncate(time.Second)
		points = append(points, chartdata.Point{Time: at, AgeSeconds: &i, PublishedPerMinute: new(60_000 + i), ReadyReplicas: new(int64(2))})
	}
	return points
}
