package ownership

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// lockKind is hashed into a lock's key, so relays of all versions must agree on these strings.
type lockKind string

const (
	fleetLock      lockKind = "fleet"
	configHashLock lockKind = "contract" // Part of the lock key, which all releases must share.
	sessionLock    lockKind = "session"
	claimLock      lockKind = "claim"
	mutexLock      lockKind = "door"
	rivalLock      lockKind = "rival"
)

// key is the first half of an advisory lock's identifier.
func key(kind lockKind, t outbox.Table) uint32 {
	sum := sha256.Sum256([]byte(strings.Join([]string{"relayfleet", string(kind), t.Schema, t.Name}, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}

// LockKey is the first half of the identifiers of a table's advisory locks of one kind.
func LockKey(kind string, t outbox.Table) int32 { return signed(key(lockKind(kind), t)) }

// signed converts to the int4 that the advisory lock functions take.
func signed(half uint32) int32 { return int32(half) } //nolint:gosec // The same bits are wanted.

// lock is an advisory lock of another session.
type lock struct {
	pid   int32
	kind  lockKind
	value uint32
}

// lockHolders summarizes the locks of other sessions.
type lockHolders struct {
	// fleet is the tag of another fleet that owns the table, or nil.
	fleet *uint32
	// otherConfigHash: relays of this fleet own the table with another config hash.
	otherConfigHash bool
	// peers: relays of this fleet own the table with the same config hash.
	peers bool
	// orphanedClaim: a relay that lost or is losing ownership is still claiming.
	orphanedClaim bool
}

func summarizeLocks(locks []lock, fleet, configHash uint32) lockHolders {
	var o lockHolders
	inFleet := map[int32]bool{}
	for _, l := range locks {
		switch {
		case l.kind != fleetLock:
		case l.value == fleet:
			inFleet[l.pid] = true
		case o.fleet == nil || l.value < *o.fleet: // The lowest tag, so that the report is stable.
			o.fleet = &l.value
		}
	}
	for _, l := range locks {
		if l.kind == configHashLock && inFleet[l.pid] {
			o.peers = o.peers || l.value == configHash
			o.otherConfigHash = o.otherConfigHash || l.value != configHash
		}
	}
	hasKnownHolder := o.fleet != nil || o.peers || o.otherConfigHash
	o.orphanedClaim = len(locks) > 0 && !hasKnownHolder
	return o
}

// RelatedTables returns the tables that share rows with t, including t, and the root of their
// partition tree.
func RelatedTables(ctx context.Context, q postgres.Querier, t outbox.Table) (all []outbox.Table, root outbox.Table, err error) {
	type row struct {
		outbox.Table
		IsRoot bool
	}
	found, err := queryRows[row](ctx, q, "ownership_related_tables", pgx.StrictNamedArgs{"schema": t.Schema, "table": t.Name})
	for _, related := range found {
		all = append(all, related.Table)
		if related.IsRoot {
			root = related.Table
		}
	}
	if err == nil && len(all) == 0 {
		err = &problem.Problem{Code: problem.TableMissing, Err: errors.New("there is no such table")}
	}
	return all, root, err
}

// readLocks returns the locks that other sessions hold on any of the tables.
func readLocks(ctx context.Context, q postgres.Querier, tables []outbox.Table) (locks []lock, err error) {
	kinds := map[uint32]lockKind{}
	for _, t := range tables {
		for _, kind := range []lockKind{fleetLock, configHashLock, sessionLock, claimLock} {
			kinds[key(kind, t)] = kind
		}
	}
	type row struct {
		PID        int32
		Key, Value uint32
	}
	found, err := queryRows[row](ctx, q, "ownership_locks", pgx.StrictNamedArgs{"keys": slices.Collect(maps.Keys(kinds))})
	for _, l := range found {
		locks = append(locks, lock{pid: l.PID, kind: kinds[l.Key], value: l.Value})
	}
	return locks, err
}
