// Package outboxtest is the suite for claims in rows, which runs on every table that supports them. It contains no
// SQL: it reads and changes rows through a Table. Package conformance has the suite that every store must pass.
package outboxtest

import (
	"context"
	"testing"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Store mirrors the interface that the pipeline requires of an outbox.
type Store interface {
	Claim(ctx context.Context, ask event.ClaimRequest) (event.Batch, error)
	Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (event.RowCounts, error)
	Renew(ctx context.Context, b event.Batch) (event.RowCounts, error)
	Release(ctx context.Context, b event.Batch, events []int, mode event.ReleaseMode) (event.RowCounts, error)
	Backlog(ctx context.Context) (event.Backlog, error)
}

// Lease is the lease that the stores of a Table must use. It is so long that only the suite expires it.
const Lease = 10 * time.Minute

// Capabilities lists the optional features of a table.
type Capabilities struct {
	event.Capabilities
	// HasGeneration is true if the table counts claims.
	HasGeneration bool
	// HasLastError is true if the table stores the last error.
	HasLastError bool
}

// Table is an outbox for one run of the suite.
type Table interface {
	// Capabilities are the same for all tables of one kind.
	Capabilities() Capabilities
	// Disturbances lists the concurrent changes that are possible on this table.
	Disturbances() []Disturbance
	// Store opens one more store, as one more relay would.
	Store(t *testing.T) Store
	// Empty removes all events.
	Empty(t *testing.T)
	// Insert commits n due events and returns their IDs, oldest first.
	Insert(t *testing.T, n int) []string
	// Look reads the row of an event.
	Look(t *testing.T, id string) Row
	// Disturb changes the row of an event, as another relay or the application would.
	Disturb(t *testing.T, id string, d Disturbance)
	// Lock holds an event in an open transaction until unlock is called.
	Lock(t *testing.T, id string) (unlock func())
}

// Row is the stored state of an event.
type Row struct {
	Status     Status
	Generation int64
	Attempts   int
	// DueIn is the time until the event is due or, if it is claimed, until its lease expires.
	DueIn time.Duration
	Error string
	// All is the whole row as text, to detect any change.
	All string
}

// Status is the state of an event, whatever a table calls it.
type Status string

// The states.
const (
	Ready      Status = "READY"
	InProgress Status = "INPROGRESS"
	Sent       Status = "SENT"
	Failed     Status = "FAILED"
)

// Disturbance is a concurrent change to a claimed row. Each one violates exactly one condition of the guard.
type Disturbance string

// The disturbances.
const (
	LeaseEnded        Disturbance = "lease has ended"
	AnotherGeneration Disturbance = "another generation"
	AnotherToken      Disturbance = "another token"
	AlreadySent       Disturbance = "already sent"
	AlreadyReady      Disturbance = "already ready"
	// Consumed means that a consumer has set a status of its own.
	Consumed Disturbance = "taken by a consumer"
	Removed  Disturbance = "removed"
)
