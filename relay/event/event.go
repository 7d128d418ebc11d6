// Package event holds the types that pipeline, store and publisher share: claimed events (Batch),
// the broker's result for each (Outcome), and the change to record in the table (Settlement).
package event

import (
	"slices"
	"time"
)

// Event is one row of an outbox, as the publisher needs it.
type Event struct {
	// ID is the same in every attempt. Consumers deduplicate by it.
	ID string
	// Row is the primary key of the row as text.
	Row string
	// Topic is the topic that the row names. If it is empty, the fleet's default topic applies.
	Topic string
	// Key decides the Kafka partition. It is nil for an event without a key.
	Key []byte
	// OrderedBy is set if Key does not tell which events stay in order. Read it through OrderKey.
	OrderedBy []byte
	// Payload is sent as it is; nil is a tombstone.
	Payload []byte
	// Headers are the row's own, in the order in which they are sent.
	Headers []Header
	// EncoderValues are the row's values in the extra columns that encoders read, such as the trace
	// context (see TableMapping.EncoderColumns). NULL becomes "".
	EncoderValues []string
	// Columns has the SQL types of the key and the payload. All events of a table share it.
	Columns *ColumnTypes
	// ContentType is the payload's media type, or empty if unknown.
	ContentType string
	// Generation counts the claims of this row, including this one. It is 0 if the table does not
	// count them.
	Generation int64
	// CreatedAt is when the row was inserted, or zero if the table has no such column.
	CreatedAt time.Time
	// Attempts counts the attempts to publish the event, including this one. If the table has no
	// attempts column, it equals Generation, and then only sets the backoff and never makes the
	// event FAILED.
	Attempts int
	// Invalid says why this row cannot be published as it is; empty for all others.
	Invalid string
	// Refusal is set if the event could not be encoded. The event is then not sent, and Refusal
	// becomes its outcome.
	Refusal *Outcome
	// TooSlow marks an Invalid event whose read has timed out. Another read may work.
	TooSlow bool
	// Reclaimed is set if the row was claimed before, and that lease has expired. It applies only
	// to tables that store claims in their rows.
	Reclaimed bool
	// Age is how long the row had existed when it was claimed, on the database's clock. It is 0 if
	// the table has no creation time.
	Age time.Duration
}

// OrderKey is equal for the events that are ordered together, and nil for an event that has no
// order. With ordering mode Table, the store gives all events the same one. Otherwise it is the key
// as the row stores it. Key cannot serve for that after encoding: the same key has different Avro
// bytes in different topics, and an event that could not be encoded keeps its stored key.
func (e *Event) OrderKey() []byte {
	if e.OrderedBy != nil {
		return e.OrderedBy
	}
	return e.Key
}

// HeaderValue returns the value of the last header of that name, which is the one that Kafka's
// clients read, or nil.
func (e *Event) HeaderValue(name string) []byte {
	for _, h := range slices.Backward(e.Headers) {
		if h.Key == name {
			return h.Value
		}
	}
	return nil
}

// Header is one header of a record.
type Header struct {
	Key   string
	Value []byte
}

// ClaimRequest limits one claim.
type ClaimRequest struct {
	// Rows is the maximum number of rows.
	Rows int
	// Bytes is the maximum total size of the payloads. A row that exceeds it is claimed alone.
	Bytes int64
	// ReadBytes is how much the store may read before it knows which rows fit into Bytes; unset:
	// Bytes. With room for that, a claim of few rows needs no second statement for their payloads.
	ReadBytes int64
	// SuspectedPoison claims only events that may be crashing relays: those whose lease expired
	// after two or more attempts. Other claims skip them. To find the culprit, the batch shrinks to
	// one row as the attempts of the oldest row rise.
	SuspectedPoison bool
	// MaxAttempts is the attempt at which an event that may be crashing relays is claimed alone. If
	// it has already been tried alone, it is marked FAILED instead.
	MaxAttempts int
}

// Capabilities lists the optional features that a table has columns or statuses for.
type Capabilities struct {
	HasAttempts     bool
	HasFailedStatus bool
	// HasCreatedAt means that the table records when each row was inserted.
	HasCreatedAt bool
	// HasClaimToken means that the table has a column for a random fencing token. The token also
	// records whether an event was claimed alone (see Batch.Isolated).
	HasClaimToken bool
}

// Batch holds the events of one claim. It passes from the claimer to a worker, which publishes it,
// and on to the settler, which records the outcomes. Only one of them uses it at a time.
type Batch struct {
	// Token is the claim's random fencing token.
	Token [16]byte
	// Isolated marks a claim of one suspected poison event. Only such a claim can prove that the event
	// crashes relays.
	Isolated bool
	// More is set if another claim should follow at once, although this batch may not be full.
	More bool
	// PoisonWaiting is set if suspected poison events are waiting to be claimed.
	PoisonWaiting bool
	// PoisonFailed are the poison events that this claim has marked FAILED, because a relay crashed
	// while it held such an event alone. Their content is not read, so they have only ID, Row and
	// Attempts.
	PoisonFailed []Event
	// Unclaimable are the rows that make claims fail, and that this claim has either marked FAILED or
	// begun to skip.
	Unclaimable []UnclaimableRow
	// Started is when the claim began, on the local clock. Started plus Lease is never later than
	// the lease's end in the database.
	Started time.Time
	// AgedAt is the moment, on the local clock, at which the Age of the events was measured. Its error
	// is less than the time that the claim took.
	AgedAt time.Time
	// Lease is how long the claim holds, counted by the database.
	Lease time.Duration
	// Reclaimed counts the events that another claim had held until its lease ended.
	Reclaimed int
	// Events are in the order in which they are to be published.
	Events []Event
	// LastDrawn is the last value that the table's PostgreSQL sequence had issued, read after the
	// claim. It is nil if the store cannot read the sequence.
	LastDrawn *int64
	// SawLastDrawn is set if the claim has seen the row with the value LastDrawn. If not, that
	// row's transaction may still be open.
	SawLastDrawn bool
	// Journal records what is sent of this batch. It is nil unless delivery is exactly once.
	Journal Journal
	// Claim is the store's own state for this batch. Other packages do not look into it.
	Claim any
}

// IsRepeat reports whether the batch resends events that an earlier, unfinished send has recorded
// in the journal.
func (b Batch) IsRepeat() bool { return b.Journal != nil && b.Journal.Repeat() != nil }

// UnclaimableRow is a row that causes an error in every statement that tries to claim it.
type UnclaimableRow struct {
	// Row is the row's id, with unreadable bytes escaped. Reason quotes no data.
	Row, Reason string
	IsFailed    bool
}

// OutcomeKind says what became of one event at the broker.
type OutcomeKind int

const (
	// Unknown means that the record was sent without a reliable acknowledgement. The event will be
	// claimed again. Unknown is the zero value because it is the only safe assumption.
	Unknown OutcomeKind = iota
	// Published means that the broker has acknowledged the record.
	Published
	// RetriableError means that this record was refused, and that a later attempt may succeed.
	RetriableError
	// PermanentError means that the broker or the relay has refused this record for good.
	PermanentError
	// Unsent means that the record was never sent to the broker.
	Unsent
)

// Outcome is the result of publishing one event.
type Outcome struct {
	Kind OutcomeKind
	// Reason says in one short, stable, secret-free sentence why an event was
	// refused or rejected; it is kept in the row.
	Reason string
	// RetryAfter is the wait before the retry, if a RetriableError was caused by an outage of the
	// event's topic or schema. Such a failure does not count as an attempt.
	RetryAfter time.Duration
	// IsEarlier marks a Published event that reached the broker in an earlier attempt. It was not
	// sent again, and only had to be recorded as sent in the database.
	IsEarlier bool
	// MayBePublished marks a RetriableError of an event that was sent without an acknowledgement.
	// The broker may have it already, so the retry may be a duplicate.
	MayBePublished bool
}

// Postponed is the prefix of the Reason of an event that waits for an outage of its partition or
// topic to end. A sample of the backlog recognises such rows by this prefix, and counts them as
// eligible, like the rows that wait in any other outage.
const Postponed = "postponed: "

// Action is the change to make to an event's row after an attempt to publish it.
type Action int

const (
	// Leave does not change the row, and lets its claim expire.
	Leave Action = iota
	// Sent records the row as published.
	Sent
	// Retry makes the row READY again, due after Delay.
	Retry
	// Fail marks the row as FAILED. It stays in the table until a user replays or discards it.
	Fail
)

// Settlement is the change to record for one event.
type Settlement struct {
	Action Action
	// Delay is how long a Retry waits, from the moment at which the database records it.
	Delay time.Duration
	// Reason is kept in the row with Retry and Fail.
	Reason string
	// Uncounted marks a Retry that must not use up an attempt. Only a ShardStore needs it: a
	// RowStore counts the attempt when it claims the row, and takes it back with Release.
	Uncounted bool
}

// ReleaseMode says how a relay gives claimed rows back without an outcome. In every mode, the claim
// no longer counts as an attempt.
type ReleaseMode int

const (
	// DueNow makes the rows due at once. It is used at shutdown.
	DueNow ReleaseMode = iota
	// KeepDueTime leaves the rows' due time unchanged, so that they keep their age and order. It is
	// used in an outage, and at shutdown with ordering by key.
	KeepDueTime
	// RefundOnly only takes the attempt back. The rows stay claimed until the lease ends, because
	// the broker may have the events.
	RefundOnly
)

// RowCounts says what happened to a batch's rows when outcomes were recorded, or the claim was
// released or renewed. The last three fields count rows that were left unchanged.
type RowCounts struct {
	Sent, Retried, Failed, Released, Renewed int
	// AlreadyRecorded counts the rows that were already updated, because the statement had
	// succeeded before and only its response was lost.
	AlreadyRecorded int
	// MovedByConsumer counts the rows whose status a consumer of the events has already changed
	// from INPROGRESS or SENT to a status of its own.
	MovedByConsumer int
	// Stale counts the rows whose lease has expired, or that another relay has claimed.
	Stale int
}

// Unchanged counts the rows of which nothing was recorded.
func (s RowCounts) Unchanged() int { return s.AlreadyRecorded + s.MovedByConsumer + s.Stale }

// Add adds the counts of o.
func (s RowCounts) Add(o RowCounts) RowCounts {
	return RowCounts{
		Sent:            s.Sent + o.Sent,
		Retried:         s.Retried + o.Retried,
		Failed:          s.Failed + o.Failed,
		Released:        s.Released + o.Released,
		Renewed:         s.Renewed + o.Renewed,
		AlreadyRecorded: s.AlreadyRecorded + o.AlreadyRecorded,
		MovedByConsumer: s.MovedByConsumer + o.MovedByConsumer,
		Stale:           s.Stale + o.Stale,
	}
}

// Backlog is one sample of the table. Counts stop at Cap, so that sampling a long backlog stays
// cheap.
type Backlog struct {
	// SampledAt is on the database's clock, like the ages.
	SampledAt time.Time
	// OldestEligible is the age, since it became due, of the oldest row that
	// could be claimed now; 0 when there is none.
	OldestEligible time.Duration
	// OldestUnsent is the age, since its insert, of the oldest row that is
	// neither SENT nor FAILED; 0 when there is none.
	OldestUnsent time.Duration
	// Eligible, InFlight, ExpiredLeases and Failed count rows. Rows that are Postponed count as
	// eligible.
	Eligible, InFlight, ExpiredLeases, Failed int
	// Blocked counts due rows that are blocked by an earlier event of their key. They are not
	// Eligible.
	Blocked int
	// BlockedBy are the ids of some FAILED rows that block others.
	BlockedBy []string
	// FailureCauses are those of the oldest FAILED rows; see problem.FailureCauses.
	FailureCauses []string
	// EstimatedRows estimates Eligible plus Blocked once their sum reaches Cap; 0: there is no
	// estimate.
	EstimatedRows int64
	// ActiveKeys counts the keys that can be published in parallel; counting may stop at 101. It is
	// nil without ordering, or if counting timed out.
	ActiveKeys *int
	// Cap is where counting stopped: a count that equals it means "or more".
	Cap int
	// Inserted counts all inserts into the table since its statistics began, those
	// of rolled-back transactions included.
	Inserted int64
	// InDoubt counts the events that exactly-once delivery may have published twice, since the journal
	// was made.
	InDoubt int64
	// TableBytes is the size of the table on disk, with its indexes.
	TableBytes int64
	// SpareConnections is how many more connections the server, the database and the
	// role allow.
	SpareConnections int64
}
