package report

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// Code is problem.Code.
type Code = problem.Code

// These names belong to package problem.
var (
	OK                     = problem.OK
	Unchecked              = problem.Unchecked
	CauseUnknown           = problem.CauseUnknown
	Sessions               = problem.Sessions
	SessionDetail          = problem.SessionDetail
	PreparedDetail         = problem.PreparedDetail
	CredentialsMissing     = problem.CredentialsMissing
	CredentialsInvalid     = problem.CredentialsInvalid
	TLSTooWeak             = problem.TLSTooWeak
	TLSFailed              = problem.TLSFailed
	AuthenticationFailed   = problem.AuthenticationFailed
	Unreachable            = problem.Unreachable
	DatabaseMissing        = problem.DatabaseMissing
	PoolingMismatch        = problem.PoolingMismatch
	ReadOnly               = problem.ReadOnly
	DatabaseFailed         = problem.DatabaseFailed
	TableMissing           = problem.TableMissing
	ColumnsMissing         = problem.ColumnsMissing
	ColumnsMistyped        = problem.ColumnsMistyped
	PermissionDenied       = problem.PermissionDenied
	ColumnsUnwritable      = problem.ColumnsUnwritable
	IDNotUnique            = problem.IDNotUnique
	StatusNotAllowed       = problem.StatusNotAllowed
	RowSecurity            = problem.RowSecurity
	SequenceBehind         = problem.SequenceBehind
	StatusUnmapped         = problem.StatusUnmapped
	ReplicaIdentityMissing = problem.ReplicaIdentityMissing
	TooEarly               = problem.TooEarly
	DiscardRefused         = problem.DiscardRefused
	TableOwnedBy           = problem.TableOwnedBy
	RelaysOfBefore         = problem.RelaysOfBefore
	TableNotOwned          = problem.TableNotOwned
	TopicMissing           = problem.TopicMissing
	TopicForbidden         = problem.TopicForbidden
	BrokerFailed           = problem.BrokerFailed
	NotARegistry           = problem.NotARegistry
	SubjectMissing         = problem.SubjectMissing
	SchemaUnusable         = problem.SchemaUnusable
	SubjectUnavailable     = problem.SubjectUnavailable
	WakeUpDenied           = problem.WakeUpDenied
	StatementRefused       = problem.StatementRefused
	StandbyMissing         = problem.StandbyMissing
	DefaultGrants          = problem.DefaultGrants
	TableSubscribed        = problem.TableSubscribed
	ShardsLocked           = problem.ShardsLocked
	SecondJournal          = problem.SecondJournal
	Unlogged               = problem.Unlogged
	ChildTables            = problem.ChildTables
	ManyPartitions         = problem.ManyPartitions
	SequenceReused         = problem.SequenceReused
	SequenceUnverified     = problem.SequenceUnverified
	IndexLimitsKeys        = problem.IndexLimitsKeys
	RowsWithoutLease       = problem.RowsWithoutLease
	RowsWithoutDueTime     = problem.RowsWithoutDueTime
	RowsVanish             = problem.RowsVanish
	IndexMissing           = problem.IndexMissing
	IndexInvalid           = problem.IndexInvalid
	IndexDifferent         = problem.IndexDifferent
	PlanUnsuitable         = problem.PlanUnsuitable
	OldSnapshot            = problem.OldSnapshot
	AutovacuumSlow         = problem.AutovacuumSlow
	AuditTableMissing      = problem.AuditTableMissing
	UpdateTriggers         = problem.UpdateTriggers
	ForeignKeys            = problem.ForeignKeys
	RowsKept               = problem.RowsKept
	DeleteDenied           = problem.DeleteDenied
	AsynchronousCommit     = problem.AsynchronousCommit
	ColumnsNullable        = problem.ColumnsNullable
	LeaseUnchecked         = problem.LeaseUnchecked
	FailedUnchecked        = problem.FailedUnchecked
	StrayLeases            = problem.StrayLeases
	VirtualKey             = problem.VirtualKey
	SearchPathWritable     = problem.SearchPathWritable
	RelaysPoll             = problem.RelaysPoll
	RowsHidden             = problem.RowsHidden
	ShardWithoutOwner      = problem.ShardWithoutOwner
	RowsNotServed          = problem.RowsNotServed
	TableUnusable          = problem.TableUnusable
	NotHeard               = problem.NotHeard
	NotAnnounced           = problem.NotAnnounced
	Codes                  = problem.HealthCodes
	FindingCodes           = problem.WarningCodes
	StallCodes             = problem.NotPublishingCodes
)

// These names belong to package problem.
const (
	DetailURI              = problem.DetailURI
	DetailUsername         = problem.DetailUsername
	DetailPassword         = problem.DetailPassword
	DetailCA               = problem.DetailCA
	DetailCertificate      = problem.DetailCertificate
	DetailKey              = problem.DetailKey
	DetailClientSecret     = problem.DetailClientSecret
	DetailToken            = problem.DetailToken
	DetailTokenCA          = problem.DetailTokenCA
	DetailTokenEndpoint    = problem.DetailTokenEndpoint
	DetailIdentity         = problem.DetailIdentity
	DetailNoSubjectAltName = problem.DetailNoSubjectAltName
	DetailParameterPrefix  = problem.DetailParameterPrefix
	DetailCrashes          = problem.DetailCrashes
	DetailJournal          = problem.DetailJournal
	DetailDelete           = problem.DetailDelete
	DetailConstraint       = problem.DetailConstraint
	MaxSessions            = problem.MaxSessions
)

// Problem is the error of a dependency, with the code that a report gives for it. Its text holds no secret.
type Problem struct {
	Code Code
	// Details name the affected credentials, if known.
	Details []string
	// Err is the cause.
	Err error
}

func (p *Problem) Error() string { return fmt.Sprintf("%s: %v", p.Code, p.Err) }

func (p *Problem) Unwrap() error { return p.Err }
