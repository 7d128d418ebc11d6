package report

import (
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestTheLargestReportFits(t *testing.T) {
	long := strings.Repeat("x", 253)
	details := []string{}
	for range 20 {
		details = append(details, "nextAttemptAt")
	}
	worst := Health{Code: problem.ColumnsMissing, Details: details, ForSeconds: 1 << 40}
	big, most := int64(1)<<40, int64(math.MaxInt64)
	slow := &Latency{P50: big, P99: big, Max: big}
	data, err := Encode(Report{
		Version: Version, Namespace: long, Resource: long, Pod: long, Settings: long, Build: long, State: Stopping, IsSpare: true,
		Database: worst, Schema: worst, Broker: worst, Limits: []string{"attempts", "failed", "age", "token"},
		Findings: problem.WarningCodes()[:MaxFindings], Partitions: big, Notifications: problem.NotAnnounced,
		Backlog: &Backlog{
			AgeSeconds: 1 / 3.0, OldestEligibleAgeSeconds: 1e7 / 3.0, OldestUnsentAgeSeconds: 1e7 / 3.0, SampledAt: time.Now(),
			Eligible: big, InFlight: big, ExpiredLeases: big, Failed: big, Cap: big, ArrivalsPerMinute: new(1e7 / 3.0),
			Blocked: big, Inserted: &most, ActiveKeys: &big, TableBytes: &most, SpareConnections: &most, EventsInDoubt: &most,
			FailureCauses: problem.FailureCauses(),
		},
		Rates: Rates{
			Published: big, Retried: big, Failed: big, Released: big, Reclaimed: big, Stale: big, MovedByConsumer: big,
			AlreadyMine: big, PoisonFailed: big, Suspected: big, Batches: big, FullBatches: big, Hinted: big, Overloads: big,
		},
		Latencies: Latencies{ClaimMillis: slow, SendMillis: slow, SettleMillis: slow}, StallMillis: big,
		ThrottledMillis: big, RefusingTopics: slices.Repeat([]RefusingTopic{{Name: long[:MaxTopicBytes/MaxRefusingTopics], Code: problem.TopicForbidden}}, MaxRefusingTopics),
	})
	require.NoError(t, err)
	require.LessOrEqual(t, len(data), MaxBytes)
}

// The limit applies to the report and to the termination message.
func TestTheLargestReportOfAReplayFits(t *testing.T) {
	long, big := strings.Repeat("x", 253), int64(1)<<40
	for _, id := range []string{"7", strings.Repeat("x", 200), strings.Repeat("\x01<", 100)} {
		ids := slices.Repeat([]string{id}, 100)
		progress := Replay{
			Selected: &big, Replayed: &big, Skipped: &big, Sample: Sampled(ids), Done: true,
			Waiting: &Health{Code: problem.AuditTableMissing, Details: slices.Repeat([]string{"nextAttemptAt"}, 20), ForSeconds: big},
		}
		require.NotEmpty(t, progress.Sample)
		require.LessOrEqual(t, len(progress.Sample), MaxSample)
		_, err := Encode(Report{Version: Version, Namespace: long, Resource: long, Pod: long, Settings: long, Build: long, State: Stopping, Replay: &progress})
		require.NoError(t, err)
		message, err := EncodeReplay(progress)
		require.NoError(t, err)
		again, err := DecodeReplay(string(message))
		require.NoError(t, err)
		require.Equal(t, progress, again)
	}
}

func TestOverlongClusterIDCostsOnlyItsOwnPart(t *testing.T) {
	data, err := Encode(Report{Version: Version, Ownership: &Ownership{CannotRecord: true, Cluster: Cluster{ID: strings.Repeat("x", MaxBytes)}}})
	require.NoError(t, err)
	require.Contains(t, string(data), `"ownership":{"cannotRecord":true}`)
}

func TestAbsentIsNotZero(t *testing.T) {
	data, err := Encode(Report{Version: Version, State: Waiting})
	require.NoError(t, err)
	r, err := Decode(data)
	require.NoError(t, err)
	require.Nil(t, r.Backlog)
	require.NotContains(t, string(data), "spare", "a working relay reports what earlier versions do")
	require.False(t, r.IsSpare)
}

func TestDecodeRejectsInvalidReports(t *testing.T) {
	for name, data := range map[string]string{
		"another version": `{"version":2}`,
		"no JSON":         `<html>`,
		"nothing":         ``,
		"too much":        `{"version":1,"build":"` + strings.Repeat("x", MaxBytes) + `"}`,
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Decode([]byte(data))
			require.Error(t, err)
		})
	}
}

func TestHandler(t *testing.T) {
	ready, live := false, true
	handler := Handler(func() Report { return Report{Version: Version, State: Running} }, func() bool { return ready }, func() bool { return live })
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w
	}
	require.Equal(t, http.StatusOK, get("/livez").Code, "alive before it is ready")
	require.Equal(t, http.StatusServiceUnavailable, get("/readyz").Code)
	ready = true
	require.Equal(t, http.StatusOK, get("/readyz").Code)
	live = false
	require.Equal(t, http.StatusServiceUnavailable, get("/livez").Code)
	r, err := Decode(get(Path).Body.Bytes())
	require.NoError(t, err)
	require.Equal(t, Running, r.State)
	require.Equal(t, http.StatusNotFound, get("/").Code)
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"version":1,"backlog":{"eligible":-1}}`))
	f.Add([]byte(`{"selected":1,"sample":["\u0000"],"waiting":{"code":"x"}}`))
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = Decode(data)
		_, _ = DecodeReplay(string(data))
	})
}
