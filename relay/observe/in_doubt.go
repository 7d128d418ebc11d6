package observe

import (
	"log/slog"

	"github.com/relayfleet/relayfleet/relay/pipeline"
)

// EventsInDoubt names events that exactly-once delivery publishes again, although the broker may have them.
type EventsInDoubt struct {
	Cause    string
	EventIDs []string
}

// InDoubtCounted carries the table's total of events in doubt. It follows each backlog sample of exactly-once delivery.
type InDoubtCounted struct{ Total int64 }

// maxIDBytesPerLine keeps a line below the 16 KiB at which container runtimes split it.
const maxIDBytesPerLine = 4096

// logInDoubt logs every ID and has no rate limit, because only the log says which events to look for.
func logInDoubt(log *slog.Logger) pipeline.Observer {
	return func(notice any) {
		n, ok := notice.(EventsInDoubt)
		if !ok {
			return
		}
		for rest := n.EventIDs; len(rest) > 0; {
			count := idsInLine(rest)
			log.Warn("events may be published twice", "cause", n.Cause, "count", count, "eventIds", rest[:count])
			rest = rest[count:]
		}
	}
}

// idsInLine says how many of the first IDs fit into a line: at least one.
func idsInLine(ids []string) int {
	size := 0
	for i, id := range ids {
		if size += len(id) + len(`"",`); size > maxIDBytesPerLine {
			return max(i, 1)
		}
	}
	return len(ids)
}
