package load_test

import (
	"bytes"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// relayLog is a relay's log with timestamps that the test sets.
type relayLog struct {
	bytes.Buffer
	at time.Time
}

func (j *relayLog) events() pipeline.Observer {
	return observe.Logs(slog.New(slog.NewJSONHandler(j, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			a.Value = slog.TimeValue(j.at)
		}
		return a
	}})), "orders", false)
}

func (j *relayLog) readLog() (string, error) { return "no JSON\n" + j.String(), nil }

func TestRelayLogExplainsOnlyAsManyDuplicatesAsItReports(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, load.NewProducer(f.tables, load.Plan{}).Burst(t.Context(), 8))
	f.consume()
	rows, sent := f.unsent(), time.Now()
	f.publishAt(sent, rows...)
	f.publishAt(sent.Add(2*lease), rows[:6]...)
	f.settle()
	require.Eventually(t, func() bool { return len(f.verdict().Duplicates) == 6 }, 30*time.Second, 50*time.Millisecond)
	var log relayLog
	logger := log.events()
	f.faults.Listen("relay-1", log.readLog)
	unexplained := func() int { return len(f.verdict().Unexplained()) }
	require.Equal(t, 6, unexplained())

	settle, release := errors.New("settle: no answer"), errors.New("release: no answer")
	log.at = sent.Add(-time.Second)
	logger(pipeline.SettleFailed{Rows: 6, Err: settle})
	log.at = sent.Add(3 * lease)
	logger(pipeline.SettleFailed{Rows: 6, Err: settle})
	require.Equal(t, 6, unexplained(), "logged before the events were sent, or long after")

	log.at = sent.Add(lease)
	logger(pipeline.SettleFailed{Rows: 6, Err: release})
	logger(pipeline.Published{Batch: event.Batch{Events: make([]event.Event, 1)}, Outcomes: []event.Outcome{{Kind: event.Unsent}}})
	require.Equal(t, 6, unexplained(), "nothing was published")

	logger(pipeline.SettleFailed{Rows: 2, Err: settle})
	require.Equal(t, 4, unexplained())
	outcomes := []event.Outcome{{Kind: event.Unknown}, {Kind: event.Unknown}, {Kind: event.Published}}
	logger(pipeline.Published{Batch: event.Batch{Events: make([]event.Event, 3)}, Outcomes: outcomes})
	logger(pipeline.Settled{Rows: event.RowCounts{Stale: 2}})
	v := f.verdict()
	require.ErrorContains(t, v.Err(), "2 duplicates are not explained by a fault", "a relay that lets its claim end for no reason is at fault")
	require.Contains(t, v.String(), "duplicates 6 (acknowledgement missing: 2, outcomes not recorded in time: 2, unexplained: 2)")

	logger(pipeline.ProcessStalled{Duration: time.Minute})
	logger(pipeline.Settled{Rows: event.RowCounts{Stale: 1}})
	logger(pipeline.BreakerTripped{Dependency: pipeline.Database, Err: errors.New("no answer")})
	logger(pipeline.Settled{Rows: event.RowCounts{Stale: 1}})
	require.NoError(t, f.verdict().Err())
}
