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
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// claimProtocolVersion has to rise with a release whose statements cannot claim beside
// those of the release before.
const claimProtocolVersion = 1

// ConfigHash is a hash of the settings that relays must share to claim side by side: table, claim
// columns, ordering and key encoding.
func (c Config) ConfigHash() uint32 {
	m := c.Mapping
	terms := []string{
		strconv.Itoa(claimProtocolVersion), c.Table.Schema, c.Table.Name, m.ID, m.PartitionKey,
		m.Status, m.Ready, m.InProgress, m.Sent, m.Failed,
		m.Generation, m.ClaimToken, m.Attempts, m.LeaseUntil, m.NextAttemptAt,
	}
	if c.Order.ByKey {
		terms = append(terms, "by key", m.Key, m.Order(), strconv.FormatBool(c.Order.Halt))
	}
	terms = append(terms, sqlstore.FilterTerms(m)...)
	terms = append(terms, sqlstore.KeyTerms(c.KeyFormat)...)
	sum := sha256.Sum256([]byte(strings.Join(terms, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}

// withConfigHash puts the config hash at the start of a token, so that claims of another
// configuration can be recognised.
func withConfigHash(token uuid.UUID, configHash uint32) uuid.UUID {
	binary.BigEndian.PutUint32(token[:], configHash)
	return token
}

// ClaimedUntil returns the database's time, and when the last lease of a claim with another config
// hash expires, or zero. A table without tokens does not record the config hash of a claim. In such
// a table, every claim is treated as one with another hash if known is set, and none otherwise.
// known says that the caller has seen relays of another fleet or config hash.
func (c Config) ClaimedUntil(ctx context.Context, q postgres.Querier, known bool) (now, until time.Time, err error) {
	shape, err := outbox.ReadColumns(ctx, q, c.Table)
	if err != nil {
		return now, until, err
	}
	stmt := c.dialect().Render("claimed_until", sqlstore.Layout{Columns: shape})
	args := pgx.NamedArgs{"config_hash": fmt.Sprintf("%08x", c.ConfigHash()), "count_all": known}
	found, err := q.Query(ctx, stmt.SQL, stmt.Args(args)...)
	if err != nil {
		return now, until, fmt.Errorf("look for claims of others: %w", err)
	}
	var latest pgtype.Timestamptz
	err = sqlstore.ScanTargets{"now": &now, "until": &latest}.ScanOne(found)
	if err != nil {
		return now, until, fmt.Errorf("look for claims of others: %w", err)
	}
	return now, latest.Time, nil
}
