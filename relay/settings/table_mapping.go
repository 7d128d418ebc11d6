package settings

import (
	"cmp"
	"slices"
	"strings"
)

// TableMapping is a Mapping with its preset resolved. An empty name means that the table lacks the
// column.
type TableMapping struct {
	// ID is the primary key.
	ID string
	// EventID is the identity of the event: the same in every attempt.
	EventID string
	// Sequence is a number that increases with every insert. If it is empty, ID is used.
	Sequence string
	// PartitionKey is the column by which the table is partitioned.
	PartitionKey string

	// Topic is a row's own topic, Key decides the partition, Payload is sent.
	Topic, Key, Payload string
	// Headers is a JSON object; ContentType is the payload's media type.
	Headers, ContentType string
	// Priority is empty unless priorities are enabled. Larger values go first.
	Priority string

	// Status holds one of the four values below. A table without it is claimed by shard.
	Status string
	// Generation rises with every claim; ClaimToken is random for every claim. A
	// table has at least one of them.
	Generation, ClaimToken string
	// Attempts is incremented by each claim.
	Attempts string
	// LeaseUntil is when a claim runs out, NextAttemptAt when a waiting row is due.
	LeaseUntil, NextAttemptAt string
	// CreatedAt is the time of the insert. Without SentAt or FailedAt, that time is stored in
	// NextAttemptAt. SentAt may also be a boolean.
	CreatedAt, SentAt, FailedAt string
	LastError                   string

	// These are values of Status, as text. Without InProgress, a claimed row stays Ready and has a
	// ClaimToken. Without Failed, events are retried forever.
	Ready, InProgress, Sent, Failed string

	// HeaderColumns are further columns that become headers. ConstantHeaders follow them.
	HeaderColumns, ConstantHeaders []HeaderColumn
	// EncoderColumns are the further columns that package encode needs.
	EncoderColumns []MappedColumn
	// Filter selects the rows that relays serve. Without a column it selects all.
	Filter Filter
	// TopicTemplate, when it is set, is a topic in which {column} stands for a
	// row's value; it replaces Topic.
	TopicTemplate string
}

// TableMapping applies the overrides of s to its preset.
func (s Settings) TableMapping() TableMapping {
	m := s.Mapping.Preset.Mapping()
	if s.Mapping.ByShard() {
		m = m.withoutClaims()
	}
	for _, f := range slices.Concat(m.columns(s.Mapping.Columns), m.statuses(s.Mapping.Statuses)) {
		if f.override != nil {
			*f.value = *f.override
		}
	}
	switch {
	case s.TopicFrom.Template != "":
		m.TopicTemplate = s.TopicFrom.Template
	case s.TopicFrom.Column != "":
		m.TopicTemplate, m.Topic = "", s.TopicFrom.Column
	}
	for _, h := range s.Mapping.Headers {
		if h.Value != "" {
			m.ConstantHeaders = append(m.ConstantHeaders, h)
		} else {
			m.HeaderColumns = append(m.HeaderColumns, h)
		}
	}
	m.Filter, m.EncoderColumns = s.Mapping.Filter, s.encoderColumns()
	if !s.Priority.Enabled {
		m.Priority = "" // The table need not have an unused column.
	}
	return m
}

// mappedField links a key of the settings file to its field of a TableMapping.
type mappedField struct {
	key, role       string
	value, override *string
	rules           int
}

// The rules of a mappedField.
const (
	required = 1 << iota
	// identifying columns define the event, so a relay must never write them.
	identifying
	// exclusive fields are written by relays, and must differ from each other and from identifying
	// ones.
	exclusive
)

func (m *TableMapping) columns(c Columns) []mappedField {
	inRows, byShard := required, 0
	if m.ByShard() {
		inRows, byShard = 0, required
	}
	return []mappedField{
		{"id", "id", &m.ID, c.ID, identifying | required},
		{"eventID", "event_id", &m.EventID, c.EventID, identifying | required},
		{"sequence", "sequence", &m.Sequence, c.Sequence, identifying},
		{"partitionKey", "partition_key", &m.PartitionKey, c.PartitionKey, identifying},
		{"topic", "topic", &m.Topic, c.Topic, 0},
		{"key", "key", &m.Key, c.Key, identifying},
		{"payload", "payload", &m.Payload, c.Payload, identifying | required},
		{"headers", "headers", &m.Headers, c.Headers, 0},
		{"contentType", "content_type", &m.ContentType, c.ContentType, 0},
		{"priority", "priority", &m.Priority, c.Priority, 0},
		{"status", "status", &m.Status, c.Status, exclusive},
		{"generation", "generation", &m.Generation, c.Generation, exclusive},
		{"claimToken", "claim_token", &m.ClaimToken, c.ClaimToken, exclusive},
		{"attempts", "attempts", &m.Attempts, c.Attempts, exclusive | byShard},
		{"leaseUntil", "lease_until", &m.LeaseUntil, c.LeaseUntil, exclusive | inRows},
		{"nextAttemptAt", "next_attempt_at", &m.NextAttemptAt, c.NextAttemptAt, exclusive | required},
		{"createdAt", "created_at", &m.CreatedAt, c.CreatedAt, identifying | byShard},
		{"sentAt", "sent_at", &m.SentAt, c.SentAt, exclusive | byShard},
		{"failedAt", "failed_at", &m.FailedAt, c.FailedAt, exclusive | byShard},
		{"lastError", "last_error", &m.LastError, c.LastError, exclusive | byShard},
	}
}

func (m *TableMapping) statuses(s Statuses) []mappedField {
	return []mappedField{
		{"ready", "", &m.Ready, s.Ready, exclusive | required},
		{"inProgress", "", &m.InProgress, s.InProgress, exclusive},
		{"sent", "", &m.Sent, s.Sent, exclusive | required},
		{"failed", "", &m.Failed, s.Failed, exclusive},
	}
}

// Order is the column that orders rows with the same due time.
func (m TableMapping) Order() string {
	return cmp.Or(m.Sequence, m.ID)
}

// Counter returns the column that counts a row's claims: Attempts, or else Generation, or "".
func (m TableMapping) Counter() string {
	return cmp.Or(m.Attempts, m.Generation)
}

// ClaimedStatus is the status of a claimed row.
func (m TableMapping) ClaimedStatus() string {
	return cmp.Or(m.InProgress, m.Ready)
}

// MappedColumn pairs a column's purpose (Role), such as "event_id", with its name in the user's
// table (Column).
type MappedColumn struct{ Role, Column string }

// MappedColumns are all columns that the table is expected to have.
func (m TableMapping) MappedColumns() (mapped []MappedColumn) {
	if m.TopicTemplate != "" {
		m.Topic = ""
	}
	for _, f := range m.columns(Columns{}) {
		if *f.value != "" {
			mapped = append(mapped, MappedColumn{f.role, *f.value})
		}
	}
	for _, h := range m.HeaderColumns {
		mapped = append(mapped, MappedColumn{"header", h.Column})
	}
	if m.Filter.Column != "" {
		mapped = append(mapped, MappedColumn{"filter", m.Filter.Column})
	}
	for _, part := range m.TopicParts() {
		if part.Column != "" {
			mapped = append(mapped, MappedColumn{"topic_part", part.Column})
		}
	}
	return append(mapped, m.EncoderColumns...)
}

// TopicPart is a piece of a topic: text, or the value of a column.
type TopicPart struct{ Text, Column string }

// TopicParts splits TopicTemplate into literal text and columns. It is nil without a template.
func (m TableMapping) TopicParts() []TopicPart {
	var parts []TopicPart
	for rest := m.TopicTemplate; rest != ""; {
		before, behind, found := strings.Cut(rest, "{")
		if before != "" {
			parts = append(parts, TopicPart{Text: before})
		}
		if !found {
			break
		}
		name, after, _ := strings.Cut(behind, "}")
		parts = append(parts, TopicPart{Column: name})
		rest = after
	}
	return parts
}

// Shards is the number of shards of a table, and so the most relays that can work on it.
const Shards = 32

// ByShard says whether relays claim shards instead of rows: the table has no status column.
func (m Mapping) ByShard() bool {
	omitsStatus := m.Columns.Status != nil && *m.Columns.Status == ""
	return m.Preset == PresetQueue || omitsStatus
}

// ByShard reports whether relays claim shards instead of rows: the table has no status column.
func (m TableMapping) ByShard() bool { return m.Status == "" }

// RecordsFailed says whether the table can mark an event as FAILED.
func (m TableMapping) RecordsFailed() bool { return m.Failed != "" || m.ByShard() }

// withoutClaims adapts a preset to claims by shard. It keeps the columns that describe the event,
// such as key and payload, and takes all others from preset Queue, which has no status or lease.
func (m TableMapping) withoutClaims() TableMapping {
	queue := presets[PresetQueue]
	queue.ID, queue.EventID, queue.Sequence, queue.Topic, queue.TopicTemplate = m.ID, m.EventID, m.Sequence, m.Topic, m.TopicTemplate
	queue.Key, queue.Payload, queue.Headers = m.Key, m.Payload, m.Headers
	return queue
}

const useRows = "use a preset with a status column, such as Relayfleet"

// shards refuses the settings that do not work with claims by shard.
func (p *problems) shards(s Settings, m TableMapping) {
	p.check(s.Database.Pooling != PoolingTransaction, "database.pooling",
		"Transaction cannot hold the session locks of claims by shard: connect directly or through a pooler in session mode, or "+useRows)
	p.check(m.Status == "", "mapping.columns.status", "is not used with preset Queue: remove it, or "+useRows)
	p.check(s.Mapping.hasRisingColumn(), "mapping.columns.sequence",
		"is required: claims by shard need a number that rises with every insert")
}

func (p *problems) noClaimColumns(m TableMapping) {
	p.check(m.Generation+m.ClaimToken+m.LeaseUntil == "", "mapping.columns",
		"generation, claimToken and leaseUntil are not used with claims by shard: remove them, or "+useRows)
	p.check(m.Ready+m.InProgress+m.Sent+m.Failed == "", "mapping.statuses", "are not used with claims by shard: remove them")
}
