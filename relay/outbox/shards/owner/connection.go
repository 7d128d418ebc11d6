package owner

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// SQLFiles are the statements of a session, for review.
//
//go:embed sql/*.sql
var SQLFiles embed.FS

var (
	templates    = postgres.ParseTemplates(SQLFiles)
	sessionSQL   = templates.Render("shards_session", nil)
	heartbeatSQL = templates.Render("shards_heartbeat", nil)
	ownersSQL    = templates.Render("shards_owners", nil)
	lockSQL      = templates.Render("shards_lock", nil)
	unlockSQL    = templates.Render("shards_unlock", nil)
)

// Keys has the first of the two integer keys for each kind of advisory lock of a table. The second
// key is a shard or a session id, or 0 for Asking, Solo and FastLink.
type Keys struct{ Shard, Member, Session, Asking, Solo, FastLink int32 }

// KeysOf returns the keys of a table.
func KeysOf(t outbox.Table) Keys {
	key := func(kind string) int32 { return ownership.LockKey(kind, t) }
	return Keys{key("shard"), key("shard member"), key("shard session"), key("shard asking"), key("shard solo"), key("shard fast link")}
}

// Open starts a session on conn, which belongs to it from then on. It has no shards until Balance.
func Open(ctx context.Context, conn *pgx.Conn, config Config) (*Session, error) {
	id := int64(rand.Int32()) //nolint:gosec // It must be unique, not secret.
	s := &Session{config: config, id: id, conn: conn, socket: conn.PgConn().Conn(), isPooled: postgres.IsPooled(conn)}
	keys := config.Keys
	s.locks = locks{
		member: lock{key: keys.Member, number: id}, asking: lock{key: keys.Asking},
		solo: lock{key: keys.Solo}, busy: lock{key: keys.Solo, isShared: true},
		fastLink: lock{key: keys.FastLink, isShared: true},
	}
	if err := s.talk(ctx, s.start); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Session) start(ctx context.Context) error {
	result, err := postgres.Guard(s.conn).Query(ctx, sessionSQL, pgx.StrictNamedArgs{
		"session_key": s.config.Keys.Session, "session_id": s.id, "lease": fmt.Sprintf("%dms", s.config.Lease.Milliseconds()),
	})
	if err != nil {
		return err
	}
	var acquired bool
	err = sqlstore.ScanTargets{"now": &s.started, "acquired": &acquired, "idle_timeout": nil}.ScanOne(result)
	if err == nil && !acquired {
		return errors.New("the session id is already in use")
	}
	return err
}

// talk runs statements on the session's connection. Any error ends the session, because it is then
// unknown which locks the session holds. talk ignores the cancellation of ctx, which would be such
// an error.
func (s *Session) talk(ctx context.Context, fn func(context.Context) error) error {
	s.connMu.Lock()
	defer s.connMu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(s.config.Lease, s.config.Timeout))
	defer cancel()
	err := fn(ctx)
	if err != nil {
		s.close(ctx)
		s.config.Changed()
	}
	return err
}

// End frees the shards. It closes the socket, which also interrupts a heartbeat that waits for a
// dead server. Behind a pooler that frees nothing, so End first waits briefly for the connection
// and releases the locks.
//
//nolint:contextcheck,nolintlint // The release has its own timeout. contextcheck reads this line itself, so it seems unused.
func (s *Session) End() {
	s.ended.Store(true)
	if !s.isPooled {
		_ = s.socket.Close()
		return
	}
	defer time.AfterFunc(postgres.ReleaseTimeout, func() { _ = s.socket.Close() }).Stop()
	s.connMu.Lock()
	defer s.connMu.Unlock()
	s.close(context.Background())
}

// close requires connMu.
func (s *Session) close(ctx context.Context) {
	s.ended.Store(true)
	postgres.Release(ctx, s.conn)
	_ = s.socket.Close()
}

// Owners is the result of shards_owners.sql.
type Owners struct {
	Now                      time.Time
	Members, Taken, Sessions []int64
}

// ReadOwners lists the relays that want shards, and the shards that have an owner.
func ReadOwners(ctx context.Context, q postgres.Querier, keys Keys) (Owners, error) {
	result, err := q.Query(ctx, ownersSQL, pgx.StrictNamedArgs{
		"member_key":  keys.Member,
		"shard_key":   keys.Shard,
		"session_key": keys.Session,
	})
	if err != nil {
		return Owners{}, err
	}
	return pgx.CollectOneRow(result, pgx.RowToStructByName[Owners])
}

// Heartbeat restarts the lease.
func (s *Session) Heartbeat(ctx context.Context) error {
	return s.talk(ctx, func(ctx context.Context) error {
		_, err := s.heartbeat(ctx, false, nil, nil)
		return err
	})
}

// signs are the result of shards_heartbeat.sql.
type signs struct {
	HasBecomeSolo, HasOtherSolo bool
	// IsAsked is set if another relay lacks shards. HasVacancy is set if a shard has lost its owner,
	// or a member has left.
	IsAsked, HasVacancy bool
}

// heartbeat restarts the lease, and checks whether any of the given shard locks or member locks has
// become free. They must be those of other relays, because the session's own locks would always
// seem free to it.
func (s *Session) heartbeat(ctx context.Context, wantsSolo bool, shards, members []int64) (seen signs, err error) {
	sent, keys := time.Now(), s.config.Keys
	args := pgx.StrictNamedArgs{
		"wants_solo": wantsSolo, "solo_key": keys.Solo, "asking_key": keys.Asking,
		"shard_key": keys.Shard, "shards": shards, "member_key": keys.Member, "members": members,
	}
	err = postgres.Guard(s.conn).QueryRow(ctx, heartbeatSQL, args).
		Scan(&seen.HasBecomeSolo, &seen.HasOtherSolo, &seen.IsAsked, &seen.HasVacancy)
	if err == nil {
		s.mu.Lock()
		s.confirmedAt = sent
		s.mu.Unlock()
	}
	return seen, err
}

// lock is one of a session's advisory locks. It is guarded by Session.connMu.
type lock struct {
	key              int32
	number           int64
	isShared, isHeld bool
}

// set takes or releases a lock. Taking it fails while another relay's heartbeat tries the same
// lock, so callers repeat it with every balance.
func (s *Session) set(ctx context.Context, l *lock, isWanted bool) error {
	if l.isHeld == isWanted {
		return nil
	}
	sql := unlockSQL
	if isWanted {
		sql = lockSQL
	}
	changed, err := s.changeLocks(ctx, sql, l.key, l.isShared, []int64{l.number})
	l.isHeld = isWanted && len(changed) > 0
	return err
}

func (s *Session) changeLocks(ctx context.Context, sql string, key int32, isShared bool, ids []int64) (changed []int64, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	result, err := postgres.Guard(s.conn).Query(ctx, sql, pgx.StrictNamedArgs{"key": key, "shared": isShared, "numbers": ids})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(result, pgx.RowTo[int64])
}
