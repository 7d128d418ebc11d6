package relay

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// blockedCheckEvery replaces schema.MonitorPeriod while a problem with the table stops claims.
	blockedCheckEvery = 5 * time.Second
	// urgentCheckEvery replaces schema.MonitorPeriod while one of urgentWarnings stands.
	urgentCheckEvery = 30 * time.Second
)

// urgentWarnings should clear soon after their remedy, because someone is waiting to see it work.
// RowsVanish is not among them, because it takes a whole period to judge.
var urgentWarnings = []problem.Code{problem.StandbyMissing, problem.RowsWithoutLease, problem.RowsWithoutDueTime}

// checkSchema runs the full schema check at the start, after a table change and periodically. A
// blocking finding trips the database's circuit breaker, which checkDatabase resets when the
// finding has gone.
func (r *Relay) checkSchema(ctx context.Context) {
	var standing []schema.Finding // A check that fails leaves the reported findings as they are.
	for r.WaitForDatabase(ctx) == nil {
		found, err := r.checker.Monitor(ctx)
		switch {
		case err == nil:
			standing = found.Findings
			r.schemaChecked(standing)
		case ctx.Err() == nil:
			job.LogFailure(r.log, "check the schema", err)
		}
		if p := schema.Blocks(found.Findings); p != nil {
			r.DatabaseFailed(p)
		}
		select {
		case <-time.After(untilNextCheck(standing)):
		case <-r.tableChanged:
		case <-ctx.Done():
		}
	}
}

func untilNextCheck(findings []schema.Finding) time.Duration {
	switch {
	case schema.Blocks(findings) != nil:
		return blockedCheckEvery
	case slices.ContainsFunc(findings, func(f schema.Finding) bool { return slices.Contains(urgentWarnings, f.Code) }):
		return urgentCheckEvery
	}
	return job.Jittered(schema.MonitorPeriod)
}

// checkAndSignal returns the schema check that an altered table must pass before the next claim.
// Each success sends a signal on passed, without blocking.
func checkAndSignal(checker *schema.Checker, passed chan<- struct{}) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := checker.Check(ctx); err != nil {
			return err
		}
		select {
		case passed <- struct{}{}:
		default: // A signal is pending.
		}
		return nil
	}
}

// purge deletes a batch of published rows, unless the schema check doubts their mark.
func (r *Relay) purge(ctx context.Context) (deleted int, more bool, _ error) {
	if !r.checker.MayPurge() {
		return 0, false, nil
	}
	return r.store.Purge(ctx)
}

func newChecker(s settings.Settings, db *postgres.DB, m outbox.Mapping) *schema.Checker {
	return schema.New(db, outbox.Table(s.Table), m, useOf(s))
}

func useOf(s settings.Settings) schema.Use {
	status := s.Mapping.Columns.Status
	return schema.Use{
		Preset: string(s.Mapping.Preset), Topic: s.Topic, OmitsStatus: status != nil && *status == "",
		Order: orderOf(s), Retention: retentionOf(s.Retention), Pooling: s.Database.Pooling,
		WakeTrigger: s.WakeUp.Mode == settings.WakeUpAuto, ExactlyOnce: s.Delivery == settings.ExactlyOnce,
		ProtectsDestination: s.Destination.IsProtected(), DeletesByDefault: s.Retention.DeletesByDefault(),
	}
}

// PrintSchema returns the DDL that creates the configured table in an empty database.
func PrintSchema(s settings.Settings, changes schema.Changes) (string, error) {
	return schema.PrintOutbox(outbox.Table(s.Table), s.TableMapping(), useOf(s), changes)
}

// checkDatabase is the health check of the database. It reloads the credentials first. If the new
// credentials are bad, it reports that only if the check also fails with the current ones.
func (r *Relay) checkDatabase(ctx context.Context) error {
	refused := r.db.Refresh(ctx)
	err := r.checker.Check(ctx)
	// A lock timeout can mean that an earlier schema check has left a hung transaction that still
	// holds its locks. End such transactions, so that the next check can pass.
	if postgres.IsLockTimeout(err) {
		r.ownership.EndHungTransactions(ctx)
	}
	if err != nil && refused != nil && !isAboutRenewal(refused) {
		return refused
	}
	return err
}

// isAboutRenewal is true if credentials of a cloud identity could not be renewed. checkDatabase
// does not report that error, because the previous credentials may still be valid. If they are not,
// the check itself fails with the same error.
func isAboutRenewal(err error) bool {
	return slices.Contains(postgres.Classify(err).Details, problem.DetailIdentity)
}

// OpenChecker returns the schema checker of the configured table, with a relay's time limits. It
// does not connect yet.
func OpenChecker(s settings.Settings) (checker *schema.Checker, closeAll func(), err error) {
	return openChecker(s, databaseConfig(s, "schema"))
}

// OpenOwnerChecker returns a schema checker that can also change the table. The database login in s
// must be that of the table's owner.
func OpenOwnerChecker(s settings.Settings) (checker *schema.Checker, closeAll func(), err error) {
	s = ownersSettings(s)
	return openChecker(s, schema.AdminConfig(databaseConfig(s, "schema"), s.Database.URIFile))
}

func ownersSettings(s settings.Settings) settings.Settings {
	if !s.UsesWakeTrigger() {
		// Relays behind a pooler in transaction mode cannot use the wake-up trigger. Pooling is
		// overwritten below, so without this the checker would conclude that they need the trigger.
		s.WakeUp = settings.WakeUp{Mode: settings.WakeUpPoll}
	}
	s.Database.Pooling = settings.PoolingSession
	return s
}

func openChecker(s settings.Settings, config postgres.Config) (*schema.Checker, func(), error) {
	mapping := s.TableMapping()
	if err := mapping.Validate(); err != nil {
		return nil, nil, err
	}
	db, err := postgres.Open(config)
	if err != nil {
		return nil, nil, fmt.Errorf("open database: %w", err)
	}
	return newChecker(s, db, mapping), db.Close, nil
}
