// Package observe turns the notices of a relay into logs, Prometheus metrics and the report for the
// operator.
package observe

import (
	"log/slog"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// minLoggedStall is the shortest process stall that is logged. It is above the stalls that ordinary
// CPU throttling causes.
const minLoggedStall = 2 * time.Second

// Logs returns an observer that logs problems and recoveries. It never logs a payload, key or
// credential. ordersTable says that an event which waits blocks all later ones.
func Logs(log *slog.Logger, defaultTopic string, ordersTable bool) pipeline.Observer {
	return pipeline.Observers(
		logEachBatch(log), logBatches(log), logEvents(log, defaultTopic, ordersTable), logHealth(log), logBrokerLimits(log, ordersTable),
		logAudit(log), logRegistry(log), logUnpublished(log), logUnrecorded(log), logRole(log),
		logExpiredClaims(log), logTakenShards(log), logResumption(log), logBlockedKeys(log, ordersTable),
	)
}

// logEachBatch logs the size and duration of each step of a batch, but no key or payload. An idle
// relay logs nothing.
func logEachBatch(log *slog.Logger) pipeline.Observer {
	return func(notice pipeline.Notice) {
		switch n := notice.(type) {
		case pipeline.Claimed:
			if len(n.Batch.Events) > 0 {
				log.Debug("batch claimed", "events", len(n.Batch.Events), "reclaimed", n.Batch.Reclaimed, "took", n.Took.String())
			}
		case pipeline.Published:
			log.Debug("batch sent to the broker", "events", len(n.Batch.Events), "took", n.Took.String())
		case pipeline.Settled:
			log.Debug("batch settled", "sent", n.Rows.Sent, "retried", n.Rows.Retried, "failed", n.Rows.Failed,
				"released", n.Rows.Released, "took", n.Took.String())
		}
	}
}

func logBatches(log *slog.Logger) pipeline.Observer {
	return func(notice pipeline.Notice) {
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
		case pipeline.SettleFailed:
			log.Error("outcomes not recorded, rows stay in the table", "rows", n.Rows, "error", n.Err)
		case pipeline.Purged:
			log.Debug("retention deleted published rows", "rows", n.Rows, "took", n.Took.String())
		}
	}
}

// staleLinesPerMinute limits the log lines about batches whose claim was lost. It allows a line for
// each batch that a relay has in flight when it loses its claims, several times over.
const staleLinesPerMinute = 20

// logUnrecorded logs batches whose outcomes were not all written to the table. It aggregates them,
// because they recur while the application changes or deletes rows. A batch that has lost its claim
// on some rows (stale rows) gets its own line, whose timestamp helps to explain duplicates.
func logUnrecorded(log *slog.Logger) pipeline.Observer {
	write := func(counts []int) {
		log.Warn("batch not fully recorded as sent",
			"failed", counts[0], "stale", counts[1], "alreadyMine", counts[2], "overtaken", counts[3])
	}
	sums, staleLines := &repeatedLine{write: write}, &lineLimit{}
	return func(notice pipeline.Notice) {
		n, ok := notice.(pipeline.Settled)
		if !ok || n.Rows.Unchanged() == 0 {
			return
		}
		counts := []int{n.Rows.Failed, n.Rows.Stale, n.Rows.AlreadyRecorded, n.Rows.MovedByConsumer}
		if n.Rows.Stale > 0 && staleLines.allowFor(lineCause{}, staleLinesPerMinute) {
			write(counts)
		} else {
			sums.add(counts...)
		}
	}
}

// logUnpublished logs batches that were not fully published. It aggregates refusals, because they
// recur with every retry. A batch with an unknown outcome gets its own line, whose timestamp helps
// to explain duplicates.
func logUnpublished(log *slog.Logger) pipeline.Observer {
	write := func(counts []int, more ...any) {
		var attributes []any
		for i, name := range []string{"batches", "events", "published", "refused", "rejected", "unsent", "unknown"} {
			attributes = append(attributes, name, counts[i])
		}
		log.Warn("batch not fully published", append(attributes, more...)...)
	}
	refusals := &repeatedLine{write: func(counts []int) { write(counts) }}
	return func(notice pipeline.Notice) {
		n, ok := notice.(pipeline.Published)
		if !ok {
			return
		}
		kinds := countKinds(n.Outcomes)
		if kinds[event.Published] == len(n.Batch.Events) {
			return
		}
		counts := []int{
			1, len(n.Batch.Events), kinds[event.Published],
			kinds[event.RetriableError], kinds[event.PermanentError], kinds[event.Unsent], kinds[event.Unknown],
		}
		if kinds[event.Unknown] > 0 {
			write(counts, "took", n.Took.String())
		} else {
			refusals.add(counts...)
		}
	}
}

// countKinds counts outcomes by kind. An event that may have reached the broker counts as unknown,
// even if it was postponed.
func countKinds(outcomes []event.Outcome) map[event.OutcomeKind]int {
	kinds := map[event.OutcomeKind]int{}
	for _, o := range outcomes {
		if o.MayBePublished {
			kinds[event.Unknown]++
		} else {
			kinds[o.Kind]++
		}
	}
	return kinds
}

func logHealth(log *slog.Logger) pipeline.Observer {
	// hasFailed holds the dependencies that have ever failed. It distinguishes a recovery from the
	// reset that follows a circuit breaker's first check.
	var hasFailed sync.Map
	// logged holds the last logged cause of each failing dependency, so that repeated trips with the
	// same cause are logged once.
	var logged sync.Map
	return func(notice pipeline.Notice) {
		switch n := notice.(type) {
		case pipeline.BreakerTripped:
			hasFailed.Store(n.Dependency, true)
			previous, _ := logged.Swap(n.Dependency, n.Cause)
			if cause, ok := previous.(problem.Problem); ok && cause.Same(n.Cause) {
				return
			}
			log.Warn("dependency failed, claiming stopped", "dependency", n.Dependency, "code", n.Cause.Code, "error", n.Err)
		case pipeline.BreakerReset:
			logged.Delete(n.Dependency)
			if _, failed := hasFailed.Load(n.Dependency); !failed {
				log.Info("dependency ready", "dependency", n.Dependency)
				return
			}
			log.Info("dependency recovered", "dependency", n.Dependency, "downtime", n.Downtime.Round(time.Millisecond).String())
		case pipeline.PartitionsChanged:
			if n.Previous > 0 {
				log.Warn("partition count changed, keys may move to other partitions", "partitions", n.Count, "previous", n.Previous)
			}
		case pipeline.ListenerChanged:
			if n.Err != nil {
				log.Warn("notifications unavailable, polling instead", "error", n.Err)
			} else {
				log.Info("listening for notifications")
			}
		case pipeline.NotifyTriggerChanged:
			if n.Working {
				log.Info("new rows arrive with a notification")
			} else {
				log.Warn("new rows arrive without a notification, polling instead",
					"remedy", "insert through the table itself, with its trigger enabled and no lock_timeout; "+
						"with wakeUp.mode Notify, add a trigger that notifies wakeUp.channel")
			}
		case pipeline.ProcessStalled:
			if n.Duration >= minLoggedStall {
				log.Warn("process stalled", "duration", n.Duration.Round(time.Millisecond).String())
			}
		}
	}
}

// logBrokerLimits logs refusing topics and throttling by the broker. It needs no lock, because it
// gets its notices from one goroutine.
func logBrokerLimits(log *slog.Logger, ordersTable bool) pipeline.Observer {
	var (
		refusing       map[string]pipeline.RefusingTopic
		topicLines     lineLimit
		throttleLogged time.Time
	)
	return func(notice pipeline.Notice) {
		switch n := notice.(type) {
		case pipeline.TopicsRefusing:
			refusing = logRefusals(log, &topicLines, refusing, n.Topics, ordersTable)
		case pipeline.Throttled:
			if time.Since(throttleLogged) >= time.Minute {
				throttleLogged = time.Now()
				log.Warn("broker throttles the relay, quota exceeded",
					"remedy", "raise producer_byte_rate or request_percentage for the relays' user or client id")
			}
		}
	}
}

func logRefusals(
	log *slog.Logger, limit *lineLimit, before map[string]pipeline.RefusingTopic, topics []pipeline.RefusingTopic, ordersTable bool,
) map[string]pipeline.RefusingTopic {
	now := make(map[string]pipeline.RefusingTopic, len(topics))
	for _, t := range topics {
		now[t.Topic] = t
		switch {
		case reflect.DeepEqual(before[t.Topic], t) || !limit.allow():
		case ordersTable:
			log.Warn("topic refuses records, all later events wait",
				"topic", t.Topic, "partitions", t.Partitions, "code", t.Code, "cause", t.Cause)
		case t.Partitions != nil:
			log.Warn("partitions refuse records, other partitions continue",
				"topic", t.Topic, "partitions", t.Partitions, "code", t.Code, "cause", t.Cause)
		default:
			log.Warn("topic refuses records, other topics continue", "topic", t.Topic, "code", t.Code, "cause", t.Cause)
		}
	}
	for name := range before {
		if _, stillRefuses := now[name]; !stillRefuses && limit.allow() {
			log.Info("topic has no more refusals", "topic", name)
		}
	}
	return now
}

// logRegistry logs failures and recoveries of the schema registry. It needs no lock, because it
// gets its notices one at a time.
func logRegistry(log *slog.Logger) pipeline.Observer {
	hasFailed := false
	return func(notice pipeline.Notice) {
		switch n, ok := notice.(pipeline.RegistryChanged); {
		case !ok:
		case n.Problem != nil:
			hasFailed = true
			log.Warn("schemas cannot be read, events without a cached one wait", "code", n.Problem.Code, "error", n.Problem.Err)
		case hasFailed:
			log.Info("schemas can be read again")
		}
	}
}

// logRole logs when the relay becomes a spare (it stands by while another does all the work) or
// stops being one. It needs no lock, because it gets its notices from one goroutine.
func logRole(log *slog.Logger) pipeline.Observer {
	wasSpare := false
	return func(notice pipeline.Notice) {
		n, ok := notice.(pipeline.ShardsCounted)
		if !ok || n.IsSpare == wasSpare {
			return
		}
		wasSpare = n.IsSpare
		if n.IsSpare {
			log.Info("relay is a spare, another relay keeps up alone")
		} else {
			log.Info("relay is no longer a spare", "shards", n.Owned)
		}
	}
}

// logExpiredClaims logs that the relay has taken over rows whose lease had expired. It aggregates
// the lines, because a lease that is too short can expire with every batch.
func logExpiredClaims(log *slog.Logger) pipeline.Observer {
	takeovers := &repeatedLine{write: func(counts []int) { log.Warn("expired claims taken over", "events", counts[0]) }}
	return func(notice pipeline.Notice) {
		if n, ok := notice.(pipeline.Claimed); ok && n.Batch.Reclaimed > 0 {
			takeovers.add(n.Batch.Reclaimed)
		}
	}
}

// logTakenShards reports that the relay owns more shards than before. It names no cause, because a
// free lock does not show whether its owner has stopped, died or outlasted its lease. It gets its
// notices from one goroutine, once a second.
func logTakenShards(log *slog.Logger) pipeline.Observer {
	owned := 0
	return func(notice pipeline.Notice) {
		n, ok := notice.(pipeline.ShardsCounted)
		if !ok {
			return
		}
		if n.Owned > owned {
			log.Info("free shards taken over", "shards", n.Owned-owned, "owned", n.Owned)
		}
		owned = n.Owned
	}
}

// logBlockedKeys logs that FAILED rows block other events, which no other line says of rows that a
// previous publisher has left. It repeats the warning every hour, and waits a minute after a repair
// before it warns again. It gets its notices from one goroutine.
func logBlockedKeys(log *slog.Logger, ordersTable bool) pipeline.Observer {
	isBlocked, quietUntil := false, time.Time{}
	return func(notice pipeline.Notice) {
		n, ok := notice.(pipeline.BacklogSampled)
		switch b := n.Backlog; {
		case !ok:
		case len(b.BlockedBy) > 0 && !time.Now().Before(quietUntil):
			isBlocked, quietUntil = true, time.Now().Add(time.Hour)
			blocked := log.With("blockedEvents", b.Blocked, "failed", b.Failed, "id", shortened(b.BlockedBy[0]))
			if ordersTable {
				blocked.Error("all events wait behind a FAILED event", "remedy", "replay or discard it")
				return
			}
			blocked.Warn("keys are blocked by FAILED events",
				"remedy", "find them with `relayfleet failed list`, then replay or discard them")
		case isBlocked && b.Failed == 0, isBlocked && b.Blocked == 0 && b.ActiveKeys != nil: // It is nil if counting timed out.
			isBlocked, quietUntil = false, time.Now().Add(time.Minute)
			log.Info("no more events wait behind FAILED events")
		}
	}
}

// notPublishingRemedies are logged if the fleet does not publish and no circuit breaker explains
// why.
var notPublishingRemedies = map[problem.Code]string{
	problem.RowsHidden: "give the role BYPASSRLS, or disable row security for the table",
	problem.ShardWithoutOwner: "end the session that holds the shard's advisory lock and does not work; " +
		"behind a pooler in session mode, set server_reset_query to DISCARD ALL",
	problem.RowsNotServed: "run `relayfleet schema check`, and look for locked rows, a slow broker and errors in the logs of all relays",
}

// logAudit logs each verdict that publishing has stopped. A relay without shards sends nothing and
// cannot see what the broker refuses, so it refers to the other relays if it finds no cause.
func logAudit(log *slog.Logger) pipeline.Observer {
	var hasNoShards atomic.Bool
	return func(notice pipeline.Notice) {
		if n, ok := notice.(pipeline.ShardsCounted); ok {
			hasNoShards.Store(n.Owned == 0)
		}
		switch n, ok := notice.(pipeline.Audited); {
		case !ok:
		case n.Code == problem.RowsNotServed && n.Cause == problem.CauseUnknown && hasNoShards.Load():
			log.Error("publishing has stopped", "symptom", n.Code,
				"remedy", "this relay has no shards: look for the cause in the logs of the others")
		case n.Cause == problem.TableBlocked:
			log.Error("publishing has stopped", "symptom", n.Code, "cause", n.Cause,
				"remedy", "all events wait behind the first unpublished row, which is FAILED or not due yet: read its last error")
		case n.IsNotPublishing() && len(problem.Sessions(n.Details)) > 0:
			log.Error("publishing has stopped", "symptom", n.Code, "cause", n.Cause,
				"sessions", strings.Join(problem.Sessions(n.Details), ", "))
		case n.IsNotPublishing() && n.Dependency != "":
			log.Error("publishing has stopped", "symptom", n.Code, "cause", n.Cause, "dependency", n.Dependency)
		case n.IsNotPublishing():
			log.Error("publishing has stopped", "symptom", n.Code, "cause", n.Cause, "remedy", notPublishingRemedies[n.Code])
		}
	}
}

// logResumption logs that publishing has resumed once the audit finds nothing wrong and this relay
// has published an event. The verdict alone does not show it: the audit also passes as soon as it
// can read the table again.
func logResumption(log *slog.Logger) pipeline.Observer {
	var (
		mu                                sync.Mutex
		isStopped, isPassed, hasPublished bool
	)
	return func(notice pipeline.Notice) {
		mu.Lock()
		defer mu.Unlock()
		switch n := notice.(type) {
		case pipeline.Settled:
			hasPublished = hasPublished || n.Rows.Sent > 0
		case pipeline.Audited:
			isPassed = n.Code == problem.OK
			if n.IsNotPublishing() {
				isStopped, hasPublished = true, false
			}
			// After a stop, publishing counts as resumed only once the audit passes and an event is
			// sent.
			if isStopped && isPassed && !hasPublished {
				log.Info("audit passes again, but this relay has not published an event yet")
			}
		}
		if isStopped && isPassed && hasPublished {
			isStopped = false
			log.Info("publishing has resumed")
		}
	}
}
