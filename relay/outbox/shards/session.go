package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// lockKeys are the first halves of a table's advisory locks. The second is a shard or a session id.
type lockKeys struct{ shard, member, session int32 }

func newLockKeys(t outbox.Table) lockKeys {
	return lockKeys{ownership.LockKey("shard", t), ownership.LockKey("shard member", t), ownership.LockKey("shard session", t)}
}

// LockKeys returns the first halves of the locks on a table's shards, and of the lock that each relay holds with them.
func LockKeys(t outbox.Table) (shard, session int32) {
	keys := newLockKeys(t)
	return keys.shard, keys.session
}

// session holds the relay's advisory locks and all that it knows about its shards.
type session struct {
	id   int64
	keys lockKeys
	// started and firstStarted are the database's times of this session and of the relay's first.
	started, firstStarted time.Time
	ended                 atomic.Bool
	socket                net.Conn

	// talking guards conn. It is taken before mu.
	talking  sync.Mutex
	conn     *pgx.Conn
	isMember atomic.Bool

	// maintaining keeps the shards from being given up while Maintain writes to them. It is taken before mu.
	maintaining sync.Mutex

	mu sync.Mutex
	// confirmedAt is when the last answered heartbeat was sent. The server counts the lease from a later moment.
	confirmedAt time.Time
	claimedAt   time.Time
	shards      [Count]shard
	watermark   watermark
	// sequenceEpoch rises whenever the sequence may have been reset, so that numbers can repeat.
	sequenceEpoch int
	// nextComparison is when a claim compares the sequence with all unpublished rows again.
	nextComparison time.Time
	// The next search below the positions covers shardsPerSearch shards, starting with nextSearched.
	shardsPerSearch int
	nextSearched    int64
	// pendingRemoval rows are published, but could be neither deleted nor marked.
	pendingRemoval []row
	// hasDelayed is from the last claim. nextKey is where the search for unblocked keys goes on.
	hasDelayed bool
	nextKey    int64
	// readSequenceFirst follows a timeout: the next claim scans nothing and only reads the sequence's position, which scanEnd needs.
	readSequenceFirst bool
	// tookRetries makes claims alternate between retries and queued rows.
	tookRetries bool
	// rowsFit limits claims while payloads are large or reads are slow; 0: no limit.
	rowsFit int
	// byPrimaryKeyUntil suspends settle_sent.sql after it has missed rows.
	byPrimaryKeyUntil time.Time
}

var (
	sessionSQL = templates.Render("shards_session", nil)
	ownersSQL  = templates.Render("shards_owners", nil)
	lockSQL    = templates.Render("shards_lock", nil)
	unlockSQL  = templates.Render("shards_unlock", nil)
)

func (s *Store) liveSession() *session {
	if session := s.session.Load(); session != nil && !session.ended.Load() {
		return session
	}
	return nil
}

// connect returns the session, or opens one.
func (s *Store) connect(ctx context.Context) (*session, error) {
	s.connecting.Lock()
	defer s.connecting.Unlock()
	if session := s.liveSession(); session != nil {
		return session, nil
	}
	conn, err := s.DB().Connect(ctx)
	if err != nil {
		s.DB().Reconnect() // The pool's idle connections may be using up a connection limit.
		return nil, err
	}
	session := newSession(s.config.Table)
	session.conn, session.socket = conn, conn.PgConn().Conn()
	if err := s.talk(ctx, session, func(ctx context.Context) error { return session.start(ctx, s.config.Lease) }); err != nil {
		return nil, err
	}
	s.firstSession = cmp.Or(s.firstSession, session.started)
	session.firstStarted = s.firstSession
	s.session.Store(session)
	return session, nil
}

func newSession(table outbox.Table) *session {
	id := int64(rand.Int32()) //nolint:gosec // It must be unique, not secret.
	s := &session{id: id, keys: newLockKeys(table), nextKey: math.MinInt64, shardsPerSearch: Count}
	for i := range s.shards {
		s.shards[i].id = int64(i)
	}
	s.forgetPositions()
	return s
}

func (s *session) start(ctx context.Context, lease time.Duration) error {
	result, err := s.conn.Query(ctx, sessionSQL, pgx.StrictNamedArgs{
		"session_key": s.keys.session, "session_id": s.id, "lease": fmt.Sprintf("%dms", lease.Milliseconds()),
	})
	if err != nil {
		return err
	}
	var acquired bool
	err = sqlstore.Columns{"now": &s.started, "acquired": &acquired, "idle_timeout": nil}.ScanOne(result)
	if err == nil && !acquired {
		return errors.New("the session id is already in use")
	}
	return err
}

// talk runs statements on the session. Any error ends it, because its locks are unknown then. A cancellation would too,
// so it is ignored.
func (s *Store) talk(ctx context.Context, session *session, fn func(context.Context) error) error {
	session.talking.Lock()
	defer session.talking.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(s.config.Lease, s.ResponseTimeout()))
	defer cancel()
	err := fn(ctx)
	if err != nil {
		session.end()
		s.signal()
	}
	return err
}

// End closes the session, which frees the shards. The next claim opens another.
func (s *Store) End() {
	if session := s.session.Load(); session != nil {
		session.end()
	}
}

// end closes the socket, which also interrupts a heartbeat that waits for a dead server.
func (s *session) end() {
	if !s.ended.Swap(true) {
		_ = s.socket.Close()
	}
}

// owners is the result of shards_owners.sql.
type owners struct {
	Now            time.Time
	Members, Taken []int64
}

func readOwners(ctx context.Context, q outbox.Querier, keys lockKeys) (owners, error) {
	result, err := q.Query(ctx, ownersSQL, pgx.StrictNamedArgs{"member_key": keys.member, "shard_key": keys.shard})
	if err != nil {
		return owners{}, err
	}
	return pgx.CollectOneRow(result, pgx.RowToStructByName[owners])
}

func (s *session) heartbeat(ctx context.Context) (owners, error) {
	sent := time.Now()
	found, err := readOwners(ctx, s.conn, s.keys)
	if err == nil {
		s.mu.Lock()
		s.confirmedAt = sent
		s.mu.Unlock()
	}
	return found, err
}

// leaseLeft takes the earlier end of two clocks: the monotonic one stands still while the machine is suspended.
func (s *session) leaseLeft(now time.Time, lease time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lease - max(0, now.Sub(s.confirmedAt), now.Round(0).Sub(s.confirmedAt.Round(0)))
}

// Renew restarts the lease of all shards. The events of b count as stale if their session has ended.
func (s *Store) Renew(ctx context.Context, b event.Batch) (event.RowCounts, error) {
	claim, err := claimOf(b)
	if err != nil || len(b.Events) == 0 {
		return event.RowCounts{}, err
	}
	err = s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) error {
		tx := c.begin()
		s.QueueOwnershipCheck(&tx.batch)
		return tx.commit(ctx)
	})
	if err == nil {
		err = s.balance(ctx, claim.session)
	}
	switch {
	case claim.session.ended.Load():
		return event.RowCounts{Stale: len(b.Events)}, nil
	case err != nil:
		return event.RowCounts{}, s.HandleError("renew", err)
	}
	return event.RowCounts{Renewed: len(b.Events)}, nil
}
