package rows

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// claim identifies the rows of a batch, one entry per event. Ids are text, whatever their type in
// the table.
type claim struct {
	// fence is what every later statement compares: the claim token or, without a token column,
	// PostgreSQL's start time.
	fence       string
	ids         []string
	generations []int64
	attempts    []int64
	// partitions are the rows' partition keys; each is empty without partitioning.
	partitions []string
	// oldest is the earliest due time.
	oldest time.Time
	// tableOID is set for a table without a token. Another table that takes its name may have
	// other events under the same ids and generations.
	tableOID string

	// lastWrite is nil while the outcome of a renewal is unknown.
	lastWrite atomic.Pointer[ownWrite]
	// mayBeGone is set for a row that was reported as vanished, or that this claim has tried to
	// record as sent. Retention or a consumer may then have deleted it.
	mayBeGone []bool
}

func (c *claim) rowKey(row int) sqlstore.RowKey {
	return sqlstore.RowKey{ID: c.ids[row], Partition: c.partitions[row]}
}

// claimedRow is a row of a claim statement's result.
type claimedRow struct {
	id         string
	generation int64
	attempts   int64
	due        time.Time
	reclaimed  bool
	bytes      int32
	partition  string
	// ordinal sorts the batch: the sequence number, the negated priority, or NULL.
	ordinal pgtype.Int8
}

// Claim takes due rows and reads their events, in the configured order. It has a timeout and
// ignores cancellation, which would leave its outcome unknown. Rows beyond request.Bytes are
// released at once. If the response is lost, the next Claim finds the rows by their token and
// releases them.
func (s *Store) Claim(ctx context.Context, request event.ClaimRequest) (event.Batch, error) {
	if request.Rows < 1 {
		return event.Batch{}, fmt.Errorf("claim: %d rows are not a positive number", request.Rows)
	}
	var pending *pendingClaim
	uncancelled := context.WithoutCancel(ctx)
	err := s.WithCheckedTable(uncancelled, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		if err := s.beforeClaim(ctx, conn, stmts); err != nil {
			return err
		}
		pending, err = s.claim(ctx, conn, stmts, request)
		if err != nil {
			return err
		}
		return s.reviewRefusing(ctx, conn, stmts, pending)
	})
	if err != nil {
		return event.Batch{}, s.recordError(ctx, claiming, err)
	}
	batch, err := s.read(context.WithoutCancel(ctx), pending)
	return batch, s.recordError(ctx, claiming, err)
}

func (s *Store) beforeClaim(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
	if err := s.recoverLost(ctx, conn, stmts); err != nil {
		return fmt.Errorf("give back a claim whose answer was lost: %w", err)
	}
	_ = s.takeBack(ctx, conn, stmts) // A locked row must not stop claims. The next claim tries again.
	return s.MayClaim(stmts)
}

func (s *Store) claim(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, request event.ClaimRequest,
) (*pendingClaim, error) {
	pending, err := s.claimPastRefusing(ctx, conn, stmts, request)
	if err == nil && pending.scanIncomplete && len(pending.taken) == 0 {
		// Scan the rest at once: an empty claim makes the claimer sleep.
		pending, err = s.claimPastRefusing(ctx, conn, stmts, request)
	}
	if err != nil {
		if maybeCommitted(err) {
			s.rememberForRelease(pending)
		}
		return nil, err
	}
	if err := s.checkSequence(ctx, conn, stmts, pending); err != nil {
		if s.releaseUnread(ctx, conn, stmts, newClaim(s.fence(pending), pending.taken)) != nil {
			s.rememberForRelease(pending)
		}
		return nil, err
	}
	pending.tableOID = stmts.TableOID()
	pending.lastWrite = &ownWrite{version: pending.version, stmts: stmts, began: pending.started}
	return pending, nil
}

func (s *Store) newPendingClaim(request event.ClaimRequest) *pendingClaim {
	request.Rows = s.claimLimit(request.Rows)
	pending := &pendingClaim{token: withConfigHash(newToken(), s.configHash), started: time.Now(), request: request}
	pending.passedOver = s.refusing.versions()
	if pending.passedOver != "" {
		pending.flags = []string{passesOver}
	}
	return pending
}

// pendingClaim is a claim from before it is sent until its rows are read.
type pendingClaim struct {
	request event.ClaimRequest
	token   uuid.UUID
	started time.Time
	plan    scanPlan
	// passedOver and flags make the statements skip the rows that cannot be claimed; see refusing.go.
	passedOver string
	flags      []string

	// now is the database's time of the claim.
	now             time.Time
	serverStartedAt string
	tableOID        string
	// version is the id of the claim's transaction.
	version   uint32
	lastWrite *ownWrite
	// nextWatermark is the due time at which the next scan starts; zero means the oldest row.
	nextWatermark time.Time
	poisonWaiting bool
	poisonFailed  []event.Event
	taken         []claimedRow
	unclaimable   []event.UnclaimableRow
	// more asks the pipeline to claim again at once. Either the search for refusing rows ran out of
	// time and no claim was sent, or a review has removed rows from the set of refusing rows.
	more bool
	// nextKey is where the next key scan starts; nil means the first key. A key scan reads the first
	// row of one key after another, when blocked rows hide the due ones.
	nextKey *string
	// congested is set if the oldest due rows are blocked or locked, and hide the newer ones.
	congested bool
	// scanIncomplete is set for an ordered claim that did not cover all due rows or all keys.
	scanIncomplete bool
	// mayScanKeys is set for an ordered claim with a lower bound that may fall back to a key scan.
	mayScanKeys bool
	// sequencePosition is that of the table's sequence after the claim; see sequence_position.sql.
	sequencePosition int64
}

// The UUID version of a token marks the claim of a single suspected poison event.
const ordinaryVersion, isolatedVersion = 4, 8

func withVersion(token uuid.UUID, version byte) uuid.UUID {
	token[6] = token[6]&0x0f | version<<4
	return token
}

func (pending *pendingClaim) isolatedToken() uuid.UUID {
	return withVersion(pending.token, isolatedVersion)
}

func (pending *pendingClaim) isIsolated() bool {
	return pending.request.SuspectedPoison && len(pending.taken) == 1
}

func (pending *pendingClaim) storedToken() uuid.UUID {
	if pending.isIsolated() {
		return pending.isolatedToken()
	}
	return pending.token
}

func (pending *pendingClaim) batch(lease time.Duration) event.Batch {
	return event.Batch{
		Token: pending.storedToken(), Isolated: pending.isIsolated(), Started: pending.started, AgedAt: pending.started, Lease: lease,
		PoisonWaiting: pending.poisonWaiting, PoisonFailed: pending.poisonFailed, Unclaimable: pending.unclaimable, More: pending.more,
	}
}

// fence is the fencing token that guards compare: the claim's token, or else the server's start
// time.
func (s *Store) fence(pending *pendingClaim) string {
	if s.config.Mapping.ClaimToken == "" {
		return pending.serverStartedAt
	}
	return pending.storedToken().String()
}

// commitClaim runs the claim and returns when its commit is known (I4).
func (s *Store) commitClaim(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, pending *pendingClaim) error {
	plan := s.planScan(pending.started)
	pending.plan = plan
	pending.mayScanKeys = plan.mayScanKeys && plan.scanRange == lookbackScan
	startsMidway := plan.scanRange != fullScan || plan.nextKey != nil
	pending.scanIncomplete = s.config.Order.ByKey && !pending.request.SuspectedPoison && startsMidway
	tx := &pgx.Batch{}
	s.QueueOwnershipCheck(tx)
	if s.config.Order.ByKey {
		// Before the claim, take the lock in a statement of its own. The claim's snapshot is then taken
		// after the wait, and includes the previous claim.
		tx.Queue(stmts.Get("lock_ordered").SQL)
	}
	begin, args := stmts.Get("claim_begin", pending.flags...), s.claimArgs(pending)
	tx.Queue(begin.SQL, begin.Args(args)...).Query(sqlstore.ScanTargets{
		"now": &pending.now, "server_start": &pending.serverStartedAt, "poison_waiting": &pending.poisonWaiting, "synchronous_commit": nil,
	}.ScanOne)
	if pending.request.SuspectedPoison {
		s.queuePoisonClaim(tx, stmts, pending, args)
	} else {
		pending.queue(tx, stmts, claimStatement(s.config.Order, plan.scanRange), args)
	}
	if stmts.Layout.Sequence.HasPosition() {
		tx.Queue(stmts.Get("sequence_position").SQL).QueryRow(func(row pgx.Row) error { return row.Scan(&pending.sequencePosition) })
	}
	if err := s.CommitIfSameTable(ctx, conn, tx, stmts); err != nil {
		return err
	}
	s.recordScan(pending, plan.scanRange)
	slices.SortFunc(pending.taken, func(a, b claimedRow) int {
		return cmp.Or(
			cmp.Compare(a.ordinal.Int64, b.ordinal.Int64),
			a.due.Compare(b.due),
			cmp.Compare(len(a.id), len(b.id)),
			cmp.Compare(a.id, b.id),
		)
	})
	return nil
}

func (s *Store) claimArgs(pending *pendingClaim) pgx.NamedArgs {
	plan := pending.plan
	return pgx.NamedArgs{
		"token": pending.token.String(), "lease": s.config.Lease, "outages": plan.outages, "passed_over": pending.passedOver,
		"due_since": orNegativeInfinity(plan.lowerBound), "start_key": plan.nextKey, "scan_keys": plan.mayScanKeys,
	}
}

// queuePoisonClaim first fails the events that have used up their attempts.
func (s *Store) queuePoisonClaim(tx *pgx.Batch, stmts *sqlstore.Statements, pending *pendingClaim, args pgx.NamedArgs) {
	if s.config.Mapping.Counter() == "" {
		return
	}
	budget := int64(1) // Without a count of attempts each suspected poison event is claimed alone.
	if s.config.Mapping.Attempts != "" {
		budget = int64(max(pending.request.MaxAttempts, 1))
	}
	args["isolated_token"], args["max_attempts"] = pending.isolatedToken().String(), budget
	if canFailPoison(s.config.Mapping) {
		stmt := stmts.Get("fail_poison", pending.flags...)
		tx.Queue(stmt.SQL, stmt.Args(args)...).Query(pending.collectPoison)
	}
	pending.queue(tx, stmts, "claim_poison", args)
}

func (pending *pendingClaim) collectPoison(rows pgx.Rows) error {
	var e event.Event
	return sqlstore.ScanTargets{"id": &e.Row, "event_id": &e.ID, "attempts": &e.Attempts}.ForEach(rows, func() error {
		pending.poisonFailed = append(pending.poisonFailed, e)
		return nil
	})
}

// canFailPoison says whether the table has what fail_poison.sql needs.
func canFailPoison(m outbox.Mapping) bool {
	return m.ClaimToken != "" && m.Attempts != "" && m.Failed != ""
}

func (pending *pendingClaim) queue(tx *pgx.Batch, stmts *sqlstore.Statements, name string, args pgx.NamedArgs) {
	stmt := stmts.Limited(name, pending.request.Rows, pending.flags...)
	tx.Queue(stmt.SQL, stmt.Args(args)...).Query(func(rows pgx.Rows) error { return pending.collect(name, rows) })
}

// collect reads the result of the claim statement with that name.
func (pending *pendingClaim) collect(name string, rows pgx.Rows) error {
	var (
		id                            sqlstore.TextID
		generation, attempts, ordinal pgtype.Int8
		due, nextWatermark            pgtype.Timestamptz
		bytes                         pgtype.Int4
		partition                     pgtype.Text
		reclaimed                     pgtype.Bool
		version                       pgtype.Uint32
	)
	result := sqlstore.ScanTargets{
		"id": &id, "generation": &generation, "attempts": &attempts, "due": &due, "bytes": &bytes,
		"partition": &partition, "watermark": &nextWatermark, "reclaimed": &reclaimed, "version": &version,
	}
	switch name {
	case "claim_priority":
		result["ordinal"] = &ordinal
	case "claim_ordered":
		result["ordinal"], result["next_key"], result["congested"] = &ordinal, &pending.nextKey, &pending.congested
	}
	return result.ForEach(rows, func() error {
		if !generation.Valid { // An ordered claim that took nothing still returns nextKey.
			return nil
		}
		pending.nextWatermark, pending.version = sqlstore.Finite(nextWatermark), version.Uint32
		pending.taken = append(pending.taken, claimedRow{
			id: id.String(), generation: generation.Int64, attempts: attempts.Int64, due: sqlstore.Finite(due),
			bytes: bytes.Int32, partition: partition.String, reclaimed: reclaimed.Bool, ordinal: ordinal,
		})
		if len(pending.taken) > pending.request.Rows {
			return fmt.Errorf("%w: more than %d rows", errOverClaimed, pending.request.Rows)
		}
		return nil
	})
}

// errOverClaimed means that a claim took more rows than its limit. The MATERIALIZED subquery of the
// claim statements should make that impossible, but such a plan must not go unnoticed. The rows are
// released.
var errOverClaimed = errors.New("the claim took too many rows")

// maybeCommitted says whether a claim may have committed although it returned an error. A server
// error of severity ERROR means that the claim was rolled back. An error that ends the session can
// also arrive after the commit.
func maybeCommitted(err error) bool {
	if _, ok := errors.AsType[*pgconn.PgError](err); ok {
		return !sqlstore.IsRolledBack(err)
	}
	return !pgconn.SafeToRetry(err)
}

// newToken is a uuid of version 4.
func newToken() (token uuid.UUID) {
	_, _ = rand.Read(token[:]) // It never fails; see its documentation.
	const variant = 0x80
	token[8] = token[8]&0x3f | variant
	return withVersion(token, ordinaryVersion)
}

func newClaim(fence string, rows []claimedRow) *claim {
	c := &claim{fence: fence, mayBeGone: make([]bool, len(rows))}
	for i, row := range rows {
		if i == 0 || row.due.Before(c.oldest) {
			c.oldest = row.due
		}
		c.ids = append(c.ids, row.id)
		c.generations = append(c.generations, row.generation)
		c.attempts = append(c.attempts, row.attempts)
		c.partitions = append(c.partitions, row.partition)
	}
	return c
}

// releaseSurplus releases the rows after the first n, and sizes the next claim by how many fit.
func (s *Store) releaseSurplus(ctx context.Context, pending *pendingClaim, n int) error {
	s.resize(len(pending.taken), n)
	if n == len(pending.taken) {
		return nil
	}
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		return s.releaseUnread(ctx, conn, stmts, s.claimOfRows(pending, pending.taken[n:]))
	})
}

func (s *Store) resize(taken, fit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fit < taken {
		s.mu.rowsFit = fit
	} else {
		s.mu.rowsFit *= 2
	}
}

// shrinkNextClaim halves the size of the next claim after a claim or read of that many rows has
// failed. The same size could time out again.
func (s *Store) shrinkNextClaim(than int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.rowsFit = max(1, than/2)
}

// claimLimit is limit, or less while payloads are large or reads are slow.
func (s *Store) claimLimit(limit int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.rowsFit >= limit {
		s.mu.rowsFit = 0
	}
	if s.mu.rowsFit > 0 {
		return s.mu.rowsFit
	}
	return limit
}

// releaseUnread releases rows that were never returned to the pipeline.
func (s *Store) releaseUnread(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, c *claim) error {
	if len(c.ids) == 0 {
		return nil
	}
	_, err := s.Run(ctx, conn, stmts.Get("release"), c.args(allOf(c), stmts, pgx.NamedArgs{"due_now": false}))
	s.rescanFrom(c.oldest)
	return err
}
