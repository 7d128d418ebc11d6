package schema

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

func (r *checkRun) checkCrashTable(ctx context.Context) error {
	table := shards.CrashTable(r.table)
	usable, err := query(ctx, r, pgx.RowTo[bool], r.render("check_crash_table", nil), pgx.StrictNamedArgs{"schema": table.Schema, "table": table.Name})
	switch {
	case err != nil:
		return err
	case len(usable) == 0:
		r.addFinding(Finding{
			Code: outbox.TableMissing, Severity: Blocking, Details: []string{detailCrashes},
			Message:    "there is no table " + table.SQL() + ", by which relays find an event that crashes them",
			Advice:     "create it, and grant the relays' role SELECT, INSERT and UPDATE on it",
			Statements: []string{CrashTable(r.table, r.mapping)}, additive: true,
		})
	case !usable[0]:
		r.addFinding(Finding{
			Code: outbox.PermissionDenied, Severity: Blocking, Details: []string{detailCrashes},
			Message:    "the role may not use table " + table.SQL() + ", by which relays find an event that crashes them",
			Advice:     "grant it",
			Statements: []string{grantCrashes(r.table, r.server.Role)},
		})
	}
	return nil
}

// checkShardLocks only warns, because relays still work on the other shards.
func (r *checkRun) checkShardLocks(ctx context.Context) error {
	shard, session := shards.LockKeys(r.table)
	holders, err := queryNames(ctx, r, r.render("check_shard_locks", nil),
		pgx.StrictNamedArgs{"shard_key": shard, "session_key": session, "shards": shards.Count})
	if len(holders) > 0 {
		r.addFinding(Finding{
			Code: ShardsLocked, Severity: Warning,
			Message: "the events of some shards are not published, because a session that is not a relay holds their locks: " + list(holders),
			Advice:  fmt.Sprintf("end the session by pg_terminate_backend, and keep its program from taking advisory locks with the first key %d", shard),
		})
	}
	return err
}
