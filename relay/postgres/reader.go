package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Querier is a connection, or a pool of them.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// Read is a query with its arguments, which may be one pgx.QueryRewriter. The SQL must give each
// parameter its type.
type Read struct {
	SQL  string
	Args []any
}

// NewRead pairs a query with its arguments, without running it.
func NewRead(sql string, args ...any) Read { return Read{sql, args} }

// From runs the query.
func (r Read) From(ctx context.Context, q Querier) (pgx.Rows, error) {
	return q.Query(ctx, r.SQL, r.Args...)
}

func (r Read) key() string { return fmt.Sprintf("%s%#v", r.SQL, r.Args) }

// Reader is a Querier for queries that run once, such as those of the catalog. It prepares nothing,
// so a query takes one round trip instead of two, and none after ReadAhead.
type Reader struct {
	db   *DB
	conn *pgx.Conn
	// first are the statements with which each transaction starts.
	first []Read
	ahead map[string]*pgconn.Result
}

// Reader returns a Reader on conn, whose transactions start with the given statements.
func (db *DB) Reader(conn *pgx.Conn, first ...Read) *Reader {
	return &Reader{db: db, conn: conn, first: first, ahead: map[string]*pgconn.Result{}}
}

// ReadAhead runs queries in order, in one round trip, and caches their results for Query. An error
// in a query itself, such as a missing table or privilege, is not returned. That query and the
// later ones stay uncached, so the error reaches the caller of Query, who can interpret it.
func (r *Reader) ReadAhead(ctx context.Context, reads ...Read) error {
	results, err := r.send(ctx, reads)
	for i, result := range results {
		r.ahead[reads[i].key()] = result
	}
	const dataException, invalidSchema, syntaxOrAccess = "22", "3F", "42"
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		isErrorClass := func(class string) bool { return strings.HasPrefix(server.Code, class) }
		if slices.ContainsFunc([]string{dataException, invalidSchema, syntaxOrAccess}, isErrorClass) {
			return nil
		}
	}
	return err
}

// Query returns the rows that ReadAhead has kept, or else runs the query.
func (r *Reader) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	read := Read{sql, args}
	if result, ok := r.ahead[read.key()]; ok {
		return &storedRows{conn: r.conn, result: result}, nil
	}
	results, err := r.send(ctx, []Read{read})
	if err != nil {
		return nil, err
	}
	return &storedRows{conn: r.conn, result: results[0]}, nil
}

// Try runs statements that may write, in one round trip, and rolls them back. It returns how many
// have succeeded.
func (r *Reader) Try(ctx context.Context, statements ...Read) (succeeded int, err error) {
	before := append([]Read{{SQL: BeginSQL}}, r.guard()...)
	if r.db.config.Pooling == settings.PoolingTransaction {
		before = append(before, Read{SQL: r.db.settingsSQL})
	}
	results, err := r.sendBetween(ctx, before, statements, []Read{{SQL: RollbackSQL}})
	return len(results), err
}

// send runs reads as one transaction, like Flush. With an error it returns the results that precede
// it.
func (r *Reader) send(ctx context.Context, reads []Read) ([]*pgconn.Result, error) {
	before, after := append(r.guard(), r.first...), []Read(nil)
	if r.db.config.Pooling == settings.PoolingTransaction {
		before, after = append([]Read{{SQL: BeginSQL}, {SQL: r.db.settingsSQL}}, before...), []Read{{SQL: CommitSQL}}
	}
	return r.sendBetween(ctx, before, reads, after)
}

// guard returns session_guard.sql behind a pooler in session mode, and otherwise nothing.
func (r *Reader) guard() []Read {
	if b := backendOf(r.conn.PgConn()); b.isPooled() {
		return []Read{{SQL: b.guardSQL}}
	}
	return nil
}

func (r *Reader) sendBetween(ctx context.Context, before, reads, after []Read) ([]*pgconn.Result, error) {
	all, batch := slices.Concat(before, reads, after), &pgconn.Batch{}
	for _, read := range all {
		if err := r.queue(ctx, batch, read); err != nil {
			return nil, err
		}
	}
	results, err := readAll(ctx, r.conn.PgConn(), r.conn.PgConn().ExecBatch(ctx, batch))
	if err == nil && len(results) != len(all) {
		return nil, errUnexpectedResult
	}
	if err != nil {
		rollBack(ctx, r.conn)
		results = slices.DeleteFunc(results, func(result *pgconn.Result) bool { return result.Err != nil })
	}
	results = results[min(len(before), len(results)):]
	return results[:min(len(reads), len(results))], r.db.explainChangedBackend(err)
}

func (r *Reader) queue(ctx context.Context, batch *pgconn.Batch, read Read) (err error) {
	if len(read.Args) == 1 {
		if named, ok := read.Args[0].(pgx.QueryRewriter); ok {
			read.SQL, read.Args, err = named.RewriteQuery(ctx, r.conn, read.SQL, nil)
			if err != nil {
				return err
			}
		}
	}
	var encoded pgx.ExtendedQueryBuilder
	if err := encoded.Build(r.conn.TypeMap(), nil, read.Args); err != nil {
		return err
	}
	batch.ExecParams(read.SQL, encoded.ParamValues, nil, encoded.ParamFormats, nil)
	return nil
}

var errUnexpectedResult = errors.New("unexpected result shape from PostgreSQL")

// readAll reads all results of a response. It closes the connection if the driver panics, as it
// does on ReadyForQuery messages inside a result.
func readAll(ctx context.Context, conn *pgconn.PgConn, response *pgconn.MultiResultReader) (results []*pgconn.Result, err error) {
	defer func() {
		if recover() != nil {
			_ = conn.Close(ctx)
			results, err = nil, errors.New("unexpected message order from PostgreSQL")
		}
	}()
	return response.ReadAll()
}

// storedRows are pgx.Rows over a result that has been read whole.
type storedRows struct {
	conn   *pgx.Conn
	result *pgconn.Result
	// read is the number of the current row, starting at 1.
	read int
}

func (*storedRows) Close()                                         {}
func (*storedRows) Err() error                                     { return nil }
func (*storedRows) Values() ([]any, error)                         { return nil, errors.ErrUnsupported }
func (r *storedRows) Conn() *pgx.Conn                              { return r.conn }
func (r *storedRows) TypeMap() *pgtype.Map                         { return r.conn.TypeMap() }
func (r *storedRows) CommandTag() pgconn.CommandTag                { return r.result.CommandTag }
func (r *storedRows) FieldDescriptions() []pgconn.FieldDescription { return r.result.FieldDescriptions }
func (r *storedRows) RawValues() [][]byte                          { return r.result.Rows[r.read-1] }

func (r *storedRows) Next() bool {
	r.read++
	return r.read <= len(r.result.Rows)
}

func (r *storedRows) Scan(targets ...any) error {
	return pgx.ScanRow(r.TypeMap(), r.FieldDescriptions(), r.RawValues(), targets...)
}
