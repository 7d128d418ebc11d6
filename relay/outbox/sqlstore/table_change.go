package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// errTableChanged says that statements were made for another definition of the table.
var errTableChanged = errors.New("the definition of the table has changed")

// version identifies the definition of the table that statements were made for. Each transaction
// compares it, which is how a relay notices an ALTER TABLE; see version.sql.
type version struct{ sql, value string }

func (v version) read() postgres.Read { return postgres.NewRead(v.sql, "") }

func (v version) current(ctx context.Context, q postgres.Querier) (value string, err error) {
	result, err := v.read().From(ctx, q)
	if err == nil {
		err = ScanTargets{"version": &value, "assertion": nil}.ScanOne(result)
	}
	return value, err
}

// TableOID is the OID of the table that the statements were made for. It changes when another table
// takes the name.
func (s *Statements) TableOID() string {
	oid, _, _ := strings.Cut(s.version.value, " ")
	return oid
}

// CommitIfSameTable runs a transaction that commits only if the table is still the one that stmts
// were made for.
func (s *Table) CommitIfSameTable(ctx context.Context, conn *pgxpool.Conn, transaction *pgx.Batch, stmts *Statements) error {
	v := stmts.version
	transaction.Queue(v.sql, v.value).QueryRow(func(row pgx.Row) error { return VersionError(row.Scan(nil, nil)) })
	return s.CommitChecked(ctx, conn, transaction, stmts)
}

// CommitChecked is CommitIfSameTable for a transaction that has compared the version itself, after
// its other statements on the table, with the template "checkedVersion".
func (s *Table) CommitChecked(ctx context.Context, conn *pgxpool.Conn, transaction *pgx.Batch, stmts *Statements) error {
	if stmts.forOwnRows != nil {
		transaction.Queue(stmts.Get("partitions_empty").SQL).
			QueryRow(func(row pgx.Row) error { return assertion(row.Scan(nil), errPartitionFilled) })
	}
	return s.db.Flush(ctx, conn, transaction)
}

// Version is the value that the template "checkedVersion" expects.
func (s *Statements) Version() string { return s.version.value }

// VersionError translates the error of a statement with the template "checkedVersion", so that
// WithConnection recognises a changed table.
func VersionError(err error) error { return assertion(err, errTableChanged) }

// CommitIfSameFile is CommitIfSameTable for a transaction that relies only on the addresses of rows
// in an unpartitioned table.
func (s *Table) CommitIfSameFile(ctx context.Context, conn *pgxpool.Conn, transaction *pgx.Batch, stmts *Statements) error {
	transaction.Queue(stmts.Get("same_file").SQL, stmts.version.value).QueryRow(func(row pgx.Row) error {
		return assertion(row.Scan(nil), errTableChanged)
	})
	return s.db.Flush(ctx, conn, transaction)
}

// assertion returns meaning if err is the failed cast by which a statement rolls its transaction
// back on purpose, and otherwise err.
func assertion(err, meaning error) error {
	if postgres.GuardReason(err) != "" {
		return meaning
	}
	return err
}

// prepared returns the statements for the table as it was last seen.
func (s *Table) prepared(ctx context.Context, conn *pgxpool.Conn) (*Statements, error) {
	s.mu.Lock()
	known := s.mu.statements
	s.mu.Unlock()
	if known != nil {
		return known, nil
	}
	made, err := s.prepare(ctx, conn)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.statements = made
	s.columnTypes.Store(made.Layout.Columns.Types(s.config.Mapping))
	return made, nil
}

// prepare makes the statements for the table as it is. It reads the layout before and after the
// version, and fails if the two differ, because the version could then belong to another layout.
func (s *Table) prepare(ctx context.Context, conn *pgxpool.Conn) (*Statements, error) {
	catalog := s.db.Reader(conn.Conn())
	layout, err := s.readLayoutAfter(ctx, catalog)
	if err != nil {
		return nil, err
	}
	v := version{sql: s.dialect.Render("version", layout).SQL}
	catalog = s.db.Reader(conn.Conn())
	again, err := s.readLayoutAfter(ctx, catalog, v.read())
	if err != nil {
		return nil, err
	}
	v.value, err = v.current(ctx, catalog)
	if err != nil {
		return nil, err
	}
	if !reflect.DeepEqual(layout, again) {
		return nil, errTableChanged
	}
	return newStatements(s.config, s.dialect, layout, v), nil
}

// readLayoutAfter reads the layout. It sends the queries in first ahead of the layout's own, all in
// one round trip, and catalog keeps their results for the caller.
func (s *Table) readLayoutAfter(ctx context.Context, catalog *postgres.Reader, first ...postgres.Read) (Layout, error) {
	if err := catalog.ReadAhead(ctx, append(first, s.config.LayoutReads()...)...); err != nil {
		return Layout{}, fmt.Errorf("read the definition of the table: %w", err)
	}
	return s.config.ReadLayout(ctx, catalog)
}

// isOutdated tells whether a change of the table explains err. An outdated statement may
// fail in any way before the version check that follows it.
func isOutdated(ctx context.Context, conn *pgxpool.Conn, v version, err error) bool {
	if err == nil || errors.Is(err, errTableChanged) {
		return err != nil
	}
	current, err := v.current(ctx, conn)
	return err == nil && current != v.value
}

// isAboutLayout says whether the cause may be a change that the version does not cover, such as a
// renamed type.
func isAboutLayout(err error) bool {
	if IsCausedByTrigger(err) {
		return false
	}
	codes := []problem.Code{problem.TableMissing, problem.ColumnsMissing, problem.ColumnsMistyped, problem.PermissionDenied}
	const undefinedObject = "42704"
	if sqlState(err) == undefinedObject {
		return true
	}
	return err != nil && slices.Contains(codes, postgres.Classify(err).Code)
}

// forget drops outdated statements, and the connections on which they are prepared.
func (s *Table) forget(outdated *Statements) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.statements != outdated {
		return
	}
	s.mu.statements = nil
	s.onChange()
	s.uncheckedChanges.Add(1)
	s.db.Reconnect()
}

// errUnchecked stops a claim on a table that has changed since Config.Check last passed.
var errUnchecked = errors.New("the table has changed since its last check")

// WithCheckedTable is WithConnection for claims: a table that has changed must first pass
// Config.Check. fn calls MayClaim before it claims.
func (s *Table) WithCheckedTable(ctx context.Context, fn func(context.Context, *pgxpool.Conn, *Statements) error) error {
	return retryOn(errUnchecked, func() error {
		if err := s.recheck(ctx); err != nil {
			return err
		}
		return s.WithConnection(ctx, fn)
	})
}

// MayClaim fails if the table is unchecked or cannot keep the configured order.
func (s *Table) MayClaim(stmts *Statements) error {
	switch {
	case s.uncheckedChanges.Load() > 0:
		return errUnchecked
	case stmts.orderProblem != nil:
		return stmts.orderProblem
	}
	return nil
}

// recheck runs Config.Check if the table has changed. No claim runs until it has passed.
func (s *Table) recheck(ctx context.Context) error {
	changes := s.uncheckedChanges.Load()
	if changes > 0 && s.config.Check != nil {
		ctx, cancel := context.WithTimeout(ctx, s.ResponseTimeout())
		defer cancel()
		if err := s.config.Check(ctx); err != nil {
			return err
		}
	}
	s.uncheckedChanges.CompareAndSwap(changes, 0) // A change during the check needs another.
	return nil
}

// retryOn repeats fn while it fails with target.
func retryOn(target error, fn func() error) (err error) {
	for range maxTries {
		err = fn()
		if !errors.Is(err, target) {
			break
		}
	}
	return err
}
