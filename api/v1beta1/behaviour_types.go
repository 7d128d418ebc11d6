package v1beta1

// TopicFrom derives the topic from each row.
//
// +kubebuilder:validation:XValidation:rule="has(self.column) != has(self.template)",message="write exactly one of column and template"
type TopicFrom struct {
	// column is the column with the topic. Rows with NULL go to spec.topic. Set this or
	// template.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Column Name `json:"column,omitempty"`

	// template is a topic name in which each {column} is replaced by the row's value. A template
	// without placeholders sends all rows to one topic. Set this or column.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._-]*([{][^{}]{1,63}[}][a-zA-Z0-9._-]*)*$') && self != '.' && self != '..'",message="write a valid topic, with every column in braces, such as outbox.event.{aggregatetype}"
	// +kubebuilder:validation:XValidation:rule="self.split('{').all(part, !part.contains('}') || (size(bytes(part.split('}')[0])) <= 63 && !part.contains('\\u0000')))",message="write columns of at most 63 bytes, without NUL"
	// +optional
	Template string `json:"template,omitempty"`
}

// The values of OutboxRelaySpec.Delivery.
const (
	// DeliveryAtLeastOnce publishes an event again if its outcome is unknown.
	DeliveryAtLeastOnce = "AtLeastOnce"
	// DeliveryExactlyOnce appends each event to its topic once, or counts it as in doubt.
	DeliveryExactlyOnce = "ExactlyOnce"
)

// The values of Ordering.Mode.
const (
	// OrderingNone publishes events in any order.
	OrderingNone = "None"
	// OrderingKey never publishes an event before an earlier event of its key.
	OrderingKey = "Key"
	// OrderingTable orders the events of each partition as if they all had one key.
	OrderingTable = "Table"
)

// Ordering configures the order of publication.
type Ordering struct {
	// mode is None (any order), Key (an event is never published before an earlier one with
	// the same key) or Table (or in the same partition). Key requires a key
	// column, and Table requires claims by shard. With claims in rows you must choose: Key lets a
	// scheduled, retried or FAILED event hold up its key, and None lets a key's events overtake each
	// other. Default: Key with claims by shard; None without a key column or with priority.
	// +kubebuilder:validation:Enum=None;Key;Table
	// +optional
	Mode string `json:"mode,omitempty"`

	// onFailed decides what a FAILED event does to the events that are ordered after it. Halt
	// blocks them, and Skip publishes them once the failure is recorded. In a table without a
	// FAILED status, the event is retried and always blocks them. Requires mode Key or Table.
	// Default: Halt.
	// +kubebuilder:validation:Enum=Halt;Skip
	// +optional
	OnFailed string `json:"onFailed,omitempty"`
}

// Priority publishes events with a higher priority first.
//
// +kubebuilder:validation:XValidation:rule="!has(self.oldestPercent) || (has(self.enabled) && self.enabled)",message="oldestPercent is only for enabled: true"
type Priority struct {
	// enabled turns priorities on, for claims in rows only. Requires mapping.columns.priority,
	// which the Lab, Token and Debezium presets do not map. Default: false.
	// +optional
	Enabled bool `json:"enabled,omitempty"`

	// oldestPercent is the share of each claim reserved for the rows that have been due
	// longest, regardless of priority. Requires enabled. Default: 10.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=50
	// +optional
	OldestPercent int32 `json:"oldestPercent,omitempty"`
}

// Retention configures the deletion of published rows.
type Retention struct {
	// policy is Keep or Delete. Delete removes published rows after sentSeconds, and needs the
	// DELETE privilege and an index. FAILED rows are never deleted. With claims by shard, kept
	// rows are marked in the sentAt column. You must set it before the relays' columns can be
	// added to a table that has rows. A table that keeps its rows refuses a spec without it.
	// Default: Delete; Keep with claims in rows.
	// +kubebuilder:validation:Enum=Keep;Delete
	// +optional
	Policy string `json:"policy,omitempty"`

	// sentSeconds is how long a row is kept after it is published. Requires policy Delete.
	// Default: deleted at once; 604800 with claims in rows.
	// +kubebuilder:validation:Minimum=60
	// +kubebuilder:validation:Maximum=31536000
	// +optional
	SentSeconds int32 `json:"sentSeconds,omitempty"`

	// statuses lists the status values whose rows may be deleted, which cannot include ready,
	// inProgress or failed. Requires policy Delete and claims in rows. With the StatusCodes
	// preset, Delete needs this list, because SENT rows have not been consumed yet. Default: the
	// SENT status.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=5
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:items:XValidation:rule="size(bytes(self)) <= 63 && !self.contains('\\u0000')",message="write at most 63 bytes, without NUL"
	// +listType=set
	// +optional
	Statuses []string `json:"statuses,omitempty"`
}

// The values of WakeUp.Mode.
const (
	// WakeUpAuto uses the trigger relayfleet_wake where the table has it.
	WakeUpAuto = "Auto"
	// WakeUpPoll polls the table.
	WakeUpPoll = "Poll"
	// WakeUpNotify uses LISTEN and polls less often.
	WakeUpNotify = "Notify"
)

// WakeUp configures how relays detect new rows.
//
// +kubebuilder:validation:XValidation:rule="(has(self.mode) && self.mode == 'Notify') == has(self.channel)",message="mode Notify and channel belong together: write both, or neither"
type WakeUp struct {
	// mode is Auto, Poll or Notify. Auto uses the relayfleet_wake trigger, and falls back to
	// polling without it or with database.pooling Transaction. Notify listens to a trigger of
	// your own, and cannot be combined with database.pooling Transaction. Default: Auto.
	// +kubebuilder:validation:Enum=Auto;Poll;Notify
	// +optional
	Mode string `json:"mode,omitempty"`

	// channel is the NOTIFY channel of your insert trigger. Required with mode Notify, not
	// allowed otherwise.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Channel Name `json:"channel,omitempty"`
}
