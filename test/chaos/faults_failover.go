package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/relayfleet/relayfleet/hack/database/postgres"
	"github.com/relayfleet/relayfleet/relay/report"
)

func failoverFaults() []Fault {
	return []Fault{
		{Name: "database failed over to a standby", Expensive: needsAnotherServer, Strike: failOver},
	}
}

// failOver replaces the primary as an operator of databases does: no commit counts
// without the standby, the primary takes no more writes, the standby is promoted, and the
// old one dies. Nothing may be lost by that.
func failOver(ctx context.Context, s *Stage, _ *rand.Rand) (hits int, err error) {
	primary := s.Database
	standby, err := primary.StartStandby(ctx)
	if err != nil {
		return 0, fmt.Errorf("start a standby: %w", err)
	}
	if hits, err = s.endWrites(ctx); err != nil {
		return 0, errors.Join(err, s.set(ctx, "default_transaction_read_only", "off"), s.set(ctx, "synchronous_standby_names", ""), standby.Remove(ctx))
	}
	return hits, s.replace(ctx, primary, standby)
}

// endWrites waits until the standby has all that counts, and then until the relays know
// that the primary takes no writes.
func (s *Stage) endWrites(ctx context.Context) (hits int, err error) {
	if err := s.set(ctx, "synchronous_standby_names", "standby"); err != nil {
		return 0, err
	}
	if err := s.awaitStandby(ctx, "sync"); err != nil {
		return 0, err
	}
	if err := s.set(ctx, "default_transaction_read_only", "on"); err != nil {
		return 0, err
	}
	for _, pod := range s.Pods() {
		if err := pod.Await(ctx, "a database that takes no writes", func(c report.Report) bool { return c.Database.Code == report.ReadOnly }); err != nil {
			return hits, err
		}
		hits++
	}
	return hits, nil
}

// replace lets the standby be the database, and ends the old one.
func (s *Stage) replace(ctx context.Context, primary, standby *postgres.Server) error {
	if err := standby.Promote(ctx); err != nil {
		return err
	}
	if err := s.Promoted(standby); err != nil {
		return err
	}
	if err := primary.StopImmediate(ctx); err != nil {
		return err
	}
	return primary.Remove(ctx)
}

// set changes a setting of the whole server.
func (s *Stage) set(ctx context.Context, name, value string) error {
	for _, statement := range []string{"ALTER SYSTEM SET " + name + " = '" + value + "'", "SELECT pg_reload_conf()"} {
		if _, err := s.Owner.Exec(ctx, statement); err != nil {
			return fmt.Errorf("set %s: %w", name, err)
		}
	}
	return nil
}

// awaitStandby waits until the standby follows in that way: sync or async.
func (s *Stage) awaitStandby(ctx context.Context, way string) error {
	return until(ctx, "a standby that follows", func() (follows bool) {
		err := s.Owner.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = $1)", way).Scan(&follows)
		return follows && err == nil
	})
}
