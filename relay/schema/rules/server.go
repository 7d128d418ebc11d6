package rules

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// ReadOnlyServer blocks on a server that accepts no writes.
func ReadOnlyServer(f facts.Facts) []Finding {
	if !f.Server.ReadOnly {
		return nil
	}
	return []Finding{{
		Code: problem.ReadOnly, Severity: Blocking,
		Message: "the server accepts no writes: it is a standby, or the role or the database is set to read-only",
		Advice:  "point the connection URI at the primary, or turn off default_transaction_read_only",
	}}
}

// AsynchronousCommit warns of commits that a crash of the server can lose.
func AsynchronousCommit(f facts.Facts) []Finding {
	if f.Server.SynchronousCommit != "off" {
		return nil
	}
	// This finding offers no ALTER ROLE, because relays that claim by shard set synchronous_commit
	// for their own commits.
	if f.Mapping.ByShard() {
		return []Finding{{
			Code: problem.AsynchronousCommit, Severity: Warning,
			Message: "synchronous_commit is off: if the application commits so too, " +
				"relays can publish an event whose transaction a server crash loses",
			Advice: "set it on for the server, or for the roles of the application and the relays",
		}}
	}
	return []Finding{{
		Code: problem.AsynchronousCommit, Severity: Warning,
		Message: "synchronous_commit is off: a server crash loses the latest outcomes, " +
			"and those events are published again. Claims stay durable",
		Advice:     "set it on for the relay's role, as that role or as an administrator",
		Statements: []string{"ALTER ROLE " + quoted(f.Server.Role) + " SET synchronous_commit = on;"},
	}}
}

// Pooling finds a pooler whose mode has changed under an open connection. New connections are
// checked when they are made. The result is an error and no finding, because nothing that such a
// session reads can be trusted.
func Pooling(_ context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	keepsSettings := sameDuration(f.Server.StatementTimeout, db.Pool().StatementTimeout()) && f.Server.Isolation == "read committed"
	if f.Use.Pooling == settings.PoolingTransaction || keepsSettings {
		return nil, nil
	}
	return nil, db.Pool().SharedSessionError()
}

// sameDuration says whether a setting as PostgreSQL shows it equals the configured duration. It
// tries each unit, because PostgreSQL prints a setting in the largest unit that divides it.
func sameDuration(shown string, configured time.Duration) bool {
	for unit, length := range map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	} {
		if configured%length == 0 && shown == fmt.Sprintf("%d%s", configured/length, unit) {
			return true
		}
	}
	return shown == "0" && configured == 0
}

// MissingStandby reports a missing synchronous standby. It blocks while a commit of a relay waits
// for the standby, because each further claim would leave another waiting session behind.
func MissingStandby(f facts.Facts) []Finding {
	if !f.Standbys.AreMissing() {
		return nil
	}
	severity, commitsSynchronously := Warning, !f.Mapping.ByShard() || f.Use.ExactlyOnce
	if len(f.Standbys.WaitingRelays) > 0 && commitsSynchronously {
		severity = Blocking
	}
	return []Finding{{
		Code:     problem.StandbyMissing,
		Severity: severity,
		Details:  f.Standbys.Details(),
		Message:  f.Standbys.Describe(),
		Advice:   postgres.StandbyAdvice,
	}}
}

// ConnectionLimit blocks if the role or the database allows fewer connections than a relay needs.
// It is for the command schema check, which uses one connection and would otherwise pass. A relay
// notices the limit when it connects.
func ConnectionLimit(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if f.Use.Pooling == settings.PoolingTransaction {
		return nil, nil
	}
	needed := 2 // One session holds the lock of the table's fleet, and one runs statements.
	if f.Mapping.ByShard() {
		needed++ // A further session holds the locks of shards.
	}
	limits, err := facts.Query(ctx, db, pgx.RowTo[int], f.Render("check_connection_limit", nil))
	if len(limits) == 0 || limits[0] >= needed {
		return nil, err
	}
	return []Finding{{
		Code: problem.DatabaseFailed, Severity: Blocking,
		Message: fmt.Sprintf("the role or the database has CONNECTION LIMIT %d, and a relay cannot work with fewer than %d connections",
			limits[0], needed),
		Advice: "raise the limit: each relay uses up to eight connections under load",
	}}, nil
}

// SnapshotAge is the age at which a snapshot is reported, in transactions or in seconds.
type SnapshotAge struct {
	Transactions int64
	Seconds      float64
}

// snapshotHolder is a session, slot or prepared transaction that holds back VACUUM, as read by
// check_old_snapshots.sql.
type snapshotHolder struct {
	Kind, Name   string
	Transactions int64
	Seconds      float64
}

// OldSnapshots warns of sessions, slots and prepared transactions that keep VACUUM from removing
// dead rows.
func OldSnapshots(old SnapshotAge) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
		holders, err := facts.QueryRows[snapshotHolder](ctx, db, f.Render("check_old_snapshots", nil),
			pgx.StrictNamedArgs{"min_transactions": old.Transactions, "min_seconds": old.Seconds})
		if len(holders) == 0 {
			return nil, err
		}
		var descriptions []string
		for _, h := range holders {
			age := fmt.Sprintf("%d transactions", h.Transactions)
			if h.Transactions == 1 {
				age = "1 transaction"
			}
			if h.Seconds > 0 {
				age += fmt.Sprintf(", %.0f s", h.Seconds)
			}
			descriptions = append(descriptions, fmt.Sprintf("%s %s (for %s)", h.Kind, h.Name, age))
		}
		return []Finding{{
			Code: problem.OldSnapshot, Severity: Warning,
			Message: "VACUUM cannot remove dead rows, because of " + list(descriptions),
			Advice: "release the snapshot: a session by its pid, a prepared transaction by ROLLBACK PREPARED, " +
				"an abandoned slot by pg_drop_replication_slot; a standby by hot_standby_feedback",
		}}, nil
	}
}
