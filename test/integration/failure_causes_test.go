package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func (r *relay) awaitCauses(causes ...string) {
	r.f.t.Helper()
	r.await("the causes of FAILED events", func(current report.Report) bool {
		return current.Backlog != nil && slices.Equal(current.Backlog.FailureCauses, causes)
	})
}

func TestReportsNameTheCausesOfFailedEvents(t *testing.T) {
	t.Parallel()
	for _, preset := range []settings.Preset{settings.PresetRelayfleet, settings.PresetQueue} {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			f := newFleetOf(t, sharedDatabase(t), preset)
			f.Settings.Retry = settings.Retry{MaxAttempts: 1, MaxAgeSeconds: new(0)}
			f.Settings.Kafka.Compression = "None"
			f.exec(`INSERT INTO outbox (event_id, topic, key, payload) VALUES
				(gen_random_uuid(), NULL, 'private-1', repeat('private', 300000)::bytea),
				(gen_random_uuid(), 'private topic', 'private-2', 'private'), (gen_random_uuid(), 'missing', 'private-3', 'private')`)
			for _, r := range []*relay{f.start(), f.start()} {
				r.awaitCauses(problem.FailedIllegalTopic, problem.FailedTooLarge, problem.FailedTopicMissing)
				data, err := report.Encode(r.report())
				require.NoError(t, err)
				require.NotContains(t, string(data), "private")
			}
		})
	}
}

func TestReportSaysThatATableRecordsNoCauses(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.exec("ALTER TABLE outbox DROP last_error")
	f.Settings.Mapping.Columns.LastError = new("")
	f.exec("INSERT INTO outbox (event_id, topic, key, payload) VALUES (gen_random_uuid(), 'no such topic', 'a', 'x')")
	f.start().awaitCauses(problem.FailedUnrecorded)
}
