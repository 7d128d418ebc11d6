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
)

// subject is what a lock says something of.
type subject string

const (
	ofFleet    subject = "fleet"
	ofContract subject = "contract"
	ofSession  subject = "session"
	ofClaim    subject = "claim"
	ofDoor     subject = "door"
)

// key is the first half of a lock's key: the same for everybody who names the table.
func key(s subject, t outbox.Table) uint32 {
	sum := sha256.Sum256([]byte(strings.Join([]string{"relayfleet", string(s), t.Schema, t.Name}, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}

// signed is a half of a key as PostgreSQL's functions take it.
func signed(half uint32) int32 { return int32(half) } //nolint:gosec // The same bits are wanted.

// lock is one that somebody else holds.
type lock struct {
	pid     int32
	subject subject
	value   uint32
}

// others are what the locks say of everybody else.
type others struct {
	// fleet is another fleet that has the table; nil: none.
	fleet *uint32
	// before: relays of this fleet have it, with another contract.
	before bool
	// peers: relays of this fleet have it, with the same contract.
	peers bool
	// remains: somebody who has lost it, or is about to, is still claiming.
	remains bool
}

// read is for a relay of a fleet with a contract.
func read(locks []lock, fleet, contract uint32) others {
	var o others
	isOurs := map[int32]bool{}
	for _, l := range locks {
		switch {
		case l.subject != ofFleet:
		case l.value == fleet:
			isOurs[l.pid] = true
		case o.fleet == nil || l.value < *o.fleet: // Of several always the same.
			o.fleet = &l.value
		}
	}
	for _, l := range locks {
		if l.subject == ofContract && isOurs[l.pid] {
			o.peers = o.peers || l.value == contract
			o.before = o.before || l.value != contract
		}
	}
	o.remains = len(locks) > 0 && o.fleet == nil && !o.peers && !o.before
	return o
}

// relatedTables returns the tables that share rows with t, including t, and the root of their partition tree.
func relatedTables(ctx context.Context, q outbox.Querier, t outbox.Table) (all []outbox.Table, root outbox.Table, err error) {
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
		err = &outbox.Problem{Code: outbox.TableMissing, Err: errors.New("there is no such table")}
	}
	return all, root, err
}

// readLocks returns the locks that other sessions hold on any of the tables.
func readLocks(ctx context.Context, q outbox.Querier, tables []outbox.Table) (locks []lock, err error) {
	kinds := map[uint32]subject{}
	for _, t := range tables {
		for _, kind := range []subject{ofFleet, ofContract, ofSession, ofClaim} {
			kinds[key(kind, t)] = kind
		}
	}
	type row struct {
		PID        int32
		Key, Value uint32
	}
	found, err := queryRows[row](ctx, q, "ownership_locks", pgx.StrictNamedArgs{"keys": slices.Collect(maps.Keys(kinds))})
	for _, l := range found {
		locks = append(locks, lock{pid: l.PID, subject: kinds[l.Key], value: l.Value})
	}
	return locks, err
}
