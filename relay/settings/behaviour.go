package settings

import "time"

// Delivery says how often an event may be appended to its topic.
type Delivery string

const (
	// AtLeastOnce publishes an event again if its outcome is unknown. The default.
	AtLeastOnce Delivery = "AtLeastOnce"
	// ExactlyOnce resends an interrupted batch with the sequence numbers stored in
	// relayfleet_journal, so that the broker drops the records that it already has.
	ExactlyOnce Delivery = "ExactlyOnce"
)

// Ordering says in which order events are published.
type Ordering struct {
	// Mode is the ordering mode. Key publishes the events of each key in order. Table publishes all
	// events of a partition in order, and requires claims by shard. With claims in rows you must
	// choose Key or None. Default: Key with claims by shard; None without a key column or with
	// priority.
	Mode OrderingMode `json:"mode,omitempty"`
	// OnFailed decides whether a FAILED event blocks later events: those with the same key in mode
	// Key, and all in mode Table. It requires one of these modes. Default: Halt.
	OnFailed OnFailed `json:"onFailed,omitempty"`
}

// IsOn says whether earlier events hold up later ones.
func (o Ordering) IsOn() bool { return o.Mode == OrderKey || o.OrdersTable() }

// OrdersTable says whether all events count as one key.
func (o Ordering) OrdersTable() bool { return o.Mode == OrderTable }

// OrderingMode is an order of publication.
type OrderingMode string

const (
	// OrderNone publishes in any order. It is the default without a key column, or with priorities.
	OrderNone OrderingMode = "None"
	// OrderKey publishes the events of each key in order. Only a duplicate can arrive after a later
	// event of its key.
	OrderKey OrderingMode = "Key"
	// OrderTable orders the events of each partition as if they all had one key.
	OrderTable OrderingMode = "Table"
)

// OnFailed says what a FAILED event does to later ones of its key.
type OnFailed string

const (
	// Halt blocks the key's later events until the FAILED event is repaired. The default.
	Halt OnFailed = "Halt"
	// Skip publishes the key's later events anyway.
	Skip OnFailed = "Skip"
)

// Priority lets events with a higher priority go first.
type Priority struct {
	// Enabled claims rows with a higher value in mapping.columns.priority first. Default: false.
	Enabled bool `json:"enabled,omitempty"`
	// OldestPercent is the share of each claim reserved for the rows that have been due longest, from
	// 1 to 50. Default: 10.
	OldestPercent int `json:"oldestPercent,omitempty"`
}

// Retention says what becomes of published rows.
type Retention struct {
	// Policy decides whether relays delete published rows. You must set it before the relays' columns
	// can be added to a table that has rows. A table that keeps its rows refuses settings without it.
	// Default: Delete; Keep with claims in rows.
	Policy RetentionPolicy `json:"policy,omitempty"`
	// SentSeconds is how long a published row is kept, from 60 to 31536000. It requires policy Delete.
	// Default: deleted at once; 604800 (a week) with claims in rows.
	SentSeconds int `json:"sentSeconds,omitempty"`
	// Statuses lists up to 5 statuses whose rows are deleted. It requires claims in rows. Default: the
	// status of published rows.
	Statuses []string `json:"statuses,omitempty"`

	deletesByDefault bool
}

// DeletesByDefault reports whether Policy is Delete only because the user has not set it.
func (r Retention) DeletesByDefault() bool { return r.deletesByDefault }

// RetentionPolicy says whether published rows are kept or deleted.
type RetentionPolicy string

const (
	// RetentionKeep deletes nothing. It is the default with claims in rows.
	RetentionKeep RetentionPolicy = "Keep"
	// RetentionDelete deletes published rows after Retention.SentSeconds.
	RetentionDelete RetentionPolicy = "Delete"
)

// WakeUp says how a relay learns of new rows.
type WakeUp struct {
	// Mode chooses between the relayfleet_wake trigger if the table has it (Auto), polling alone
	// (Poll), and a LISTEN on the channel (Notify). Default: Auto.
	Mode WakeUpMode `json:"mode,omitempty"`
	// Channel is the channel that your trigger notifies. It is required with Notify, and not allowed
	// otherwise.
	Channel string `json:"channel,omitempty"`
}

// WakeUpMode chooses between notifications and polling.
type WakeUpMode string

const (
	// WakeUpAuto uses the trigger relayfleet_wake, and polls without it or with PoolingTransaction.
	// The default.
	WakeUpAuto WakeUpMode = "Auto"
	// WakeUpPoll only polls the table.
	WakeUpPoll WakeUpMode = "Poll"
	// WakeUpNotify listens to the user's own trigger, and polls less often.
	WakeUpNotify WakeUpMode = "Notify"
)

// UsesWakeTrigger reports whether relays use the trigger relayfleet_wake if the table has it. That
// needs a lasting database session, which a pooler in transaction mode does not provide.
func (s Settings) UsesWakeTrigger() bool {
	return s.WakeUp.Mode == WakeUpAuto && s.Database.Pooling != PoolingTransaction
}

// MinLease is the shortest lease that a relay takes.
const MinLease = 5 * time.Second

const (
	// MinMargin is the lower bound of Margin.
	MinMargin = time.Second
	maxMargin = 5 * time.Second
)

// Margin returns the time at the end of a lease that is reserved for recording outcomes. It is a
// fifth of the lease, but between 1 s and 5 s.
func Margin(lease time.Duration) time.Duration { return min(max(lease/5, MinMargin), maxMargin) }
