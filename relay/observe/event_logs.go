package observe

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

const (
	eventLinesPerMinute = 100
	// retryLinesPerCause is how many retried events are logged per minute for one topic and reason. A
	// few examples are enough, because a topic that refuses everything gives the same reason for all.
	retryLinesPerCause = 3
)

// eventLog logs individual events that fail, are retried or are sent alone. Each kind of line has
// its own rate limit, so that retries cannot hide a FAILED event.
type eventLog struct {
	log                       *slog.Logger
	defaultTopic              string
	failed, retried, isolated lineLimit
	omitted                   repeatedLine
	// retryEffect holds the attributes that say what else a retry delays.
	retryEffect []any
}

func logEvents(log *slog.Logger, defaultTopic string, ordersTable bool) pipeline.Observer {
	l := &eventLog{log: log, defaultTopic: defaultTopic}
	if ordersTable {
		l.retryEffect = []any{"effect", "all later events wait"}
	}
	l.omitted.write = func(counts []int) {
		log.Warn("too many events to log individually, lines omitted", "lines", counts[0], "limitPerMinute", eventLinesPerMinute)
	}
	return func(notice pipeline.Notice) {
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

// poisonFailed logs poison events that were marked FAILED. It omits their topic, because reading
// the row may be what crashes relays.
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

// claimed logs a suspected poison event before it is sent, because sending it may crash the relay.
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
			l.about(n.Batch.Events[i]).With(l.retryEffect...).Warn("event will be retried",
				"cause", s.Reason, "delay", s.Delay.Round(time.Millisecond).String())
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
	return l.log.With("id", shortened(e.Row), "eventID", shortened(e.ID),
		"topic", shortened(cmp.Or(e.Topic, l.defaultTopic)), "attempt", e.Attempts)
}

// shortened truncates a row's value for the log. Every legal topic name fits.
func shortened(text string) string { return fmt.Sprintf("%.256s", text) }

// LogInterference returns a function that warns of rows which were changed or deleted while their
// events were in flight. Each of its two lines appears at most once a minute.
func LogInterference(log *slog.Logger) func(changed, vanished int) {
	changes := &repeatedLine{write: func(counts []int) {
		log.Warn("rows were changed while their events were in flight, the changes may never be published", "rows", counts[0],
			"remedy", "insert a new row instead of updating one")
	}}
	deletions := &repeatedLine{write: func(counts []int) {
		log.Warn("rows vanished while their events were in flight, rows that are deleted earlier are never published", "rows", counts[0],
			"remedy", "let only relays delete unsent rows or mark them as sent, and look for a foreign key with ON DELETE CASCADE")
	}}
	return func(changed, vanished int) {
		if changed > 0 {
			changes.add(changed)
		}
		if vanished > 0 {
			deletions.add(vanished)
		}
	}
}

// maxIDBytesPerLine keeps a line below the 16 KiB at which container runtimes split it.
const maxIDBytesPerLine = 4096

// LogInDoubt logs the IDs of events that may be duplicated despite exactly-once delivery. It has no
// rate limit, because the log is the only place where users can find these IDs.
func LogInDoubt(log *slog.Logger, cause string, eventIDs []string) {
	for rest := eventIDs; len(rest) > 0; {
		count := idsInLine(rest)
		log.Warn("events may be published twice", "cause", cause, "count", count, "eventIds", rest[:count])
		rest = rest[count:]
	}
}

// idsInLine says how many of the first IDs fit into a line: at least one.
func idsInLine(ids []string) int {
	size := 0
	for i, id := range ids {
		size += len(id) + len(`"",`)
		if size > maxIDBytesPerLine {
			return max(i, 1)
		}
	}
	return len(ids)
}

// lineLimit is a rate limit of eventLinesPerMinute log lines. Each minute starts with its first
// line.
type lineLimit struct {
	mu      sync.Mutex
	since   time.Time
	lines   int
	byCause map[lineCause]int
}

type lineCause struct{ topic, reason string }

func (l *lineLimit) allow() bool { return l.allowFor(lineCause{}, eventLinesPerMinute) }

// allowFor reports whether a line may be logged, and counts it if so. It allows perMinute lines for
// each cause, so that one cause cannot hide the others.
func (l *lineLimit) allowFor(cause lineCause, perMinute int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) >= time.Minute {
		l.since, l.lines, l.byCause = time.Now(), 0, map[lineCause]int{}
	}
	if l.lines == eventLinesPerMinute || l.byCause[cause] == perMinute {
		return false
	}
	l.lines++
	l.byCause[cause]++
	return true
}

// repeatedLine aggregates a recurring log line. It writes the first occurrence at once, and then
// the summed counts once a minute. Counts that are pending at shutdown appear only in the metrics.
type repeatedLine struct {
	write func(counts []int)

	mu        sync.Mutex
	isWaiting bool
	sums      []int
}

func (r *repeatedLine) add(counts ...int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sums == nil {
		r.sums = make([]int, len(counts))
	}
	for i, count := range counts {
		r.sums[i] += count
	}
	if !r.isWaiting {
		r.flush()
	}
}

// flush writes the pending sums, if any, and then schedules the next flush. The caller must hold
// mu.
func (r *repeatedLine) flush() {
	r.isWaiting = r.sums != nil
	if !r.isWaiting {
		return
	}
	r.write(r.sums)
	r.sums = nil
	time.AfterFunc(time.Minute, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.flush()
	})
}
