package observe

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEveryEventInDoubtIsLoggedInBoundedLines(t *testing.T) {
	var output bytes.Buffer
	log := slog.New(slog.NewJSONHandler(&output, nil))
	var want, got []string
	for batch, size := range []int{1, 10000, 0, 3, 3, 3} {
		var ids []string
		for i := range size {
			ids = append(ids, fmt.Sprintf("%08d-0000-4000-8000-%012d", batch, i))
		}
		if size == 3 {
			ids[1] = strings.Repeat("x", maxIDBytesPerLine)
		}
		LogInDoubt(log, "the topic is new", ids)
		want = append(want, ids...)
	}
	for text := range bytes.Lines(output.Bytes()) {
		var line struct {
			Level, Msg, Cause string
			Count             int
			EventIDs          []string `json:"eventIds"`
		}
		require.NoError(t, json.Unmarshal(text, &line))
		require.Equal(t, "WARN events may be published twice: the topic is new", line.Level+" "+line.Msg+": "+line.Cause)
		require.Len(t, line.EventIDs, line.Count)
		require.Less(t, len(text), maxIDBytesPerLine+300)
		got = append(got, line.EventIDs...)
	}
	require.Equal(t, want, got)
}

func TestEventsInDoubtAreUnknownUntilCounted(t *testing.T) {
	tracker, metrics := NewTracker(report.Report{}, 1), NewMetrics()
	observe := pipeline.Observers(tracker.Observe, metrics.Observe)
	observe(pipeline.BacklogSampled{})
	require.Nil(t, tracker.Report().Backlog.EventsInDoubt)
	require.Contains(t, served(metrics), "\nrelayfleet_events_in_doubt NaN\n")
	for _, total := range []int64{0, 7, 7} {
		observe(pipeline.InDoubtCounted{Total: total})
		data, err := report.Encode(tracker.Report())
		require.NoError(t, err)
		require.Contains(t, string(data), fmt.Sprintf(`"eventsInDoubt":%d,`, total))
		require.Contains(t, served(metrics), fmt.Sprintf("\nrelayfleet_events_in_doubt %d\n", total))
	}
}
