package settings

import "slices"

var presets = map[Preset]TableMapping{
	// Queue has no status, so it is claimed by shard.
	PresetQueue: {
		ID: "id", EventID: "event_id", Topic: "topic", Key: "key", Payload: "payload", Headers: "headers", CreatedAt: "created_at",
		Attempts: "attempts", NextAttemptAt: "next_attempt_at", FailedAt: "failed_at", LastError: "last_error", SentAt: "sent_at",
	},
	PresetRelayfleet: {
		ID: "id", EventID: "event_id", Topic: "topic", Key: "key", Payload: "payload", Headers: "headers", Priority: "priority",
		Status: "status", Generation: "generation", ClaimToken: "claim_token", Attempts: "attempts",
		LeaseUntil: "lease_until", NextAttemptAt: "next_attempt_at",
		CreatedAt: "created_at", SentAt: "sent_at", FailedAt: "failed_at", LastError: "last_error",
		Ready: "READY", InProgress: "INPROGRESS", Sent: "SENT", Failed: "FAILED",
	},
	// Lab has no attempts, no FAILED status and no claim token.
	PresetLab: {
		ID: "id", EventID: "event_id", Key: "aggregate_key", Payload: "payload",
		Status: "status", Generation: "generation", LeaseUntil: "lease_until", NextAttemptAt: "next_attempt_at",
		Ready: "READY", InProgress: "INPROGRESS", Sent: "SENT",
	},
	// StatusCodes has numeric statuses. Only the application's consumer sets 4 and 5, so they are
	// not mapped.
	PresetStatusCodes: {
		ID: "id", EventID: "event_id", Key: "aggregate_key", Payload: "payload", Priority: "priority",
		Status: "send_status", Generation: "generation", ClaimToken: "claim_token", Attempts: "attempts",
		LeaseUntil: "lease_until", NextAttemptAt: "next_attempt_at", CreatedAt: "created_at", LastError: "last_error",
		Ready: "0", InProgress: "1", Sent: "2", Failed: "3",
	},
	// A claimed row stays PENDING and has a token and a lease.
	PresetToken: {
		ID: "event_id", EventID: "event_id", Key: "aggregate_key", Payload: "payload",
		Status: "status", ClaimToken: "claim_token", Attempts: "attempts",
		LeaseUntil: "lease_until", NextAttemptAt: "next_attempt_at", CreatedAt: "created_at", LastError: "last_error",
		Ready: "PENDING", Sent: "SENT", Failed: "FAILED",
	},
	// The table of Debezium's outbox event router, plus the columns for claims.
	PresetDebezium: {
		ID: "id", EventID: "id", Sequence: "seq", Key: "aggregateid", Payload: "payload",
		TopicTemplate: "outbox.event.{aggregatetype}",
		Status:        "status", Generation: "generation", ClaimToken: "claim_token", Attempts: "attempts",
		LeaseUntil: "lease_until", NextAttemptAt: "next_attempt_at", FailedAt: "failed_at", LastError: "last_error",
		Ready: "READY", InProgress: "INPROGRESS", Sent: "SENT", Failed: "FAILED",
	},
}

// Mapping returns the preset without overrides. It is empty for an unknown preset.
func (p Preset) Mapping() TableMapping { return presets[p] }

// DefaultPayloadType is the type of the payload in a new table, with any preset. It keeps a
// document byte for byte, whereas bytea would interpret the backslashes of a string.
const DefaultPayloadType = "json"

// LookupPreset returns the preset of that name.
func LookupPreset(name string) (TableMapping, bool) {
	m, ok := presets[Preset(name)]
	return m, ok
}

// Presets returns the sorted names of all presets.
func Presets() (names []string) {
	for preset := range presets {
		names = append(names, string(preset))
	}
	slices.Sort(names)
	return names
}
