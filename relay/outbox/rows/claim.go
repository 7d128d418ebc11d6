package rows

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// claim is a batch's memory of its rows: one entry per event, in the events'
// order. Keys are kept as PostgreSQL prints them, whatever their type.
type claim struct {
	// fence is what every later statement compares: the token, or where the table
	// has none, when the server was started.
	fence       string
	ids         []string
	generations []int64
	attempts    []int64
	// partitions are the rows' partition keys; empty for a table that is whole.
	partitions []string
	// oldest is the earliest due time.
	oldest time.Time
	// tableOID is set for a table without a token. Another table that takes its name may have
	// other events under the same ids and generations.
	tableOID string
}

func (c *claim) key(row int) Key { return Key{c.ids[row], c.partitions[row]} }

// claimed is what the claim's statement says of a row.
type claimed struct {
	id         string
	generation int64
	attempts   int64
	due        time.Time
	reclaimed  bool
	bytes      int32
	partition  string
	// place is what rows are sorted by first: where order matters their order. NULL sorts as 0.
	place pgtype.Int8
}

// Claim takes rows as ask allows. Once it is sent it is not cancelled, only
// bounded: whoever cancels a claim does not learn whether it has happened.
//
// Rows come in the order of their due time, then of their insertion. Payloads
// are read after the commit, and at most ask.Bytes of them: rows beyond are given
// back at once. A claim whose answer is lost is looked for by the next Claim,
// which gives its rows and their attempts back.
func (s *Store) Claim(ctx context.Context, ask event.ClaimRequest) (event.Batch, error) {
	if ask.Rows < 1 {
		return event.Batch{}, fmt.Errorf("claim: %d rows are not a positive number", ask.Rows)
	}
	var batch event.Batch
	sent := context.WithoutCancel(ctx)
	err := retryOn(errUnchecked, func() error {
		if err := s.recheck(sent); err != nil {
			return err
		}
		return s.with(sent, func(ctx context.Context, conn *pgxpool.Conn, all *statements) (err error) {
			if err := s.beforeClaim(ctx, conn, all); err != nil {
				return err
			}
			batch, err = s.claim(ctx, conn, all, ask)
			return err
		})
	})
	return batch, s.failed(ctx, claiming, err)
}

func (s *Store) beforeClaim(ctx context.Context, conn *pgxpool.Conn, all *statements) error {
	if err := s.recoverLost(ctx, conn, all); err != nil {
		return fmt.Errorf("give back a claim whose answer was lost: %w", err)
	}
	switch {
	case s.unchecked.Load():
		return errUnchecked
	case all.orderProblem != nil:
		return all.orderProblem
	}
	return nil
}

func (s *Store) claim(ctx context.Context, conn *pgxpool.Conn, all *statements, ask event.ClaimRequest) (event.Batch, error) {
	begun := s.begin(ask)
	err := s.take(ctx, conn, all, begun)
	if err == nil && begun.isPartial && len(begun.taken) == 0 {
		begun = s.begin(ask) // The rest may have some, and whoever gets none takes his time.
		err = s.take(ctx, conn, all, begun)
	}
	if err != nil {
		if maybeCommitted(err) {
			s.remember(begun)
		}
		return event.Batch{}, err
	}
	if err := s.checkSequence(ctx, conn, all, begun); err != nil {
		if s.giveBack(ctx, conn, all, newClaim(s.fence(begun), begun.taken)) != nil {
			s.remember(begun)
		}
		return event.Batch{}, err
	}
	batch := begun.batch(s.config.Lease)
	if len(begun.taken) == 0 {
		return batch, nil
	}
	kept, surplus := s.split(begun.taken, ask.Bytes)
	if err := s.giveBack(ctx, conn, all, newClaim(s.fence(begun), surplus)); err != nil {
		s.remember(begun)
		return event.Batch{}, fmt.Errorf("give back rows beyond %d bytes: %w", ask.Bytes, err)
	}
	if err := s.read(ctx, conn, all, &batch, begun, kept); err != nil {
		if !cannotBeRead(kept, err) {
			s.remember(begun)
			s.takeFewer(len(kept))
		}
		return event.Batch{}, fmt.Errorf("read claimed rows: %w", err)
	}
	return batch, nil
}

// cannotBeRead: given back, such a row would come again at once, and for ever. Left to its
// lease it counts as what kills relays: it ends alone, and FAILED. Fewer and fewer rows are
// taken until it is known.
func cannotBeRead(rows []claimed, err error) bool {
	switch problem := outbox.Classify(err); {
	case errors.Is(err, outbox.ErrResponseTooLarge):
		return true
	case len(rows) > 1:
		return false
	case rows[0].bytes > chunkBytes && (problem.Overload || problem.Code == outbox.Unreachable):
		return true // It takes longer to come than there is time.
	}
	return isOfOneRow(err)
}

func (s *Store) begin(ask event.ClaimRequest) *taking {
	ask.Rows = s.fitting(ask.Rows)
	return &taking{token: signed(newToken(), s.contract), started: time.Now(), ask: ask}
}

// taking is a claim from before it is sent until its rows are read.
type taking struct {
	ask     event.ClaimRequest
	token   uuid.UUID
	started time.Time

	// now is the database's time of the claim, server when it was started.
	now    time.Time
	server string
	// mark is where the next claim may begin to look; zero: at the oldest row.
	mark         time.Time
	suspectsWait bool
	abandoned    int
	taken        []claimed
	// reached is the key at which the next walk by keys goes on; nil: the first.
	reached *string
	// crowded: the oldest rows that are due wait for others, or are locked, and hide
	// the younger ones.
	crowded bool
	// isPartial: a claim by key that has not looked at all that is due, or at all keys.
	isPartial bool
	// walks: one by key that does not look everywhere, and may walk by keys.
	walks bool
	// position is that of the table's sequence after the claim; see sequence_position.sql.
	position int64
}

// lone is the token of a claim that takes a single suspect: version 8 instead of 4.
func (t *taking) lone() uuid.UUID {
	token := t.token
	token[6] = token[6]&0x0f | 0x80
	return token
}

func (t *taking) isLone() bool { return t.ask.SuspectedPoison && len(t.taken) == 1 }

// used is the token that the rows have got.
func (t *taking) used() uuid.UUID {
	if t.isLone() {
		return t.lone()
	}
	return t.token
}

func (t *taking) batch(lease time.Duration) event.Batch {
	return event.Batch{
		Token: t.used(), Isolated: t.isLone(), Started: t.started, Lease: lease,
		PoisonWaiting: t.suspectsWait, Abandoned: t.abandoned,
	}
}

// fence is what every later statement about these rows compares.
func (s *Store) fence(t *taking) string {
	if s.config.Mapping.ClaimToken == "" {
		return t.server
	}
	return t.used().String()
}

// take runs the claim and returns when its commit is known (I4).
func (s *Store) take(ctx context.Context, conn *pgxpool.Conn, all *statements, t *taking) error {
	look := s.look(t.started)
	t.walks = look.walks && look.reach == far
	t.isPartial = s.config.Order.ByKey && !t.ask.SuspectedPoison && (look.reach != everywhere || look.reached != nil)
	flush := &pgx.Batch{}
	s.guard(flush)
	if s.config.Order.ByKey {
		// Before the claim: whoever waits here sees what the claim before has done.
		flush.Queue(all.get("lock_ordered").sql)
	}
	flush.Queue(all.get("claim_begin").sql).Query(columns{
		"now": &t.now, "server_start": &t.server, "poison_waiting": &t.suspectsWait, "synchronous_commit": nil,
	}.scanOne)
	if t.ask.SuspectedPoison {
		s.queueSuspects(flush, all, t, look.outages)
	} else {
		t.queue(flush, all, s.config.Order.claimStatement(look.reach), pgx.NamedArgs{
			"token": t.token.String(), "lease": s.config.Lease, "outages": look.outages,
			"due_since": since(look.low), "start_key": look.reached, "scan_keys": look.walks,
		})
	}
	if all.watchesSequence {
		flush.Queue(all.get("sequence_position").sql).QueryRow(func(row pgx.Row) error { return row.Scan(&t.position) })
	}
	if err := s.flush(ctx, conn, flush, all.version); err != nil {
		s.lookedInVain(t, look.reach, err)
		return err
	}
	s.looked(t, look.reach)
	slices.SortFunc(t.taken, func(a, b claimed) int {
		return cmp.Or(cmp.Compare(a.place.Int64, b.place.Int64), a.due.Compare(b.due), cmp.Compare(len(a.id), len(b.id)), cmp.Compare(a.id, b.id))
	})
	return nil
}

// look is where a claim looks, and what it has to know.
type look struct {
	reach   reach
	low     time.Time
	outages string
	// walks: a claim by key may go on by keys.
	walks bool
	// reached is taking.reached of the claim before.
	reached *string
}

func (s *Store) look(started time.Time) look {
	s.mu.Lock()
	defer s.mu.Unlock()
	look := look{outages: s.mu.outages.text(), reached: s.mu.reached}
	w := &s.mu.watermark
	w.begin()
	switch {
	case s.config.Order.ByKey:
		look.reach, look.walks = w.byKey(started)
	case s.config.Order.ByPriority:
		look.reach = w.byPriority(started)
	default:
		look.reach = w.next(started)
	}
	look.low = w.low(look.reach)
	return look
}

// looked notes what a claim that has committed tells.
func (s *Store) looked(t *taking, r reach) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.outages.claimed(t.now)
	if !t.ask.SuspectedPoison {
		s.mu.watermark.advance(t, r)
		s.mu.reached = t.reached
	}
	// Claims by key find overdue rows by their keys, and look far to pass over old ones.
	if !t.ask.SuspectedPoison && !s.config.Order.ByKey {
		s.mu.watermark.lookback.finished(r, t.started, time.Since(t.started))
	}
}

// lookedInVain notes that a claim has failed.
func (s *Store) lookedInVain(t *taking, r reach, err error) {
	overload := outbox.Classify(err).Overload
	if t.now.IsZero() || t.ask.SuspectedPoison || !overload && !isOfOneRow(err) {
		return
	}
	if overload {
		s.takeFewer(t.ask.Rows) // To measure documents takes the server time.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.gaveUp(t, r, s.config.Order.ByKey)
}

// isOfOneRow: the server refuses to change or to read a row because of what is in it, or a
// trigger does. It will again, and would hold up all others.
func isOfOneRow(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(ofOneRow, func(code string) bool { return strings.HasPrefix(server.Code, code) })
}

// ofOneRow are the classes of such errors (PostgreSQL's manual, appendix A), and a code.
var ofOneRow = []string{
	"21", "22", "23", // More than one row, data, constraints.
	"38", "39", "45", "P0", // Functions of triggers, and what these raise; 45 is the standard's class for that.
	"54",    // A value that is too large for an index.
	"XX001", // Damaged data.
}

// queueSuspects first ends those that are to be given up.
func (s *Store) queueSuspects(flush *pgx.Batch, all *statements, t *taking, outages string) {
	if s.config.Mapping.Counter() == "" {
		return
	}
	budget := int64(1) // Without a count of attempts every suspect comes alone.
	if s.config.Mapping.Attempts != "" {
		budget = int64(max(t.ask.MaxAttempts, 1))
	}
	args := pgx.NamedArgs{
		"token": t.token.String(), "isolated_token": t.lone().String(), "lease": s.config.Lease, "max_attempts": budget, "outages": outages,
	}
	if canAbandon(s.config.Mapping) {
		do := all.get("fail_poison")
		flush.Queue(do.sql, do.args(args)...).Exec(func(tag pgconn.CommandTag) error {
			t.abandoned = int(tag.RowsAffected())
			return nil
		})
	}
	t.queue(flush, all, "claim_poison", args)
}

// canAbandon: the table counts attempts, marks lone claims, and has a FAILED.
func canAbandon(m outbox.Mapping) bool {
	return m.ClaimToken != "" && m.Attempts != "" && m.Failed != ""
}

func (t *taking) queue(flush *pgx.Batch, all *statements, name string, args pgx.NamedArgs) {
	do := all.limited(name, t.ask.Rows)
	flush.Queue(do.sql, do.args(args)...).Query(func(rows pgx.Rows) error { return t.collect(name, rows) })
}

// collect reads the result of the claim statement with that name.
func (t *taking) collect(name string, rows pgx.Rows) error {
	var (
		id                          key
		generation, attempts, place pgtype.Int8
		due, mark                   pgtype.Timestamptz
		bytes                       pgtype.Int4
		partition                   pgtype.Text
		reclaimed                   pgtype.Bool
	)
	result := columns{
		"id": &id, "generation": &generation, "attempts": &attempts, "due": &due, "bytes": &bytes,
		"partition": &partition, "watermark": &mark, "reclaimed": &reclaimed,
	}
	switch name {
	case "claim_priority":
		result["ordinal"] = &place
	case "claim_ordered":
		result["ordinal"], result["next_key"], result["congested"] = &place, &t.reached, &t.crowded
	}
	return result.forEach(rows, func() error {
		if !generation.Valid { // An ordered claim that took nothing still returns its position.
			return nil
		}
		t.mark, t.taken = finite(mark), append(t.taken, claimed{
			id: id.String(), generation: generation.Int64, attempts: attempts.Int64, due: finite(due),
			bytes: bytes.Int32, partition: partition.String, reclaimed: reclaimed.Bool, place: place,
		})
		if len(t.taken) > t.ask.Rows {
			return fmt.Errorf("%w: more than %d rows", errOverClaimed, t.ask.Rows)
		}
		return nil
	})
}

// errOverClaimed cannot happen with a claim in its CTE form; a plan that took
// more rows than asked for must not go unseen. The rows are given back.
var errOverClaimed = errors.New("the claim took too many rows")

// finite is the zero time for NULL and for PostgreSQL's infinities: a row that
// says -infinity is due like any other, and must not stop a batch.
func finite(t pgtype.Timestamptz) time.Time {
	if !t.Valid || t.InfinityModifier != pgtype.Finite {
		return time.Time{}
	}
	return t.Time
}

// maybeCommitted tells whether a failed claim may hold rows all the same. An
// error that the server gave means that it has undone the claim, unless it
// ended the session, which it may do after a commit.
func maybeCommitted(err error) bool {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.SeverityUnlocalized != "ERROR" && server.Severity != "ERROR"
	}
	return !pgconn.SafeToRetry(err)
}

// newToken is a uuid of version 4.
func newToken() (token uuid.UUID) {
	_, _ = rand.Read(token[:]) // It never fails; see its documentation.
	const version, variant = 0x40, 0x80
	token[6] = token[6]&0x0f | version
	token[8] = token[8]&0x3f | variant
	return token
}

func newClaim(fence string, rows []claimed) *claim {
	c := &claim{fence: fence}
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
