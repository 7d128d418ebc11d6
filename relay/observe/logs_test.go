package observe

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestFindingIsLoggedOnce(t *testing.T) {
	var text bytes.Buffer
	var findings FindingsLog
	log := slog.New(slog.NewTextHandler(&text, nil))
	for range 3 {
		findings.LogNew(log, warnings(problem.IndexMissing))
	}
	require.Equal(t, 1, strings.Count(text.String(), "message of IndexMissing"))
	require.Contains(t, text.String(), "VACUUM;")
	findings.LogNew(log, nil)
	findings.LogNew(log, warnings(problem.IndexMissing))
	require.Equal(t, 2, strings.Count(text.String(), "message of IndexMissing"))
}

func TestRecoveryIsLoggedOnlyAfterFailure(t *testing.T) {
	var text bytes.Buffer
	observe := Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", false)
	observe(pipeline.BreakerTripped{Dependency: pipeline.Broker})
	observe(pipeline.BreakerReset{Dependency: pipeline.Database})
	require.Contains(t, text.String(), `"dependency ready" dependency=database`)
	require.NotContains(t, text.String(), "recovered")
	observe(pipeline.BreakerReset{Dependency: pipeline.Broker})
	require.Contains(t, text.String(), `"dependency recovered" dependency=broker`)
}

func TestRelayWithoutShardsRefersToTheOthersForACause(t *testing.T) {
	for owned, want := range map[int]string{0: "the logs of the others", 32: "cause=unknown"} {
		var text bytes.Buffer
		observe := logAudit(slog.New(slog.NewTextHandler(&text, nil)))
		observe(pipeline.ShardsCounted{Owned: owned})
		observe(pipeline.Audited{Publishing: report.Publishing{Code: problem.RowsNotServed, Cause: problem.CauseUnknown}})
		require.Contains(t, text.String(), want)
	}
}

func TestDebugLogFollowsABatchWithoutItsContent(t *testing.T) {
	var out strings.Builder
	observe := logEachBatch(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug})))
	observe(pipeline.Claimed{})
	require.Empty(t, out.String(), "an idle relay")

	batch := event.Batch{Events: []event.Event{{Payload: []byte("private")}, {}}}
	observe(pipeline.Claimed{Batch: batch, Took: time.Millisecond})
	observe(pipeline.Published{Batch: batch, Took: 2 * time.Millisecond})
	observe(pipeline.Settled{Batch: batch, Rows: event.RowCounts{Sent: 1, Retried: 1}, Took: 3 * time.Millisecond})
	require.Contains(t, out.String(), `"batch claimed" events=2 reclaimed=0 took=1ms`)
	require.Contains(t, out.String(), `"batch sent to the broker" events=2 took=2ms`)
	require.Contains(t, out.String(), `"batch settled" sent=1 retried=1 failed=0 released=0 took=3ms`)
	require.NotContains(t, out.String(), "private")
}

func TestPostponedEventThatMayBePublishedIsLoggedAsUnknown(t *testing.T) {
	var out strings.Builder
	observe := logUnpublished(slog.New(slog.NewTextHandler(&out, nil)))
	outcomes := []event.Outcome{{Kind: event.RetriableError}, {Kind: event.RetriableError, MayBePublished: true}}
	observe(pipeline.Published{Batch: event.Batch{Events: make([]event.Event, 2)}, Outcomes: outcomes})
	require.Contains(t, out.String(), "refused=1 rejected=0 unsent=0 unknown=1")
}

func TestChangeOfRoleIsLoggedOnce(t *testing.T) {
	var text bytes.Buffer
	observe := logRole(slog.New(slog.NewTextHandler(&text, nil)))
	observe(pipeline.ShardsCounted{})
	observe(pipeline.ShardsCounted{Owned: 32})
	require.Empty(t, text.String())
	for _, n := range []pipeline.ShardsCounted{{IsSpare: true}, {IsSpare: true}, {Owned: 16}, {Owned: 11}} {
		observe(n)
	}
	require.Regexp(t, `^.*INFO msg="relay is a spare.*\n.*INFO msg="relay is no longer a spare" shards=16\n$`, text.String())
}

func TestExpiredClaimsAreLoggedAtOnceAndThenSummedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, observe := newEventLog()
		events := []event.Event{{Key: []byte("private"), Payload: []byte("private")}, {}, {}}
		observe(pipeline.Claimed{Batch: event.Batch{Events: events}})
		require.Empty(t, text.String())
		for range 1000 {
			observe(pipeline.Claimed{Batch: event.Batch{Events: events, Reclaimed: 2}})
		}
		const line = `\S+ level=WARN msg="expired claims taken over" events=`
		require.Regexp(t, "^"+line+"2\n$", text.String())
		time.Sleep(3 * time.Minute)
		synctest.Wait()
		require.Regexp(t, "^"+line+"2\n"+line+"1998\n$", text.String())
	})
}

func TestShardsAreLoggedOnlyWhenTheRelayGainsSome(t *testing.T) {
	var text bytes.Buffer
	observe := Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", false)
	for _, owned := range []int{0, 16, 16, 11, 11, 32, 32} {
		observe(pipeline.ShardsCounted{Owned: owned})
	}
	const line = `\S+ level=INFO msg="free shards taken over" `
	require.Regexp(t, "^"+line+"shards=16 owned=16\n"+line+"shards=21 owned=32\n$", text.String())
}

func TestResumptionIsLoggedOnlyAfterAPublishedEvent(t *testing.T) {
	stopped := pipeline.Audited{Publishing: report.Publishing{Code: problem.TableUnusable}}
	passed := pipeline.Audited{Publishing: report.Publishing{Code: problem.OK}, WasNotPublishing: true}
	sent, retried := pipeline.Settled{Rows: event.RowCounts{Sent: 1}}, pipeline.Settled{Rows: event.RowCounts{Retried: 1}}
	var text bytes.Buffer
	observe := Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", false)
	linesAfter := func(notices ...pipeline.Notice) int {
		text.Reset()
		for _, notice := range notices {
			observe(notice)
		}
		return strings.Count(text.String(), "publishing has resumed")
	}
	require.Zero(t, linesAfter(sent, stopped, passed, retried))
	require.Contains(t, text.String(), "audit passes again")
	require.Equal(t, 1, linesAfter(sent, sent))
	require.Zero(t, linesAfter(stopped, sent), "other shards may publish while one is stuck")
	require.Equal(t, 1, linesAfter(passed, sent))
}

func TestBlockedKeysAreLoggedOnceAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		observe := Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", false)
		sampleFor90Minutes := func(b event.Backlog) {
			for range 90 {
				observe(pipeline.BacklogSampled{Backlog: b})
				time.Sleep(time.Minute)
			}
		}
		sampleFor90Minutes(event.Backlog{Failed: 1, Blocked: 3})
		require.Empty(t, text.String(), "these events wait behind a retry")
		sampleFor90Minutes(event.Backlog{Failed: 1, Blocked: 3, BlockedBy: []string{"7"}})
		sampleFor90Minutes(event.Backlog{})
		require.Equal(t, 2, strings.Count(text.String(), "keys are blocked"))
		require.Equal(t, 1, strings.Count(text.String(), "no more events wait"))
	})
}

func TestTableOrderLogsThatAllEventsWait(t *testing.T) {
	var text bytes.Buffer
	observe := Logs(slog.New(slog.NewTextHandler(&text, nil)), "orders", true)
	observe(pipeline.BacklogSampled{Backlog: event.Backlog{Failed: 1, Blocked: 3, BlockedBy: []string{"7"}}})
	observe(pipeline.TopicsRefusing{Topics: []pipeline.RefusingTopic{{Topic: "orders", Partitions: []int32{2}}}})
	observe(pipeline.Settled{
		Batch: event.Batch{Events: []event.Event{{Row: "8"}}}, Settlements: []event.Settlement{{Action: event.Retry}},
		Rows: event.RowCounts{Retried: 1},
	})
	require.Regexp(t, `all events wait behind a FAILED event.* id=7`, text.String())
	require.Contains(t, text.String(), `all later events wait" topic=orders partitions=[2]`)
	require.Regexp(t, `event will be retried.* id=8 .*all later events wait`, text.String())
}
