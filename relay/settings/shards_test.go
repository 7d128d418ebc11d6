package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const minimalQueue = minimal + "mapping: {preset: Queue}\n"

func queueWith(overrides string) string {
	return minimal + "mapping: {preset: Queue, " + overrides + "}\n"
}

func parsed(t *testing.T, file string) Settings {
	t.Helper()
	s, err := Parse([]byte(file))
	require.NoError(t, err, file)
	return s
}

func TestOrderingDefaultsByShard(t *testing.T) {
	for file, want := range map[string]Ordering{
		minimal: {OrderKey, Halt},
		minimal + "mapping: {preset: Relayfleet, columns: {status: ''}}": {OrderKey, Halt},
		minimalQueue + "ordering: {onFailed: Skip}":                      {OrderKey, Skip},
		minimalQueue + "ordering: {mode: None}":                          {Mode: OrderNone},
		queueWith("columns: {key: ''}"):                                  {Mode: OrderNone},
	} {
		require.Equal(t, want, parsed(t, file).Ordering, file)
	}
}

func TestClaimsInRowsHaveNoDefaultOrderForAKey(t *testing.T) {
	for _, name := range Presets() {
		if Preset(name) == PresetQueue {
			continue
		}
		for _, more := range []string{"", "priority: {enabled: false}", "ordering: {onFailed: Skip}"} {
			_, err := Parse([]byte(minimal + "mapping: {preset: " + name + "}\n" + more))
			require.Regexp(t, `^settings: ordering.mode: is required .* Key .* holds up its key, or None .* overtake each other$`, err, name)
		}
		require.Equal(t, OrderNone, parsed(t, minimal+"mapping: {preset: "+name+", columns: {key: ''}}").Ordering.Mode, name)
	}
	require.Equal(t, OrderNone, parsed(t, minimal+"mapping: {preset: Relayfleet}\npriority: {enabled: true}").Ordering.Mode)
}

func TestRetentionDefaultsByShard(t *testing.T) {
	for file, want := range map[string]Retention{
		minimalRows: {Policy: RetentionKeep},
		minimalRows + "retention: {policy: Delete}": {Policy: RetentionDelete, SentSeconds: 604800},
		minimalQueue: {Policy: RetentionDelete, deletesByDefault: true},
		minimalQueue + "retention: {policy: Delete}":  {Policy: RetentionDelete},
		minimalQueue + "retention: {sentSeconds: 60}": {Policy: RetentionDelete, SentSeconds: 60, deletesByDefault: true},
		minimalQueue + "retention: {policy: Keep}":    {Policy: RetentionKeep},
	} {
		require.Equal(t, want, parsed(t, file).Retention, file)
	}
}

func TestEmptyStatusClaimsByShardWithEveryPreset(t *testing.T) {
	for _, name := range Presets() {
		preset := Preset(name).Mapping()
		require.Equal(t, name == "Queue", parsed(t, minimal+"ordering: {mode: None}\nmapping: {preset: "+name+"}").TableMapping().ByShard(), name)

		rendered, err := Render(parsed(t, minimal+"mapping: {preset: "+name+", columns: {status: '', sequence: seq, sentAt: done}}"))
		require.NoError(t, err)
		s := parsed(t, string(rendered))
		require.True(t, s.RecordsFailed(), name)
		require.Equal(t, TableMapping{
			ID: preset.ID, EventID: preset.EventID, Sequence: "seq", Topic: preset.Topic, TopicTemplate: preset.TopicTemplate,
			Key: preset.Key, Payload: preset.Payload, Headers: preset.Headers, CreatedAt: "created_at",
			Attempts: "attempts", NextAttemptAt: "next_attempt_at", FailedAt: "failed_at", LastError: "last_error", SentAt: "done",
		}, s.TableMapping(), name)
	}
}

func TestEmptyClaimColumnsChangeNothingByShard(t *testing.T) {
	s := parsed(t, queueWith("columns: {status: '', generation: '', claimToken: '', leaseUntil: ''}, statuses: {inProgress: '', failed: ''}"))
	require.Equal(t, PresetQueue.Mapping(), s.TableMapping())
}

// A second error would give advice that is meant for claims in rows.
func TestEachMistakeByShardHasOneError(t *testing.T) {
	refused := func(file, want string) {
		_, err := Parse([]byte(file))
		require.ErrorContains(t, err, want, file)
		require.NotContains(t, err.Error(), "\n", file)
	}
	refused(strings.Replace(minimalQueue, "/uri}", "/uri, pooling: Transaction}", 1), "connect directly or through a pooler in session mode")
	refused(minimalQueue+"priority: {enabled: true}", "priority.enabled: is not available")
	refused(minimalQueue+"retention: {statuses: [SENT]}", "retention.statuses: are not used")
	refused(minimalQueue+"retention: {sentSeconds: -1}", "retention.sentSeconds: must be 60")
	refused(minimalQueue+"retention: {policy: Keep, sentSeconds: 60}", "only for policy Delete")
	refused(minimalQueue+"ordering: {mode: None, onFailed: Skip}", "ordering.onFailed: is only for")
	refused(queueWith("columns: {key: ''}")+"ordering: {mode: Key}", "Key needs a key")
	refused(queueWith("columns: {status: state}"), "mapping.columns.status: is not used")
	refused(queueWith("columns: {sentAt: created_at}"), "createdAt and sentAt are both")
	refused(queueWith("statuses: {sent: DONE}"), "mapping.statuses: are not used")
	refused(minimal+"mapping: {preset: Token, columns: {status: ''}}", "mapping.columns.sequence: is required")
	refused(minimal+"mapping: {preset: Debezium, columns: {status: '', sequence: ''}}", "mapping.columns.sequence: is required")
	for _, column := range []string{"generation", "claimToken", "leaseUntil"} {
		refused(queueWith("columns: {"+column+": claim}"), "are not used with claims by shard")
	}
	for _, column := range []string{"id", "eventID", "payload", "attempts", "nextAttemptAt", "createdAt", "sentAt", "failedAt", "lastError"} {
		refused(queueWith("columns: {"+column+": ''}"), "mapping.columns."+column+": must not be empty")
	}
}

func TestBatchesByShardAreLargerUnlessSet(t *testing.T) {
	for text, want := range map[string]int{minimalQueue: 1000, minimalQueue + "batchSize: 500": 500} {
		s, err := Parse([]byte(text))
		require.NoError(t, err)
		require.Equal(t, want, s.BatchSize)
	}
}

func TestDeliveryIsAtLeastOnceUnlessSet(t *testing.T) {
	for file, want := range map[string]Delivery{
		minimal:                                AtLeastOnce,
		minimal + "delivery: AtLeastOnce":      AtLeastOnce,
		minimalQueue:                           AtLeastOnce,
		minimalQueue + "delivery: ExactlyOnce": ExactlyOnce,
		minimal + "mapping: {columns: {status: ''}}\ndelivery: ExactlyOnce": ExactlyOnce,
	} {
		require.Equal(t, want, parsed(t, file).Delivery, file)
	}
}

func TestExactlyOnceIsRefusedInRows(t *testing.T) {
	_, err := Parse([]byte(minimalRows + "delivery: ExactlyOnce"))
	require.ErrorContains(t, err, "delivery: ExactlyOnce needs claims by shard")
	require.ErrorContains(t, err, "such as preset Queue")
}

func TestTableOrderNeedsClaimsByShardButNoKey(t *testing.T) {
	const table = "ordering: {mode: Table}"
	s, err := Parse([]byte(queueWith("columns: {key: ''}") + table))
	require.NoError(t, err)
	require.Equal(t, Ordering{Mode: OrderTable, OnFailed: Halt}, s.Ordering)

	_, err = Parse([]byte(strings.Replace(queueWith("columns: {}"), "Queue", "Relayfleet", 1) + table))
	require.ErrorContains(t, err, "ordering.mode: Table needs claims by shard, because")
}
