package observe

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestRecoveryIsReportedOnceItIsConfirmed(t *testing.T) {
	failure := func(code problem.Code, details ...string) pipeline.Notice {
		return pipeline.BreakerTripped{Dependency: pipeline.Database, Cause: problem.Problem{Code: code, Details: details}}
	}
	refused, full, away := failure(problem.DatabaseFailed), failure(problem.DatabaseFailed, problem.DetailDiskFull), failure(problem.Unreachable)
	reset := pipeline.BreakerReset{Dependency: pipeline.Database}
	published, released := pipeline.Settled{Rows: event.RowCounts{Sent: 1}}, pipeline.Settled{Rows: event.RowCounts{Released: 1}}
	for name, c := range map[string]struct {
		notices []pipeline.Notice
		want    problem.Code
		logged  int
	}{
		"a single failure":             {[]pipeline.Notice{refused, reset}, problem.OK, 1},
		"a failure that comes back":    {[]pipeline.Notice{refused, reset, refused, reset, released, refused, reset}, problem.DatabaseFailed, 2},
		"a batch is published":         {[]pipeline.Notice{refused, reset, refused, reset, published}, problem.OK, 2},
		"failures between batches":     {[]pipeline.Notice{refused, reset, published, refused, reset}, problem.OK, 2},
		"lost connections":             {[]pipeline.Notice{away, reset, away, reset}, problem.OK, 2},
		"a full disk with little room": {[]pipeline.Notice{full, reset, published, full, reset, published}, problem.DatabaseFailed, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var text bytes.Buffer
				tracker := NewTracker(report.Report{}, 10)
				observe := Steady(tracker.Observe, logHealth(slog.New(slog.NewTextHandler(&text, nil))))
				for _, notice := range c.notices {
					time.Sleep(5 * time.Second)
					observe(notice)
				}
				require.Equal(t, c.want, tracker.Report().Database.Code)
				require.Equal(t, c.logged, strings.Count(text.String(), "claiming stopped"))

				time.Sleep(confirmRecoveryAfter)
				observe(pipeline.BacklogSampled{})
				require.Equal(t, problem.OK, tracker.Report().Database.Code)
				require.Equal(t, c.logged, strings.Count(text.String(), "dependency recovered"))
			})
		})
	}
}
