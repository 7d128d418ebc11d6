package report

// Code is the state of a dependency. The operator turns it into a condition's reason and message.
type Code string

const (
	// OK: usable.
	OK Code = "OK"
	// Unchecked: no check has finished yet.
	Unchecked Code = "Unchecked"

	// CredentialsMissing: the Secret, or the key in it, is not there.
	CredentialsMissing Code = "CredentialsMissing"
	// CredentialsInvalid: the Secret's value is malformed.
	CredentialsInvalid Code = "CredentialsInvalid"
	// TLSTooWeak: the URI contradicts the TLS mode, or the server asks for a cleartext password without TLS.
	TLSTooWeak Code = "TLSTooWeak"
	// TLSFailed: the server's certificate was not accepted, or it speaks no TLS.
	TLSFailed Code = "TLSFailed"
	// AuthenticationFailed: the server refused user or password.
	AuthenticationFailed Code = "AuthenticationFailed"
	// Unreachable: no connection, or it broke.
	Unreachable Code = "Unreachable"

	// DatabaseMissing: the server has no database of that name.
	DatabaseMissing Code = "DatabaseMissing"
	// PoolingMismatch: a pooler in transaction mode where the resource says Session.
	PoolingMismatch Code = "PoolingMismatch"
	// ReadOnly: the server takes no writes: a standby, or a database set so.
	ReadOnly Code = "ReadOnly"
	// DatabaseFailed: the server refuses the statements for another reason.
	DatabaseFailed Code = "DatabaseFailed"

	// TableMissing: there is no table of that name, or the role cannot see it.
	TableMissing Code = "TableMissing"
	// ColumnsMissing: the table lacks the columns named in Details.
	ColumnsMissing Code = "ColumnsMissing"
	// ColumnsMistyped: the columns named in Details have an unsupported type.
	ColumnsMistyped Code = "ColumnsMistyped"
	// PermissionDenied: the role lacks a grant on the table.
	PermissionDenied Code = "PermissionDenied"

	// ColumnsUnwritable: the columns named in Details are generated, or refuse NULL.
	ColumnsUnwritable Code = "ColumnsUnwritable"
	// IDNotUnique: the ID column has no unique constraint.
	IDNotUnique Code = "IDNotUnique"
	// StatusNotAllowed: the table refuses a status of the mapping.
	StatusNotAllowed Code = "StatusNotAllowed"
	// RowSecurity: policies decide which rows the role sees.
	RowSecurity Code = "RowSecurity"
	// StatusUnmapped: claims by shard would publish rows again that a status column shows as published.
	StatusUnmapped Code = "StatusUnmapped"
	// ReplicaIdentityMissing: a publication makes PostgreSQL refuse UPDATE and DELETE.
	ReplicaIdentityMissing Code = "ReplicaIdentityMissing"
	// SequenceBehind: with ordering by key, new rows get lower numbers than rows that wait.
	SequenceBehind Code = "SequenceBehind"

	// TooEarly: a replay's failedBefore is in the future.
	TooEarly Code = "TooEarly"

	// TableOwnedBy: another fleet works on the table; nothing is claimed until it has gone.
	TableOwnedBy Code = "TableOwnedBy"
	// RelaysOfBefore: relays with an incompatible previous configuration must exit first.
	RelaysOfBefore Code = "RelaysOfBefore"
	// TableNotOwned: the session with the ownership lock has ended; the relay acquires the lock again.
	TableNotOwned Code = "TableNotOwned"

	// TopicMissing: the broker knows no topic of that name.
	TopicMissing Code = "TopicMissing"
	// TopicForbidden: the broker does not let the relay write to the topic.
	TopicForbidden Code = "TopicForbidden"
	// BrokerFailed: the broker answers and refuses for another reason.
	BrokerFailed Code = "BrokerFailed"
)

// Codes lists every code that a report may carry; a reader takes another one
// for Unchecked.
func Codes() []Code {
	return []Code{
		OK, Unchecked, CredentialsMissing, CredentialsInvalid, TLSTooWeak, TLSFailed, AuthenticationFailed, Unreachable,
		DatabaseMissing, PoolingMismatch, ReadOnly, DatabaseFailed, TableMissing, ColumnsMissing, ColumnsMistyped, PermissionDenied,
		ColumnsUnwritable, IDNotUnique, StatusNotAllowed, RowSecurity, SequenceBehind, AuditTableMissing, TooEarly,
		StatusUnmapped, ReplicaIdentityMissing,
		TableOwnedBy, RelaysOfBefore, TableNotOwned,
		TopicMissing, TopicForbidden, BrokerFailed,
	}
}

// The codes of Findings: warnings of the schema check, which do not stop a relay.
const (
	// Unlogged: a crash of the server empties the table.
	Unlogged Code = "Unlogged"
	// ShardsLocked: a session that is not a relay holds locks of shards.
	ShardsLocked Code = "ShardsLocked"
	// RowsKept: a trigger, rule or policy may prevent the deletion of published rows.
	RowsKept Code = "RowsKept"
	// ChildTables: other tables inherit from the table.
	ChildTables Code = "ChildTables"
	// SequenceUnverified: SequenceBehind cannot be detected.
	SequenceUnverified Code = "SequenceUnverified"
	// SequenceReused: the sequence is below the ids of published rows.
	SequenceReused Code = "SequenceReused"
	// IndexLimitsKeys: an index rejects the INSERT of a long key.
	IndexLimitsKeys Code = "IndexLimitsKeys"
	// VirtualKey: the key is a virtual generated column.
	VirtualKey Code = "VirtualKey"
	// SearchPathWritable: other roles may create objects on the search path of the relay role.
	SearchPathWritable Code = "SearchPathWritable"
	// ColumnsNullable: columns that a claim needs allow NULL.
	ColumnsNullable Code = "ColumnsNullable"
	// LeaseUnchecked and FailedUnchecked: a CHECK constraint is missing.
	LeaseUnchecked  Code = "LeaseUnchecked"
	FailedUnchecked Code = "FailedUnchecked"
	// IndexMissing, IndexInvalid and IndexDifferent: a statement lacks its index.
	IndexMissing   Code = "IndexMissing"
	IndexInvalid   Code = "IndexInvalid"
	IndexDifferent Code = "IndexDifferent"
	// PlanUnsuitable: the planner does not use the indexes.
	PlanUnsuitable Code = "PlanUnsuitable"
	// AuditTableMissing: FAILED rows cannot be replayed, because nothing could record it.
	AuditTableMissing Code = "AuditTableMissing"
	// DeleteDenied and ForeignKeys: retention deletes nothing.
	DeleteDenied Code = "DeleteDenied"
	ForeignKeys  Code = "ForeignKeys"
	// UpdateTriggers: row triggers run for every claim.
	UpdateTriggers Code = "UpdateTriggers"
	// RowsWithoutLease and RowsWithoutDueTime: rows that no relay takes.
	RowsWithoutLease   Code = "RowsWithoutLease"
	RowsWithoutDueTime Code = "RowsWithoutDueTime"
	// StrayLeases: waiting rows with a lease.
	StrayLeases Code = "StrayLeases"
	// RowsVanish: rows are deleted before a relay can claim them.
	RowsVanish Code = "RowsVanish"
	// AutovacuumSlow and OldSnapshot: dead rows pile up.
	AutovacuumSlow Code = "AutovacuumSlow"
	OldSnapshot    Code = "OldSnapshot"
	// AsynchronousCommit: a crash of the server forgets the last outcomes.
	AsynchronousCommit Code = "AsynchronousCommit"
)

// The codes of Notifications beside OK.
const (
	// NotHeard: LISTEN fails, or the relay's heartbeat does not arrive.
	NotHeard Code = "NotHeard"
	// NotAnnounced: LISTEN works, but inserts send no notification.
	NotAnnounced Code = "NotAnnounced"
)

// FindingCodes lists the codes of Findings, most severe first. Readers ignore other codes.
func FindingCodes() []Code {
	return []Code{
		ShardsLocked, Unlogged, ChildTables, SequenceReused, SequenceUnverified, IndexLimitsKeys,
		RowsWithoutLease, RowsWithoutDueTime, RowsVanish, IndexMissing, IndexInvalid, IndexDifferent, PlanUnsuitable,
		OldSnapshot, AutovacuumSlow, AuditTableMissing, UpdateTriggers, ForeignKeys, RowsKept, DeleteDenied, AsynchronousCommit, ColumnsNullable,
		LeaseUnchecked, FailedUnchecked, StrayLeases, VirtualKey, SearchPathWritable,
	}
}
