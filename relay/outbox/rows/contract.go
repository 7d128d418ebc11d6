package rows

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// contractVersion has to rise with a release whose statements cannot claim beside
// those of the release before.
const contractVersion = 1

// Contract is a number for what relays must have in common to claim side by side:
// the table, what tells a claimed row from others, and the order. What is published,
// where, and how fast, is no part of it.
func (c Config) Contract() uint32 {
	m := c.Mapping
	terms := []string{
		strconv.Itoa(contractVersion), c.Table.Schema, c.Table.Name, m.ID, m.PartitionKey,
		m.Status, m.Ready, m.InProgress, m.Sent, m.Failed,
		m.Generation, m.ClaimToken, m.Attempts, m.LeaseUntil, m.NextAttemptAt,
	}
	if c.Order.ByKey {
		terms = append(terms, "by key", m.Key, m.Order(), strconv.FormatBool(c.Order.Halt))
	}
	sum := sha256.Sum256([]byte(strings.Join(terms, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}

// signed is a token that begins with its contract, so that the table says which
// claims others have made.
func signed(token uuid.UUID, contract uint32) uuid.UUID {
	binary.BigEndian.PutUint32(token[:], contract)
	return token
}

// ClaimedUntil says until when claims are alive, at the latest, that relays with
// another contract have made, and what time it is, both on the database's clock;
// zero: there are none. A table without a token does not say who has made a claim:
// there all of them count, if others are known to have claimed.
func (c Config) ClaimedUntil(ctx context.Context, q outbox.Querier, known bool) (now, until time.Time, err error) {
	shape, err := outbox.ReadShape(ctx, q, c.Table)
	if err != nil {
		return now, until, err
	}
	look := c.sqlValues(Layout{Shape: shape}).render("claimed_until")
	found, err := q.Query(ctx, look.sql, look.args(pgx.NamedArgs{"contract": fmt.Sprintf("%08x", c.Contract()), "count_all": known})...)
	if err != nil {
		return now, until, fmt.Errorf("look for claims of others: %w", err)
	}
	var latest pgtype.Timestamptz
	err = columns{"now": &now, "until": &latest}.scanOne(found)
	if err != nil {
		return now, until, fmt.Errorf("look for claims of others: %w", err)
	}
	return now, latest.Time, nil
}
