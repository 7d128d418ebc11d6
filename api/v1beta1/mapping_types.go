package v1beta1

// Rules that depend on a preset are in relay/settings alone, because in CEL they would take 20 kB
// of the CRD. `relayfleet validate` and the condition Stalled report them.

// Preset names a predefined table layout.
//
// +kubebuilder:validation:Enum=Relayfleet;Lab;StatusCodes;Token;Debezium;Queue
type Preset string

// The presets.
const (
	PresetQueue       Preset = "Queue"
	PresetRelayfleet  Preset = "Relayfleet"
	PresetLab         Preset = "Lab"
	PresetStatusCodes Preset = "StatusCodes"
	PresetToken       Preset = "Token"
	PresetDebezium    Preset = "Debezium"
)

// Mapping describes the table's columns and status values.
type Mapping struct {
	// preset is the table layout that the other mapping fields override. Queue has no status
	// column and uses claims by shard, where each key belongs to one relay. The other presets
	// use claims in rows unless columns.status is empty. Default: Queue.
	// +kubebuilder:default=Queue
	// +optional
	Preset Preset `json:"preset,omitempty"`

	// columns overrides the preset's column names. Names are case-sensitive, and an empty one
	// means that the table has no such column. Relays write to status, generation, claimToken,
	// attempts, leaseUntil, nextAttemptAt, sentAt, failedAt and lastError, so these must differ
	// from each other and from id, eventID, sequence, partitionKey, key, payload and createdAt.
	// Claims by shard need attempts, nextAttemptAt, createdAt, sentAt, failedAt and lastError,
	// which default to their names in the Queue preset. A timestamp without a time zone is read
	// as UTC. Default: from the preset.
	// +optional
	Columns Columns `json:"columns,omitzero"`

	// statuses overrides the preset's status values, written as text. The four values must
	// differ. Only for claims in rows. Default: from the preset.
	// +optional
	Statuses Statuses `json:"statuses,omitzero"`

	// headers lists extra record headers, each from a column or a constant.
	// +kubebuilder:validation:MaxItems=20
	// +listType=map
	// +listMapKey=name
	// +optional
	Headers []HeaderColumn `json:"headers,omitempty"`

	// filter selects the rows to publish. Relays neither read nor change the others. To remove
	// it, suspend the fleet. Default: all rows.
	// +optional
	Filter *Filter `json:"filter,omitempty"`
}

// Filter selects rows by the value of one column.
type Filter struct {
	// column is the column to compare: text, uuid, an integer, a boolean or an enum. It cannot
	// be one that relays write.
	// +kubebuilder:validation:MinLength=1
	// +required
	Column Name `json:"column,omitempty"`

	// values are the values to match, written as text. They are part of the relays' indexes, so
	// before you add one, run the statements that relayfleet schema check prints for the new list.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=50
	// +kubebuilder:validation:items:MaxLength=512
	// +kubebuilder:validation:items:Pattern=`^[^\x00]*$`
	// +listType=atomic
	// +required
	Values []string `json:"values,omitempty"`
}

// Name is an unquoted PostgreSQL identifier or a status value.
//
// +kubebuilder:validation:MaxLength=63
// +kubebuilder:validation:XValidation:rule="size(bytes(self)) <= 63",message="write at most 63 bytes: PostgreSQL truncates longer names, and non-ASCII characters take several bytes"
// +kubebuilder:validation:XValidation:rule="!self.contains('\\u0000')",message="write a name without NUL: PostgreSQL does not allow it"
type Name = string

// HeaderColumn publishes a column or a constant as a record header.
//
// +kubebuilder:validation:XValidation:rule="has(self.column) != has(self.value)",message="write exactly one of column and value"
type HeaderColumn struct {
	// name is the header name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +required
	Name string `json:"name,omitempty"`

	// column contains the header value: text, uuid or a number. NULL omits the header.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Column Name `json:"column,omitempty"`

	// value is a constant header value.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	// +optional
	Value string `json:"value,omitempty"`
}

// Columns overrides the preset's column names. An empty name means that the table
// lacks the column.
type Columns struct {
	// id is the primary key: bigint, integer, uuid or text.
	// +kubebuilder:validation:MinLength=1
	// +optional
	ID *Name `json:"id,omitempty"`

	// eventID identifies the event: uuid, text, bigint or integer.
	// +kubebuilder:validation:MinLength=1
	// +optional
	EventID *Name `json:"eventID,omitempty"`

	// sequence defines the order in ordering mode Key and with claims by shard. It must be a NOT
	// NULL bigint or integer that increases with every insert, from an ascending sequence with
	// CACHE 1 that all partitions share. Without this column, a numeric id is used.
	// +optional
	Sequence *Name `json:"sequence,omitempty"`

	// partitionKey is the column that the table is partitioned by, which is therefore part of
	// its unique keys: any sortable type except an enum.
	// +optional
	PartitionKey *Name `json:"partitionKey,omitempty"`

	// topic is the row's topic: text.
	// +optional
	Topic *Name `json:"topic,omitempty"`

	// key is the record key: text, uuid, bigint, integer or bytea.
	// +optional
	Key *Name `json:"key,omitempty"`

	// payload is the record value: bytea, text, json or jsonb. NULL publishes a tombstone.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Payload *Name `json:"payload,omitempty"`

	// headers contains record headers as a JSON object: jsonb, json or text.
	// +optional
	Headers *Name `json:"headers,omitempty"`

	// contentType is the payload's media type: text. Without this column, it is derived
	// from the payload's column type.
	// +optional
	ContentType *Name `json:"contentType,omitempty"`

	// priority is the event's priority, highest first: smallint, integer or bigint.
	// +optional
	Priority *Name `json:"priority,omitempty"`

	// status is the row's state: text, an integer, a boolean or an enum. An empty name selects
	// claims by shard with any preset, and is the only value that Queue allows.
	// +optional
	Status *Name `json:"status,omitempty"`

	// generation counts the row's claims: bigint. Only for claims in rows, which need at
	// least one of generation and claimToken.
	// +optional
	Generation *Name `json:"generation,omitempty"`

	// claimToken is a random value per claim: uuid or text. Only for claims in rows.
	// Without this column, only the server's start time fences a claim whose commit was
	// lost, and an event that crashes relays never becomes FAILED.
	// +optional
	ClaimToken *Name `json:"claimToken,omitempty"`

	// attempts counts rejections, or claims if the table uses claims in rows: smallint, integer
	// or bigint. Without this column, attempts are unlimited.
	// +optional
	Attempts *Name `json:"attempts,omitempty"`

	// leaseUntil is when the claim expires: a timestamp. Required with claims in rows, and not
	// used otherwise.
	// +optional
	LeaseUntil *Name `json:"leaseUntil,omitempty"`

	// nextAttemptAt is when a waiting row is due: a timestamp. With claims by shard, only
	// relays set it.
	// +kubebuilder:validation:MinLength=1
	// +optional
	NextAttemptAt *Name `json:"nextAttemptAt,omitempty"`

	// createdAt is when the row was inserted: a timestamp. Without this column, event ages
	// are unknown and retry.maxAgeSeconds does not apply.
	// +optional
	CreatedAt *Name `json:"createdAt,omitempty"`

	// sentAt marks a published row: a timestamp, or a boolean that becomes true. Without
	// this column, the time is stored in nextAttemptAt.
	// +optional
	SentAt *Name `json:"sentAt,omitempty"`

	// failedAt is when the event became FAILED: a timestamp. Without this column, the time
	// is stored in nextAttemptAt.
	// +optional
	FailedAt *Name `json:"failedAt,omitempty"`

	// lastError is the most recent publish error: text.
	// +optional
	LastError *Name `json:"lastError,omitempty"`
}

// Statuses overrides the preset's status values, written as text.
type Statuses struct {
	// ready marks a row that is waiting to be claimed.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Ready *Name `json:"ready,omitempty"`

	// inProgress marks a claimed row. If empty, claimToken alone marks a claim.
	// +optional
	InProgress *Name `json:"inProgress,omitempty"`

	// sent marks a published row.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Sent *Name `json:"sent,omitempty"`

	// failed marks a row that is no longer retried. If empty, permanent errors are retried
	// at the maximum backoff.
	// +optional
	Failed *Name `json:"failed,omitempty"`
}
