package observe

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

// logText is written by timers too.
type logText struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logText) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func newEventLog() (*logText, pipeline.Observer) {
	var text logText
	return &text, Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", false)
}

func settledAs(action event.Action, events int) pipeline.Settled {
	n := pipeline.Settled{Batch: event.Batch{Events: make([]event.Event, events)}, Rows: event.RowCounts{AlreadyRecorded: events}}
	for i := range events {
		n.Settlements = append(n.Settlements, event.Settlement{Action: action, Reason: strconv.Itoa(i)})
	}
	return n
}

func TestFailedAndRetriedEventsAreNamedWithoutTheirContent(t *testing.T) {
	text, observe := newEventLog()
	private := []byte("private")
	row := func(id string) event.Event {
		return event.Event{
			Row: id, ID: "event-" + id, Attempts: 2,
			Key: private, Payload: private, Headers: []event.Header{{Key: "private", Value: private}},
		}
	}
	observe(pipeline.Settled{
		Batch: event.Batch{Events: []event.Event{row("1"), row("2"), row("3")}},
		Settlements: []event.Settlement{
			{Action: event.Sent}, {Action: event.Fail, Reason: "too large"}, {Action: event.Retry, Reason: "no topic", Delay: 5 * time.Second},
		},
		Rows: event.RowCounts{Sent: 1, Failed: 1, Retried: 1},
	})
	observe(pipeline.Claimed{Batch: event.Batch{Events: []event.Event{row("1")}}})
	observe(pipeline.Claimed{Batch: event.Batch{Events: []event.Event{row("4")}, Isolated: true}})
	observe(pipeline.Claimed{Batch: event.Batch{PoisonFailed: []event.Event{row("4")}}})
	observe(pipeline.Claimed{Batch: event.Batch{Unclaimable: []event.UnclaimableRow{{Row: "5", Reason: "refused"}, {Row: "6", Reason: "unreadable", IsFailed: true}}}})
	require.Contains(t, text.String(), `ERROR msg="row is passed over" id=5 cause=refused`)
	require.Contains(t, text.String(), `ERROR msg="event marked FAILED" id=6 cause=unreadable`)
	require.Contains(t, text.String(), `ERROR msg="event marked FAILED" id=4 eventID=event-4 attempt=2 cause="relays crashed repeatedly`)
	require.Contains(t, text.String(), `ERROR msg="event marked FAILED" id=2 eventID=event-2 topic=orders attempt=2 cause="too large"`+"\n")
	require.Contains(t, text.String(), `WARN msg="event will be retried" id=3 eventID=event-3 topic=orders attempt=2 cause="no topic" delay=5s`+"\n")
	require.Contains(t, text.String(), `"suspected poison event is sent alone" id=4 eventID=event-4 topic=orders attempt=2`+"\n")
	require.NotRegexp(t, "private|event-1|lines omitted", text.String())
}

func TestEventOfALostClaimIsNotCalledFailed(t *testing.T) {
	text, observe := newEventLog()
	lost := settledAs(event.Fail, 1)
	lost.Rows = event.RowCounts{Stale: 1}
	observe(lost)
	require.NotContains(t, text.String(), "FAILED")
}

func TestLongValuesOfARowAreShortened(t *testing.T) {
	text, observe := newEventLog()
	failed, long := settledAs(event.Fail, 1), strings.Repeat("x", 1<<20)
	failed.Batch.Events[0] = event.Event{Row: long, ID: long, Topic: long}
	observe(failed)
	require.Equal(t, 3*256, strings.Count(text.String(), "x"))
}

func TestEventLinesAreLimitedAndTheRestIsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, observe := newEventLog()
		observe(settledAs(event.Retry, 130))
		time.Sleep(59 * time.Second)
		observe(settledAs(event.Retry, 7))
		require.Equal(t, 100, strings.Count(text.String(), "will be retried"))

		observe(settledAs(event.Fail, 1))
		require.Contains(t, text.String(), "marked FAILED", "retries have a limit of their own")

		time.Sleep(time.Second)
		synctest.Wait()
		require.Regexp(t, `(?s)lines omitted" lines=30 .*lines omitted" lines=7 `, text.String())
		observe(settledAs(event.Retry, 2))
		require.Equal(t, 102, strings.Count(text.String(), "will be retried"))
	})
}

func TestTopicThatRefusesEverythingMakesAFewLinesAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, observe := newEventLog()
		refuse := func(topic string, kind event.OutcomeKind) {
			b := event.Batch{Events: []event.Event{{Topic: topic}}}
			observe(pipeline.Published{Batch: b, Outcomes: []event.Outcome{{Kind: kind}}})
			observe(pipeline.Settled{Batch: b, Settlements: []event.Settlement{{Action: event.Retry, Reason: "no replicas"}}, Rows: event.RowCounts{Retried: 1}})
		}
		for range 1200 {
			refuse("strict", event.RetriableError)
			time.Sleep(49 * time.Millisecond)
		}
		require.Equal(t, 5, strings.Count(text.String(), "\n"), text.String())

		refuse("other", event.Unknown)
		require.Contains(t, text.String(), "topic=other", "another cause is not hidden")
		require.Contains(t, text.String(), "unknown=1", "a possible duplicate is logged at once")

		time.Sleep(10 * time.Minute)
		synctest.Wait()
		require.Contains(t, text.String(), "batches=1199 events=1199 published=0 refused=1199 ")
		require.Contains(t, text.String(), `lines omitted" lines=1196 `)
		require.Equal(t, 5+2+2, strings.Count(text.String(), "\n"), text.String())
	})
}

func TestInterferenceMakesAFewLinesAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, observe := newEventLog()
		interfered := LogInterference(slog.New(slog.NewTextHandler(text, nil)))
		interfered(2, 0)
		require.Regexp(t, `WARN msg="rows were changed .* rows=2 `, text.String())
		require.NotContains(t, text.String(), "vanished")
		for range 100 {
			interfered(1, 3)
			observe(pipeline.Settled{Rows: event.RowCounts{AlreadyRecorded: 3}})
		}
		require.Equal(t, 3, strings.Count(text.String(), "\n"), text.String())
		for range 100 {
			observe(pipeline.Settled{Rows: event.RowCounts{Stale: 1}})
		}
		require.Equal(t, 3+staleLinesPerMinute, strings.Count(text.String(), "\n"))

		time.Sleep(10 * time.Minute)
		synctest.Wait()
		require.Regexp(t, `rows were changed .* rows=100 `, text.String())
		require.Regexp(t, `rows vanished .* rows=297 `, text.String())
		require.Contains(t, text.String(), "stale=80 alreadyMine=297 ")
		require.Equal(t, 6+staleLinesPerMinute, strings.Count(text.String(), "\n"))
	})
}
