package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// A row is blamed for an error only if it fails alone, and the database can read it without its
// payload and headers. It then becomes an Invalid event, which the pipeline records like any other
// that cannot be published.

const (
	internalError = "XX000"
	damagedData   = "XX001"
)

// MayBeUnreadable says whether the content of one row can cause the error of a read.
func MayBeUnreadable(err error) bool {
	if errors.Is(err, postgres.ErrResponseTooLarge) || sqlState(err) == internalError {
		return true
	}
	return IsCausedByRow(err) && postgres.Classify(err).Code == problem.DatabaseFailed
}

// IsTimeout says whether a statement ran out of time or of the server's resources.
func IsTimeout(err error) bool {
	return err != nil && (postgres.Classify(err).Overload || errors.Is(err, context.DeadlineExceeded))
}

func sqlState(err error) string {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.Code
	}
	return ""
}

// IsEncodingError says whether text cannot be converted to UTF-8.
func IsEncodingError(err error) bool {
	const invalidBytes, untranslatable = "22021", "22P05"
	return sqlState(err) == invalidBytes || sqlState(err) == untranslatable
}

// whyUnreadable leaves out the server's message, which may quote the row.
func whyUnreadable(err error) string {
	cause := "PostgreSQL fails to convert a value"
	switch code := sqlState(err); {
	case code == "":
		return problem.WhyUnreadable + "it is too large for one response from PostgreSQL"
	case IsEncodingError(err):
		cause = "it has text that cannot be converted to the encoding UTF-8"
	case code == damagedData || code == internalError:
		cause = "its stored data is damaged, or too large to convert"
	case strings.HasPrefix(code, "54"):
		cause = "a value is too large or too deeply nested to convert to text"
	}
	return fmt.Sprintf(problem.WhyUnreadable+"%s (SQLSTATE %s)", cause, sqlState(err))
}

// NarrowDown finds by bisection the items for which try fails when it gets that item alone.
// mayBeItem says whether an item can be the cause of an error. Any other error ends the search and
// is returned.
func NarrowDown[T any](items []T, mayBeItem func(error) bool, try func([]T) error) (bad []T, err error) {
	if err := try(items); !mayBeItem(err) {
		return nil, err
	}
	if len(items) <= 1 {
		return items, nil
	}
	for half := range slices.Chunk(items, (len(items)+1)/2) {
		found, err := NarrowDown(half, mayBeItem, try)
		if err != nil {
			return nil, err
		}
		bad = append(bad, found...)
	}
	return bad, nil
}

func (r *Reader) readAlone(ctx context.Context, i int) error {
	if bytes := r.Rows[i].Bytes; bytes > maxEventBytes {
		reason := fmt.Sprintf(problem.WhyEventTooLarge, bytes, maxEventBytes)
		return r.refuse(ctx, i, reason)
	}
	finishOutline := r.startOutline(ctx, i)
	err := r.readChunk(ctx, []int{i})
	outline, isQuick := finishOutline(IsTimeout(err))
	mayBeLarge := r.Rows[i].Bytes > ChunkBytes || outline.compressed
	switch {
	case err == nil:
		r.chunkRows *= 2
		return nil
	case MayBeUnreadable(err):
		return r.refuse(ctx, i, whyUnreadable(err))
	case IsTimeout(err) && isQuick && mayBeLarge:
		outline.event.TooSlow = true
		r.setInvalid(i, outline, problem.WhyTooSlowToRead+"PostgreSQL ran out of time or memory, while it answered other queries")
		return nil
	}
	return err
}

func (r *Reader) refuse(ctx context.Context, i int, reason string) error {
	outline, err := r.readOutline(ctx, i)
	switch {
	case IsEncodingError(err): // The key itself is unreadable.
		outline.exists = true
	case err != nil:
		return err
	}
	r.setInvalid(i, outline, reason)
	return nil
}

func (r *Reader) setInvalid(i int, o outline, reason string) {
	key := r.Rows[i].Key
	o.event.Row, o.event.Invalid = key.ID, reason
	r.Rows[i] = ClaimedRow{Key: key, Bytes: int64(len(o.event.Key)), Event: o.event, IsRead: o.exists, isGone: !o.exists}
	if o.event.Key == nil && r.Table.config.Order.ByKey {
		// The publisher needs the key to block its later events.
		r.cutAt(i + 1)
	}
}

// outline is the result of read_key.sql: what can be read of a row without its payload and headers.
type outline struct {
	event              event.Event
	exists, compressed bool
}

func (r *Reader) readOutline(ctx context.Context, i int) (o outline, err error) {
	var id pgtype.Text
	columns := ScanTargets{"event_id": &id, "key": &o.event.Key, "compressed": &o.compressed}
	scanOutline := func(result pgx.Rows) error {
		return columns.ForEach(result, func() error {
			o.event.ID, o.exists = id.String, true
			return nil
		})
	}
	err = r.Query(ctx, RowQuery{Statement: "read_key", Rows: []int{i}, MaxBytes: ChunkBytes, MayOverlap: true, Scan: scanOutline})
	return o, err
}

// startOutline helps to tell a slow row from a slow database or a frozen relay. If the row's read
// is still running halfway to its timeout, a second query reads the row's outline on another
// connection. A quick response shows that the row is at fault. Call finish after the read. If the
// second query has not started by then, finish runs it only if isNeeded is set.
func (r *Reader) startOutline(ctx context.Context, i int) (finish func(isNeeded bool) (o outline, isQuick bool)) {
	var (
		timeout = r.Table.db.StatementTimeout()
		due     = time.Now().Add(timeout / 2)
		done    = make(chan struct{})
		found   outline
		isQuick bool
	)
	read := func() {
		defer close(done)
		var err error
		found, err = r.readOutline(ctx, i)
		isQuick = err == nil && time.Since(due) < timeout/5
	}
	timer := time.AfterFunc(timeout/2, read)
	return func(isNeeded bool) (outline, bool) {
		if !timer.Stop() {
			<-done
		} else if isNeeded {
			read()
		}
		return found, isQuick
	}
}

// Statements name a row by its id, event id and partition key. If one of them cannot be converted
// to UTF-8, every claim that reaches the row fails. Such a row is found by its bytes, and marked
// FAILED by its address without being claimed.

// rawIdentity is a row of unreadable_find.sql.
type rawIdentity struct {
	TID   pgtype.TID
	Bytes []byte
}

// FindUnreadableIDs looks for the cause of a claim's error. It returns the arguments of
// unreadable_fail.sql, or nil if it finds no such row. args are those of the store's
// "claimCandidates".
func (s *Table) FindUnreadableIDs(
	ctx context.Context, conn *pgxpool.Conn, stmts *Statements, claimErr error, args pgx.NamedArgs,
) pgx.NamedArgs {
	if !IsEncodingError(claimErr) {
		return nil
	}
	candidates, err := QueryAll(ctx, s, conn, pgx.RowToStructByName[rawIdentity], stmts.Get("unreadable_find"), args)
	if err != nil {
		return nil
	}
	unreadable, err := NarrowDown(candidates, IsEncodingError, func(some []rawIdentity) error {
		_, err := s.Run(ctx, conn, stmts.Get("unreadable_convert"), identityArgs(some))
		return err
	})
	if err != nil || len(unreadable) == 0 {
		return nil
	}
	return identityArgs(unreadable)
}

func identityArgs(rows []rawIdentity) pgx.NamedArgs {
	tids, identities := make([]pgtype.TID, len(rows)), make([][]byte, len(rows))
	for i, row := range rows {
		tids[i], identities[i] = row.TID, row.Bytes
	}
	return pgx.NamedArgs{"tids": tids, "identities": identities}
}
