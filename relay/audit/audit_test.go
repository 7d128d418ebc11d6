package audit_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/audit"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
)

const lease = 30 * time.Second

// bubbleStart is the time at which the clock of package synctest starts.
var bubbleStart = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// table gives the result of the nth probe, and may send notices.
type table func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error)

// verdicts returns each change of the verdict within a period.
func verdicts(t *testing.T, period time.Duration, look table, options ...func(*audit.Auditor)) (all []report.Publishing) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), period)
		defer cancel()
		a, n := audit.New(lease, slog.New(slog.DiscardHandler)), int64(0)
		for _, set := range options {
			set(a)
		}
		a.Observe(pipeline.BreakerReset{Dependency: pipeline.Database})
		a.Run(ctx, func(context.Context) (event.QueueSnapshot, error) { n++; return look(n, a.Observe) }, func(notice pipeline.Notice) {
			if audited, ok := notice.(pipeline.Audited); ok {
				all = append(all, audited.Publishing)
			}
		})
	})
	return all
}

func heads(all ...event.OldestRow) (event.QueueSnapshot, error) {
	return event.QueueSnapshot{HasOldestRows: true, OldestRows: all}, nil
}

func tripped(d pipeline.Dependency, code problem.Code) pipeline.BreakerTripped {
	return pipeline.BreakerTripped{Dependency: d, Cause: problem.Problem{Code: code}}
}

func refusing(code problem.Code) pipeline.TopicsRefusing {
	return pipeline.TopicsRefusing{Topics: []pipeline.RefusingTopic{{Topic: "orders", Code: code, Partitions: []int32{2, 5}}}}
}

var (
	heldBack = report.Publishing{Code: problem.RowsNotServed, Cause: problem.TopicUnavailable, Dependency: "broker"}
	stuck    = event.OldestRow{Shard: 7, Number: 1000}
	claimed  = pipeline.Claimed{Batch: event.Batch{Events: make([]event.Event, 1)}}
	ok       = report.Publishing{Code: problem.OK}
	unknown  = report.Publishing{Code: problem.RowsNotServed, Cause: problem.CauseUnknown}
)

func TestProgressCountsAsPublishing(t *testing.T) {
	for name, look := range map[string]table{
		"an idle table": func(int64, pipeline.Observer) (event.QueueSnapshot, error) { return heads() },
		"steady traffic": func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
			return heads(event.OldestRow{Number: n})
		},
		"a shard behind an older backlog": func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
			return heads(event.OldestRow{Number: n}, stuck)
		},
		"shards in turn under a rate limit": func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
			return heads(event.OldestRow{Shard: 1, Number: 2000 + n/2}, event.OldestRow{Shard: 2, Number: 3000 + (n+1)/2}, stuck)
		},
		"keys in turn behind blocked rows": func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(claimed)
			return event.QueueSnapshot{HasOldestRows: true, OldestRows: []event.OldestRow{stuck}, HasBlockedRowsFirst: true}, nil
		},
		"shards that move in a rollout": func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
			return event.QueueSnapshot{FreeShards: []int64{n % 32}, LacksShardsFor: time.Second}, nil
		},
		"a handover that takes a lease": func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(tripped(pipeline.TableOwnership, problem.RelaysOfBefore))
			if n <= 5 {
				return event.QueueSnapshot{HasOldestRows: true, OldestRows: []event.OldestRow{stuck}, FreeShards: []int64{7}}, nil
			}
			return heads()
		},
		"heads that dead rows hide": func(int64, pipeline.Observer) (event.QueueSnapshot, error) {
			return event.QueueSnapshot{OldestRows: []event.OldestRow{stuck}}, nil
		},
		"a broker that only this relay cannot reach": func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(tripped(pipeline.Broker, problem.Unreachable))
			return heads(event.OldestRow{Number: n})
		},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, []report.Publishing{ok}, verdicts(t, time.Hour, look)) })
	}
}

func TestStoppedPublishingIsReportedWithItsCause(t *testing.T) {
	for name, test := range map[string]struct {
		look table
		want report.Publishing
	}{
		"nothing moves": {func(int64, pipeline.Observer) (event.QueueSnapshot, error) { return heads(stuck) }, unknown},
		"newer rows overtake": {func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(claimed)
			return heads(stuck, event.OldestRow{Number: 2000 + n})
		}, unknown},
		"only retries move": {func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
			return heads(stuck, event.OldestRow{IsRetry: true, Number: n})
		}, unknown},
		"nothing is claimed behind blocked rows": {func(int64, pipeline.Observer) (event.QueueSnapshot, error) {
			return event.QueueSnapshot{HasOldestRows: true, OldestRows: []event.OldestRow{stuck}, HasBlockedRowsFirst: true}, nil
		}, unknown},
		"a breaker that each check resets": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(tripped(pipeline.Broker, problem.BrokerFailed))
			notify(pipeline.BreakerReset{Dependency: pipeline.Broker})
			return heads(stuck)
		}, report.Publishing{Code: problem.RowsNotServed, Cause: problem.BrokerFailed, Dependency: "broker"}},
		"a settle that has failed long ago": {func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			if n == 1 {
				notify(tripped(pipeline.Database, problem.StatementRefused))
				notify(pipeline.SettleFailed{Rows: 1})
				notify(pipeline.BreakerReset{Dependency: pipeline.Database})
			}
			return heads(stuck)
		}, report.Publishing{Code: problem.RowsNotServed, Cause: problem.StatementRefused, Dependency: "database"}},
		"partitions that refuse records": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(observe.NoticeOfFindings([]schema.Finding{{Code: problem.OldSnapshot}}))
			notify(refusing(problem.BrokerFailed))
			return heads(stuck)
		}, heldBack},
		"a missing topic, which holds back no shard": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(refusing(problem.TopicMissing))
			return heads(stuck)
		}, unknown},
		"a database outage": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(tripped(pipeline.Database, problem.Unreachable))
			return event.QueueSnapshot{}, errors.New("no connection")
		}, report.Publishing{Code: problem.TableUnusable, Cause: problem.Unreachable, Dependency: "database"}},
		"another fleet": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(tripped(pipeline.TableOwnership, problem.TableOwnedBy))
			return heads()
		}, report.Publishing{Code: problem.TableUnusable, Cause: problem.TableOwnedBy, Dependency: "table"}},
		"hidden rows": {func(int64, pipeline.Observer) (event.QueueSnapshot, error) {
			return event.QueueSnapshot{HasOldestRows: true, RowsHidden: true}, nil
		}, report.Publishing{Code: problem.RowsHidden, Cause: problem.RowSecurity}},
		"a free shard": {func(int64, pipeline.Observer) (event.QueueSnapshot, error) {
			return event.QueueSnapshot{HasOldestRows: true, FreeShards: []int64{7}}, nil
		}, report.Publishing{Code: problem.ShardWithoutOwner, Cause: problem.CauseUnknown}},
		"a locked shard": {func(_ int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			notify(observe.NoticeOfFindings([]schema.Finding{{Code: problem.AutovacuumSlow}, {Code: problem.ShardsLocked}}))
			return event.QueueSnapshot{HasOldestRows: true, LacksShardsFor: 2 * lease}, nil
		}, report.Publishing{Code: problem.ShardWithoutOwner, Cause: problem.ShardsLocked}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, period := range []time.Duration{45 * time.Second, time.Hour} {
				require.Equal(t, []report.Publishing{test.want}, verdicts(t, period, test.look), period)
			}
		})
	}
}

// The operator needs the rest of the minute that guarantee I14 promises.
func TestStuckRowIsReportedWithin40SecondsWheneverItAppears(t *testing.T) {
	for appearsAfter := 5 * time.Second; appearsAfter < 2*time.Minute; appearsAfter += 700 * time.Millisecond {
		all := verdicts(t, appearsAfter+40*time.Second, func(int64, pipeline.Observer) (event.QueueSnapshot, error) {
			if time.Since(bubbleStart) < appearsAfter {
				return heads()
			}
			return heads(stuck)
		})
		require.Equal(t, []report.Publishing{ok, unknown}, all, "the row appears after %s", appearsAfter)
	}
}

func TestPublishingResumesWhenTheRowIsServed(t *testing.T) {
	require.Equal(t, []report.Publishing{ok, unknown, ok}, verdicts(t, time.Hour, func(n int64, _ pipeline.Observer) (event.QueueSnapshot, error) {
		if n > 5 && n < 20 {
			return heads(stuck)
		}
		return heads()
	}))
}

// The rows that an outage has held back are not served at the very moment that it ends.
func TestPartitionsExplainAWaitUntilShortlyAfterTheirOutage(t *testing.T) {
	const lastProbeOfOutage = 6
	for servedAt, want := range map[int64][]report.Publishing{lastProbeOfOutage + 3: {heldBack, ok}, 20: {heldBack, unknown, ok}} {
		require.Equal(t, want, verdicts(t, time.Hour, func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
			switch {
			case n == 1:
				notify(refusing(problem.BrokerFailed))
			case n == lastProbeOfOutage+1:
				notify(pipeline.TopicsRefusing{})
			case n >= servedAt:
				return heads()
			}
			return heads(stuck)
		}))
	}
}

func TestBlockedEventsAreAStopOnlyWithTableOrder(t *testing.T) {
	samples := map[int64]event.Backlog{
		1: {Blocked: 3, OldestUnsent: time.Second}, 2: {Blocked: 3, OldestUnsent: time.Minute}, 4: {Blocked: 3, BlockedBy: []string{"7"}},
	}
	look := func(n int64, notify pipeline.Observer) (event.QueueSnapshot, error) {
		notify(pipeline.BacklogSampled{Backlog: samples[n]})
		return heads()
	}
	require.Equal(t, []report.Publishing{ok}, verdicts(t, time.Hour, look))
	blocked := report.Publishing{Code: problem.RowsNotServed, Cause: problem.TableBlocked}
	require.Equal(t, []report.Publishing{ok, blocked, ok, blocked, ok},
		verdicts(t, time.Hour, look, func(a *audit.Auditor) { a.OrdersTable = true }))
}

func TestOutageIsReportedWhileTheTableIsPrepared(t *testing.T) {
	for _, dependency := range []pipeline.Dependency{pipeline.Database, pipeline.Broker} {
		synctest.Test(t, func(t *testing.T) {
			a := audit.New(lease, slog.New(slog.DiscardHandler))
			run := func(period time.Duration, probe event.Probe) (all []report.Publishing) {
				ctx, cancel := context.WithTimeout(t.Context(), period)
				defer cancel()
				a.Run(ctx, probe, func(notice pipeline.Notice) { all = append(all, notice.(pipeline.Audited).Publishing) })
				return all
			}
			require.Empty(t, run(time.Hour, nil), "a long index build is no outage")
			a.Observe(tripped(dependency, problem.Unreachable))
			stopped := report.Publishing{Code: problem.TableUnusable, Cause: problem.Unreachable, Dependency: string(dependency)}
			require.Equal(t, []report.Publishing{stopped}, run(40*time.Second, nil))

			a.Observe(pipeline.BreakerReset{Dependency: pipeline.Database})
			a.Observe(pipeline.BreakerReset{Dependency: pipeline.Broker})
			require.Equal(t, []report.Publishing{ok}, run(time.Hour, func(context.Context) (event.QueueSnapshot, error) { return heads() }))
		})
	}
}
