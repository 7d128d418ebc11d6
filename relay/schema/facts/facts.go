// Package facts reads what the schema check knows of a table: its definition, the role's
// privileges, and how PostgreSQL answers the statements of relays. It judges nothing, and commits
// nothing.
//
// A check reads in stages, because a relay stops at its first blocking finding, and because some
// reads need a table that works. Each stage is a function that takes Facts and returns a copy with
// further fields. No field changes once it has been read.
//
// Constraints and index definitions are evaluated over synthetic rows instead of being parsed, so
// the result does not depend on how PostgreSQL prints an expression.
package facts

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Facts describe one table at one time. The fields are grouped by the function that reads them, in
// the order of a check. Copies share their maps and slices, so no code may write to those.
type Facts struct {
	Outbox
	Caller Caller

	// Server holds the session's role and settings. ReadServer fills it.
	Server Server
	// Standbys is the state of synchronous replication. ReadStandbys fills it.
	Standbys postgres.Standbys

	// Own holds the relayfleet_* tables that relays need beside the outbox ("own tables"), by name.
	// ReadOwnTables fills it.
	Own map[string]OwnTable
	// PlacementNotes tell the user why a relayfleet_* table will not be in the expected schema.
	PlacementNotes []string

	// Relation, Leaves and Restrictions describe the table, its partitions and its row security.
	// ReadTable fills them.
	Relation     Relation
	Leaves       []Leaf
	Restrictions []Restriction

	// Definition holds the columns, indexes and constraints. ReadDefinition fills it.
	Definition

	// NeedsRetentionPolicy says that the table must not be changed until the user has chosen
	// whether relays delete its rows. ReadRetentionNeed sets it.
	NeedsRetentionPolicy bool

	// SuggestedColumns are the columns that schema suggest would take for MissingInputs, by
	// role. Package suggest reads them.
	SuggestedColumns map[string]string

	// ValidStatuses and InvalidStatuses are read by ReadStatuses: the mapped statuses that the
	// column's type accepts, and the others.
	ValidStatuses, InvalidStatuses []string

	// Refusals are the statements that PostgreSQL has refused in TryStatements. Contention is the
	// error if a lock or overload has ended those trials early.
	Refusals   []Refusal
	Contention error

	// Destinations is the table that records where outboxes are published to. ReadDestinations
	// fills it.
	Destinations Destinations

	// Related holds the grants, foreign keys and triggers around the table. ReadRelated fills it.
	Related Related

	// Numbers are the mapped columns that a sequence fills, and OrderSequence is the sequence of
	// the column that orders rows. ReadNumbers reads both. Unlike Layout.Sequence, OrderSequence is
	// also read without ordering by key.
	Numbers       []Number
	OrderSequence sqlstore.Sequence

	// MissingIndexes are the indexes that relays need and that have no valid equivalent.
	// CompareIndexes finds them.
	MissingIndexes []sqlstore.Index
	// UsesPlainKeys says that relays use indexes on the key itself instead of its hash.
	UsesPlainKeys bool

	// Queue summarizes the rows that wait to be published. ReadQueue fills it.
	Queue Queue

	// WakeTrigger is the state of the trigger that wakes relays, and DeniedFunctions are its
	// functions that some writer may not call. ReadWakeTrigger fills both.
	WakeTrigger     WakeTrigger
	DeniedFunctions []DeniedFunction
}

// Caller says whose session reads the facts. The zero value is a user who checks the table with the
// relays' role.
type Caller struct {
	// IsRelay is true if a relay runs the check, and false for a command such as schema check.
	IsRelay bool
	// IsWaiting is true for a relay that claims nothing until the check has passed. It needs only the
	// first blocking finding.
	IsWaiting bool
	// HasStarted is true for a relay whose check has passed at least once.
	HasStarted bool
	// IsOwner is true for schema apply, which connects as the table's owner. The session's
	// privileges then decide where relayfleet_* tables are created, and say nothing about the
	// relays' role.
	IsOwner bool
	// PrefersOwnSchema asks for missing relayfleet_* tables to be created in a separate schema
	// (--own-schema).
	PrefersOwnSchema bool
	// RelayRole is the role to which schema apply grants what relays need (--role), or empty.
	RelayRole string
}

// IsUser says whether a user runs the check, and not a relay or schema apply. A user wants to see
// every problem before a relay runs into it.
func (c Caller) IsUser() bool { return !c.IsRelay && !c.IsOwner }

// IsPeriodic is true for the check that a relay repeats while it works.
func (c Caller) IsPeriodic() bool { return c.IsRelay && !c.IsWaiting }

// Stage reads further facts, and returns a copy of f that has them.
type Stage func(ctx context.Context, db *Session, f Facts) (Facts, error)

// Outbox is a table as the settings describe it. Its methods need no database.
type Outbox struct {
	Table   outbox.Table
	Mapping outbox.Mapping
	Use     Use
}

// Use lists the features that the table must support.
type Use struct {
	// Order is how claims are ordered.
	Order sqlstore.Order
	// Retention is nil if published rows are kept.
	Retention *sqlstore.Retention
	// DeletesByDefault says that the user has not chosen Retention.
	DeletesByDefault bool
	// Pooling is how the database is reached; unset: settings.PoolingSession.
	Pooling settings.Pooling
	// Preset names the preset that the mapping is based on.
	Preset string
	// Topic is the topic of the settings, or empty.
	Topic string
	// OmitsStatus says that the settings map the status column to "", which asks for claims by shard
	// on any table.
	OmitsStatus bool
	// WakeTrigger says that relays use the trigger relayfleet_wake if the table has it.
	WakeTrigger bool
	// ExactlyOnce says that relays keep a journal. Only claims by shard can.
	ExactlyOnce bool
	// ProtectsDestination says that relays record their destination.
	ProtectsDestination bool
}

// NeedsWakeTrigger says whether a table should get the trigger relayfleet_wake. Relays need a
// session to use it.
func (u Use) NeedsWakeTrigger() bool {
	return u.WakeTrigger && u.Pooling != settings.PoolingTransaction
}

// Store returns the configuration of the table's store.
func (o Outbox) Store() rows.Config {
	return rows.Config{Table: o.Table, Mapping: o.Mapping, Order: o.Use.Order, Retention: o.Use.Retention, ExactlyOnce: o.Use.ExactlyOnce}
}

// StoreSQL gives the checks the statements and indexes that relays use. Claims by shard and claims
// in rows each implement it.
type StoreSQL interface {
	Indexes(sqlstore.Layout) []sqlstore.Index
	PlanChecks(sqlstore.Layout) []sqlstore.PlanCheck
	Statements(l sqlstore.Layout, batchSize int) []sqlstore.Statement
	SequenceQueries(sqlstore.Layout) (position, behind string)
}

// StoreSQL returns the statements and indexes of the store that serves the mapping.
func (o Outbox) StoreSQL() StoreSQL {
	if o.Mapping.ByShard() {
		return shards.Config(o.Store())
	}
	return o.Store()
}

// DeletesAtOnce says whether relays delete a row as soon as it is published, instead of marking it
// as sent.
func (o Outbox) DeletesAtOnce() bool {
	return o.Mapping.ByShard() && o.Use.Retention != nil && o.Use.Retention.Window == 0
}

// OwnTableNames lists the relayfleet_* tables that relays need with these settings. It leaves out
// the table of destinations, which is optional.
func (o Outbox) OwnTableNames() (names []string) {
	if o.Mapping.ByShard() {
		names = append(names, sqlstore.CrashTableName)
	}
	if o.Mapping.RecordsFailed() {
		names = append(names, sqlstore.AuditTableName)
	}
	if o.Mapping.ByShard() && o.Use.ExactlyOnce {
		names = append(names, sqlstore.JournalTableName)
	}
	return names
}

// Statuses returns the statuses that the mapping names.
func (o Outbox) Statuses() []string {
	var values []string
	for _, v := range []string{o.Mapping.Ready, o.Mapping.InProgress, o.Mapping.Sent, o.Mapping.Failed} {
		if v != "" {
			values = append(values, v)
		}
	}
	return values
}

// UniqueKey lists the quoted columns that identify a row.
func (o Outbox) UniqueKey() string {
	m := o.Mapping
	if m.PartitionKey == "" || m.PartitionKey == m.ID {
		return quoted(m.ID)
	}
	return quoted(m.ID) + ", " + quoted(m.PartitionKey)
}
