package observe

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
)

func TestArrivalRateBetweenSamples(t *testing.T) {
	now := time.Now()
	sample := func(inserted int64, at time.Duration) event.Backlog {
		return event.Backlog{Inserted: inserted, SampledAt: now.Add(at)}
	}
	first := sample(100, 0)
	for name, tc := range map[string]struct {
		before *event.Backlog
		now    event.Backlog
		want   *float64
	}{
		"first sample":             {nil, sample(100, 0), nil},
		"ten in five seconds":      {&first, sample(110, 5*time.Second), new(120.0)},
		"none":                     {&first, sample(100, 5*time.Second), new(0.0)},
		"statistics were reset":    {&first, sample(99, 5*time.Second), nil},
		"the server's clock stood": {&first, sample(110, 0), nil},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, tc.want, arrivals(tc.before, tc.now)) })
	}
}

func TestBusyTimeCountsBatchesWithRowsBehindThemOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := NewTracker(report.Report{}, 1000)
		settle := func(took time.Duration, more bool, sent int) {
			tracker.Observe(pipeline.Settled{Batch: event.Batch{Started: time.Now().Add(-took), More: more}, Rows: event.RowCounts{Sent: sent}})
		}
		settle(5*time.Millisecond, false, 2)
		require.Equal(t, &report.Busy{}, tracker.Report().Busy, "the relay keeps up")

		settle(400*time.Millisecond, true, 1000)
		time.Sleep(100 * time.Millisecond)
		settle(400*time.Millisecond, true, 1000)
		require.Equal(t, &report.Busy{Millis: 500, Published: 2000}, tracker.Report().Busy, "the batches overlap")

		time.Sleep(10 * time.Second)
		settle(6*time.Second, false, 1)
		require.Equal(t, &report.Busy{Millis: 500, Published: 2000}, tracker.Report().Busy, "the broker has paused")
		time.Sleep(3 * time.Second)
		settle(3*time.Second, false, 30)
		require.Equal(t, &report.Busy{Millis: 3500, Published: 2030}, tracker.Report().Busy, "one slow batch follows another")
		time.Sleep(62 * time.Second)
		require.Equal(t, &report.Busy{}, tracker.Report().Busy)
	})
}

func TestReportCountsLastMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := NewTracker(report.Report{}, 2)
		observe := tracker.Observe
		tell := func() {
			observe(pipeline.Claimed{Batch: event.Batch{Events: make([]event.Event, 2), Reclaimed: 1}, Took: 3 * time.Millisecond})
			observe(pipeline.Published{Took: 80 * time.Millisecond})
			observe(pipeline.Published{Took: time.Minute, Err: errors.New("no answer")})
			observe(pipeline.ProcessStalled{Duration: 2999500 * time.Microsecond})
			observe(pipeline.ProcessStalled{Duration: time.Millisecond})
			observe(pipeline.PoisonSuspected{Took: 80 * time.Millisecond})
			observe(pipeline.Renewed{Rows: event.RowCounts{Renewed: 9, Stale: 1}})
			observe(pipeline.Settled{Rows: event.RowCounts{
				Sent: 1, Retried: 2, Failed: 3, Released: 4, AlreadyRecorded: 5, MovedByConsumer: 6, Stale: 7,
			}, Took: 900 * time.Microsecond})
		}
		tell()
		r := tracker.Report()
		require.Equal(t, report.Rates{
			Published: 1, Retried: 2, Failed: 3, Released: 4, Reclaimed: 1, Stale: 8, MovedByConsumer: 6, AlreadyMine: 5,
			Suspected: 1, Batches: 1, FullBatches: 1,
		}, r.Rates)
		require.Equal(t, report.Latencies{
			ClaimMillis: &report.Latency{P50: 3, P99: 3, Max: 3}, SendMillis: &report.Latency{P50: 80, P99: 80, Max: 80},
			SettleMillis: &report.Latency{P50: 1, P99: 1, Max: 1},
		}, r.Latencies)
		require.EqualValues(t, 3000, r.StallMillis)
		time.Sleep(62 * time.Second)
		require.Equal(t, report.Rates{}, tracker.Report().Rates)
		require.Equal(t, report.Latencies{}, tracker.Report().Latencies)
		require.Zero(t, tracker.Report().StallMillis)
	})
}

func TestReportIncludesBacklogSample(t *testing.T) {
	tracker := NewTracker(report.Report{}, 2)
	observe := tracker.Observe
	observe(pipeline.BacklogSampled{Backlog: event.Backlog{Inserted: 7, Blocked: 2, ActiveKeys: new(3), TableBytes: 8192, SpareConnections: 90}})
	observe(pipeline.BreakerTripped{Dependency: pipeline.Database, Cause: problem.Problem{Code: problem.DatabaseFailed, Overload: true}})
	observe(pipeline.BreakerTripped{Dependency: pipeline.Database, Cause: problem.Problem{Code: problem.DatabaseFailed}})
	r := tracker.Report()
	require.EqualValues(t, 1, r.Rates.Overloads)
	b := r.Backlog
	require.Equal(t, []int64{7, 2, 3, 8192, 90}, []int64{*b.Inserted, b.Blocked, *b.ActiveKeys, *b.TableBytes, *b.SpareConnections})
	observe(pipeline.BacklogSampled{Backlog: event.Backlog{}})
	require.Nil(t, tracker.Report().Backlog.ActiveKeys, "there is no order of keys")
}

func TestPercentilesAreNeverTooSmallAndNotMuchTooLarge(t *testing.T) {
	var all histogram
	for i := 1; i <= 1000; i++ {
		s := histogramOf(time.Duration(i) * time.Millisecond)
		all.add(&s)
	}
	got := all.latency()
	require.GreaterOrEqual(t, got.P50, int64(500))
	require.LessOrEqual(t, got.P50, int64(667))
	require.GreaterOrEqual(t, got.P99, int64(990))
	require.LessOrEqual(t, got.P99, int64(1000), "never more than the worst")
	require.EqualValues(t, 1000, got.Max)
	long := histogramOf(time.Hour)
	require.EqualValues(t, 3_600_000, long.latency().P50)
}

func TestAbandonedEventsAreReported(t *testing.T) {
	tracker := NewTracker(report.Report{}, 10)
	tracker.Observe(pipeline.Claimed{Batch: event.Batch{PoisonFailed: make([]event.Event, 2)}, Took: time.Millisecond})
	require.EqualValues(t, 2, tracker.Report().Rates.PoisonFailed)
}

func warnings(codes ...problem.Code) (findings []schema.Finding) {
	for _, code := range codes {
		findings = append(findings, schema.Finding{Code: code, Severity: schema.Warning, Message: "message of " + string(code), Statements: []string{"VACUUM;"}})
	}
	return findings
}

func TestEveryWarningCanBeReported(t *testing.T) {
	for _, code := range []problem.Code{problem.ColumnsUnwritable, problem.IDNotUnique, problem.StatusNotAllowed, problem.RowSecurity, problem.StatusUnmapped, problem.ReplicaIdentityMissing, problem.Unlogged} {
		require.Contains(t, problem.HealthCodes(), code)
		require.True(t, problem.Schema.Has(code))
	}

	tracker := NewTracker(report.Report{}, 10)
	require.Nil(t, tracker.Report().Findings)
	tracker.Observe(NoticeOfFindings(append(warnings(problem.WarningCodes()...), schema.Finding{Code: problem.TableMissing, Severity: schema.Blocking})))
	require.Len(t, tracker.Report().Findings, report.MaxFindings)
	tracker.Observe(NoticeOfFindings(warnings(problem.IndexMissing, problem.IndexMissing)))
	require.Equal(t, []problem.Code{problem.IndexMissing}, tracker.Report().Findings)
	tracker.Observe(NoticeOfFindings([]schema.Finding{
		{Code: problem.IndexDifferent, Index: "outbox_due"}, {Code: problem.VirtualKey, Details: []string{"key"}},
	}))
	require.Equal(t, []string{"outbox_due"}, tracker.Report().MissingIndexes)
	tracker.Observe(pipeline.SchemaChecked{})
	require.Empty(t, tracker.Report().Findings)
	require.Empty(t, tracker.Report().MissingIndexes)
}

func TestErrorOfOwnershipSessionIsReportedForDatabaseOrSchema(t *testing.T) {
	tracker := NewTracker(report.Report{}, 2)
	tracker.Observe(pipeline.BreakerReset{Dependency: pipeline.Database})
	databaseAndSchema := func(ownership problem.Code) []problem.Code {
		tracker.setHealth(pipeline.TableOwnership, problem.Problem{Code: ownership})
		r := tracker.Report()
		return []problem.Code{r.Database.Code, r.Schema.Code}
	}
	for _, code := range []problem.Code{
		problem.CredentialsMissing, problem.CredentialsInvalid, problem.TLSTooWeak, problem.TLSFailed, problem.AuthenticationFailed,
		problem.Unreachable, problem.DatabaseMissing, problem.PoolingMismatch, problem.ReadOnly, problem.DatabaseFailed,
	} {
		require.Equal(t, []problem.Code{code, problem.OK}, databaseAndSchema(code))
	}
	for _, code := range []problem.Code{problem.TableMissing, problem.PermissionDenied} {
		require.Equal(t, []problem.Code{problem.OK, code}, databaseAndSchema(code))
	}
	for _, code := range []problem.Code{problem.OK, problem.Unchecked, problem.TableOwnedBy, problem.RelaysOfBefore, problem.TableNotOwned} {
		require.Equal(t, []problem.Code{problem.OK, problem.OK}, databaseAndSchema(code), code)
	}
	tracker.setHealth(pipeline.Database, problem.Problem{Code: problem.ReadOnly})
	require.Equal(t, []problem.Code{problem.ReadOnly, problem.OK}, databaseAndSchema(problem.Unreachable), "the database's own error comes first")
}

func TestReportSaysWhichTopicRefusesTimestamps(t *testing.T) {
	topics := reportedTopics([]pipeline.RefusingTopic{{Topic: "a", Cause: problem.RefusedTimestamp}, {Topic: "b", Cause: "no leader"}})
	require.True(t, topics[0].RefusesTimestamps)
	require.False(t, topics[1].RefusesTimestamps)
}

func TestSpareReportsItsRoleAndBlamesNoTrigger(t *testing.T) {
	tracker := NewTracker(report.Report{}, 10)
	tracker.Observe(pipeline.ListenerChanged{})
	tracker.Observe(pipeline.NotifyTriggerChanged{Working: false})
	require.False(t, tracker.Report().IsSpare)
	require.Equal(t, problem.NotAnnounced, tracker.Report().Notifications)

	tracker.Observe(pipeline.ShardsCounted{IsSpare: true})
	require.True(t, tracker.Report().IsSpare)
	require.Equal(t, problem.OK, tracker.Report().Notifications)

	tracker.Observe(pipeline.ShardsCounted{Owned: 16})
	require.False(t, tracker.Report().IsSpare)
}
