package observe

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/schema"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

// minLoggedStall is above the stalls that ordinary CPU throttling causes.
const minLoggedStall = 2 * time.Second

// Logs returns an observer that logs problems and recoveries. It never logs a payload, key or credential.
func Logs(log *slog.Logger, defaultTopic string) pipeline.Observer {
	return pipeline.Observers(logEachBatch(log), logBatches(log), logEvents(log, defaultTopic), logHealth(log), logBrokerLimits(log), logFindings(log), logAudit(log),
		logInDoubt(log), logRegistry(log), logUnpublished(log))
}

func logBatches(log *slog.Logger) pipeline.Observer {
	return func(notice any) {
		switch n := notice.(type) {
		case pipeline.Claimed:
			if len(n.Batch.PoisonFailed) > 0 {
				log.Error("poison events marked FAILED after repeated relay crashes", "events", len(n.Batch.PoisonFailed))
			}
		case pipeline.Renewed:
			if n.Rows.Stale > 0 {
				log.Warn("claim lost, send cancelled", "stale", n.Rows.Stale, "kept", n.Rows.Renewed)
			}
		case pipeline.PoisonSuspected:
			log.Warn("healthy broker did not acknowledge a batch, poison event suspected", "events", len(n.Batch.Events), "error", n.Err)
		case pipeline.Settled:
			if n.Rows.Unchanged() > 0 { // logEvents names the FAILED ones.
				log.Warn("batch not fully recorded as sent", "failed", n.Rows.Failed,
					"stale", n.Rows.Stale, "alreadyMine", n.Rows.AlreadyRecorded, "overtaken", n.Rows.MovedByConsumer)
			}
		case pipeline.SettleFailed:
			log.Error("outcomes not recorded, rows stay in the table", "rows", n.Rows, "error", n.Err)
		case pipeline.Purged:
			log.Debug("retention deleted published rows", "rows", n.Rows, "took", n.Took.String())
		}
	}
}

// logUnpublished sums up refusals, which recur with every retry while claims go on. A batch with an unknown outcome has its own
// line, because its time explains duplicates.
func logUnpublished(log *slog.Logger) pipeline.Observer {
	write := func(counts []int, more ...any) {
		var attributes []any
		for i, name := range []string{"batches", "events", "published", "refused", "rejected", "unsent", "unknown"} {
			attributes = append(attributes, name, counts[i])
		}
		log.Warn("batch not fully published", append(attributes, more...)...)
	}
	refusals := &repeatedLine{write: func(counts []int) { write(counts) }}
	return func(notice any) {
		n, ok := notice.(pipeline.Published)
		if !ok {
			return
		}
		kinds := countKinds(n.Outcomes)
		if kinds[event.Published] == len(n.Batch.Events) {
			return
		}
		counts := []int{
			1, len(n.Batch.Events), kinds[event.Published], kinds[event.RetriableError], kinds[event.PermanentError], kinds[event.Unsent], kinds[event.Unknown],
		}
		if kinds[event.Unknown] > 0 {
			write(counts, "took", n.Took.String())
		} else {
			refusals.add(counts...)
		}
	}
}

func logHealth(log *slog.Logger) pipeline.Observer {
	var hasFailed sync.Map // by dependency; a circuit breaker also resets after its first check
	return func(notice any) {
		switch n := notice.(type) {
		case pipeline.BreakerTripped:
			hasFailed.Store(n.Dependency, true)
			log.Warn("dependency failed, claiming stopped", "dependency", n.Dependency, "code", n.Cause.Code, "error", n.Err)
		case pipeline.BreakerReset:
			if _, failed := hasFailed.Load(n.Dependency); !failed {
				log.Info("dependency ready", "dependency", n.Dependency)
				return
			}
			log.Info("dependency recovered", "dependency", n.Dependency, "downtime", n.Downtime.Round(time.Millisecond).String())
		case pipeline.TaskFailed:
			log.Warn("background task failed, will retry", "task", n.Task, "error", n.Err)
		case PartitionsChanged:
			if n.Previous > 0 {
				log.Warn("partition count changed, keys may move to other partitions", "partitions", n.Count, "previous", n.Previous)
			}
		case ListenerChanged:
			if n.Err != nil {
				log.Warn("notifications unavailable, polling instead", "error", n.Err)
			} else {
				log.Info("listening for notifications")
			}
		case pipeline.NotifyTriggerChanged:
			if n.Working {
				log.Info("new rows arrive with a notification")
			} else {
				log.Warn("new rows arrive without a notification, polling instead", "remedy", "insert through the table itself, with its trigger enabled and no lock_timeout; with wakeUp.mode Notify, add a trigger that notifies wakeUp.channel")
			}
		case ProcessStalled:
			if n.Duration >= minLoggedStall {
				log.Warn("process stalled", "duration", n.Duration.Round(time.Millisecond).String())
			}
		}
	}
}

// logFindings logs a finding only if the previous schema check did not have it.
func logFindings(log *slog.Logger) pipeline.Observer {
	var previous []schema.Finding // Only one goroutine checks the schema.
	return func(notice any) {
		n, ok := notice.(SchemaChecked)
		if !ok {
			return
		}
		for _, f := range n.Findings {
			if !slices.ContainsFunc(previous, func(p schema.Finding) bool { return p.Message == f.Message }) {
				write, message := log.Warn, "schema check found a problem"
				if f.Severity == schema.Info {
					write, message = log.Info, "schema check has a suggestion"
				}
				write(message, "code", f.Code, "finding", f.Message, "advice", f.Advice, "statements", strings.Join(f.Statements, " "))
			}
		}
		previous = n.Findings
	}
}

func countKinds(outcomes []event.Outcome) map[event.OutcomeKind]int {
	kinds := map[event.OutcomeKind]int{}
	for _, o := range outcomes {
		kinds[o.Kind]++
	}
	return kinds
}
