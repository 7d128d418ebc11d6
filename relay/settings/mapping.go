package settings

// Mapping is a preset with overrides, as written in the file. Names are verbatim, as in
// PostgreSQL's catalog.
type Mapping struct {
	// Preset is the table layout that the other keys override. Default: Queue.
	Preset Preset `json:"preset,omitempty"`
	// Columns overrides the preset's column names. Use "" if the table has no such column.
	Columns Columns `json:"columns,omitzero"`
	// Statuses overrides the preset's status values.
	Statuses Statuses `json:"statuses,omitzero"`
	// Headers lists up to 20 extra record headers, each from a column or a constant.
	Headers []HeaderColumn `json:"headers,omitempty"`
	// Filter selects the rows to publish. Default: all rows.
	Filter Filter `json:"filter,omitzero"`
}

// Preset names one of the table layouts in docs/reference/presets.md.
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

// Columns overrides column names; TableMapping explains them.
type Columns struct {
	ID            *string `json:"id,omitempty"`
	EventID       *string `json:"eventID,omitempty"`
	Sequence      *string `json:"sequence,omitempty"`
	PartitionKey  *string `json:"partitionKey,omitempty"`
	Topic         *string `json:"topic,omitempty"`
	Key           *string `json:"key,omitempty"`
	Payload       *string `json:"payload,omitempty"`
	Headers       *string `json:"headers,omitempty"`
	ContentType   *string `json:"contentType,omitempty"`
	Priority      *string `json:"priority,omitempty"`
	Status        *string `json:"status,omitempty"`
	Generation    *string `json:"generation,omitempty"`
	ClaimToken    *string `json:"claimToken,omitempty"`
	Attempts      *string `json:"attempts,omitempty"`
	LeaseUntil    *string `json:"leaseUntil,omitempty"`
	NextAttemptAt *string `json:"nextAttemptAt,omitempty"`
	CreatedAt     *string `json:"createdAt,omitempty"`
	SentAt        *string `json:"sentAt,omitempty"`
	FailedAt      *string `json:"failedAt,omitempty"`
	LastError     *string `json:"lastError,omitempty"`
}

// Statuses are values of the status column, as text.
type Statuses struct {
	Ready      *string `json:"ready,omitempty"`
	InProgress *string `json:"inProgress,omitempty"`
	Sent       *string `json:"sent,omitempty"`
	Failed     *string `json:"failed,omitempty"`
}

// HeaderColumn is a record header with one of Column and Value.
type HeaderColumn struct {
	// Name is the header's name.
	Name string `json:"name"`
	// Column is the column with the value. NULL omits the header.
	Column string `json:"column,omitempty"`
	// Value is a constant value.
	Value string `json:"value,omitempty"`
}

// Filter selects rows by the value of one column. Relays neither read nor change the other rows.
type Filter struct {
	// Column is the column to compare. It cannot be one that relays write.
	Column string `json:"column"`
	// Values lists 1 to 50 values to match, written as text.
	Values []string `json:"values"`
}
