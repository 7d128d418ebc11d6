package observe

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

const (
	eventLinesPerMinute = 100
	// retryLinesPerCause names a few examples. A topic that refuses everything has one cause for all its events.
	retryLinesPerCause = 3
)

// eventLog names single events. Each kind of line has its own limit, so that retries cannot hide a FAILED event.
type eventLog struct {
	log                       *slog.Logger
	defaultTopic              string
	failed, retried, isolated lineLimit
	omitted                   repeatedLine
}

func logEvents(log *slog.Logger, defaultTopic string) pipeline.Observer {
	l := &eventLog{log: log, defaultTopic: defaultTopic}
	l.omitted.write = func(counts []int) {
		log.Warn("too many events to name each, lines left out", "lines", counts[0], "limitPerMinute", eventLinesPerMinute)
	}
	return func(notice any) {
		switch n := notice.(type) {
		case pipeline.Claimed:
			l.poisonFailed(n.Batch.PoisonFailed)
			l.unclaimable(n.Batch.Unclaimable)
			l.claimed(n.Batch)
		case pipeline.Settled:
			l.settled(n)
		}
	}
}

// poisonFailed names no topic: reading the row may be what crashes relays.
func (l *eventLog) poisonFailed(events []event.Event) {
	lines := 0
	for _, e := range events {
		if !l.failed.allow() {
			lines++
			continue
		}
		l.log.Error("event marked FAILED", "id", shortened(e.Row), "eventID", shortened(e.ID), "attempt", e.Attempts,
			"cause", "relays crashed repeatedly, the last one while publishing this event alone")
	}
	l.leftOut(lines)
}

func (l *eventLog) unclaimable(rows []event.UnclaimableRow) {
	for _, row := range rows {
		switch {
		case !l.failed.allow():
			l.leftOut(1)
		case row.IsFailed:
			l.log.Error("event marked FAILED", "id", shortened(row.Row), "cause", row.Reason)
		default:
			l.log.Error("row is passed over", "id", shortened(row.Row), "cause", row.Reason, "remedy", "correct or delete the row")
		}
	}
}

// claimed names a suspected poison event before it is sent, because the relay may not survive it.
func (l *eventLog) claimed(b event.Batch) {
	if !b.Isolated || len(b.Events) == 0 {
		return
	}
	if l.isolated.allow() {
		l.about(b.Events[0]).Warn("suspected poison event is sent alone")
	} else {
		l.leftOut(1)
	}
}

func (l *eventLog) settled(n pipeline.Settled) {
	if n.Rows.Failed+n.Rows.Retried+n.Rows.AlreadyRecorded == 0 {
		return // All were published, or the claim was lost and nothing was recorded.
	}
	lines := 0
	for i, s := range n.Settlements {
		switch {
		case s.Action == event.Fail && l.failed.allow():
			l.about(n.Batch.Events[i]).Error("event marked FAILED", "cause", s.Reason)
		case s.Action == event.Retry && l.retried.allowFor(lineCause{shortened(n.Batch.Events[i].Topic), s.Reason}, retryLinesPerCause):
			l.about(n.Batch.Events[i]).Warn("event will be retried", "cause", s.Reason, "delay", s.Delay.Round(time.Millisecond).String())
		case s.Action == event.Fail || s.Action == event.Retry:
			lines++
		}
	}
	l.leftOut(lines)
}

func (l *eventLog) leftOut(lines int) {
	if lines > 0 {
		l.omitted.add(lines)
	}
}

func (l *eventLog) about(e event.Event) *slog.Logger {
	return l.log.With("id", shortened(e.Row), "eventID", shortened(e.ID), "topic", shortened(cmp.Or(e.Topic, l.defaultTopic)), "attempt", e.Attempts)
}

// shortened bounds a value from a row. Every legal topic name fits.
func shortened(text string) string { return fmt.Sprintf("%.256s", text) }
