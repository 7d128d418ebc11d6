package relay

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const createRetryWait = 500 * time.Millisecond

func (r *Relay) logStatement(statement string) {
	r.log.Info("changing the database", "statement", summaryOf(statement))
	r.log.Debug("running a statement", "sql", statement)
}

// summaryOf returns the first line of the statement that is not a comment.
func summaryOf(statement string) string {
	for line := range strings.Lines(statement) {
		line = strings.Trim(line, " (\n")
		if line != "" && !strings.HasPrefix(line, "--") {
			return line
		}
	}
	return ""
}

// Create creates the table and the topic if they are missing, with the relay's own logins. It waits
// for a database or broker that is still starting, but fails on errors that a user must fix.
func (r *Relay) Create(ctx context.Context) error {
	if r.settings.Database.Pooling == settings.PoolingTransaction {
		return errors.New("--create needs a session, which database.pooling Transaction lacks: " +
			"run `relayfleet schema apply` with a direct URL")
	}
	stopAudit := job.Start(ctx, func(ctx context.Context) { r.auditor.Run(ctx, nil, r.observe) })
	defer stopAudit()
	var limits destination.Limits
	err := r.retryOutages(ctx, pipeline.Database, func(ctx context.Context) (err error) {
		limits, err = r.destination.CreationLimits(ctx)
		if err != nil {
			return err
		}
		return refuseNewTable(ctx, r.db, r.settings, limits)
	})
	if err != nil {
		return err
	}
	// The table and the topic are created concurrently, so that applications can write events while
	// the broker is down.
	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return r.createTable(ctx) })
	both.Go(func() error { return r.createTopic(ctx, limits) })
	return both.Wait()
}

// refuseNewTable fails if the table is missing and the fleet may not create it.
func refuseNewTable(ctx context.Context, db *postgres.DB, s settings.Settings, limits destination.Limits) error {
	if limits.Table == nil {
		return nil
	}
	if exists, err := outbox.Exists(ctx, db, outbox.Table(s.Table)); err != nil || exists {
		return err
	}
	return &problem.Problem{Code: problem.DestinationProtected, Err: limits.Table}
}

func (r *Relay) createTable(ctx context.Context) error {
	config := schema.AdminConfig(databaseConfig(r.settings, ""), "")
	config.Database = r.settings.Database
	db, err := postgres.Open(config) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return err
	}
	defer db.Close()
	// Waiting for the database is a separate step, so that the end of an outage is reported at once,
	// and not only after an index has been built.
	if err := r.retryOutages(ctx, pipeline.Database, db.Pool().Ping); err != nil {
		return err
	}
	return r.retryOutages(ctx, pipeline.Database, func(ctx context.Context) error { return r.applySchema(ctx, db) })
}

func (r *Relay) applySchema(ctx context.Context, db *postgres.DB) error {
	checker := newChecker(r.settings, db, r.settings.TableMapping())
	if err := r.refuseExistingRows(ctx, db, checker); err != nil {
		return err
	}
	note := func(sentence string) { r.log.Info("about the table", "note", sentence) }
	left, err := checker.Apply(ctx, schema.Changes{
		OwnSchema:    true,
		KeepTriggers: true, // Adding a trigger would wait for a lock on a table in use.
		Show:         r.logStatement,
		Note:         note,
		Warn:         func(p report.Publication) { r.log.Warn("subscribers need the same DDL", "note", p.Warning()) },
	})
	switch {
	case err == nil && left.ChangedMark() != nil && checker.Check(ctx) == nil:
		return nil // The fleet may have changed its mark long ago. The schema check warns of that.
	case err == nil:
		left.NoteUnpublishedColumns(note)
		err = blockingFindings(left)
	case postgres.Classify(err).Code == problem.PermissionDenied && checker.Check(ctx) == nil:
		// The role may not alter the table, but relays can use it as it is. The schema check logs
		// the optional parts that are missing, which the table's owner can add.
		return nil
	}
	if err != nil && postgres.Classify(err).Code != problem.Unreachable {
		return permanentError{fmt.Errorf("%w\n"+
			"`relayfleet schema check` shows what is missing, and `relayfleet schema apply` prepares the table as its owner", err)}
	}
	return err
}

// blockingFindings returns an error that lists the findings which stop relays, or nil if there are
// none.
func blockingFindings(found schema.Report) error {
	var all []error
	for _, f := range found.Findings {
		if f.Severity == schema.Blocking {
			all = append(all, fmt.Errorf("%s\n  %s", f.Message, f.Advice))
		}
	}
	return errors.Join(all...)
}

// refuseExistingRows fails for a table whose rows another program may have published already.
// Adding the relay's columns would make all those rows look unpublished.
func (r *Relay) refuseExistingRows(ctx context.Context, db *postgres.DB, checker *schema.Checker) error {
	checked, err := checker.CheckAll(ctx)
	if err != nil {
		return err
	}
	if found, err := mayHavePublishedRows(ctx, db, checked, outbox.Table(r.settings.Table)); err != nil || !found {
		return err
	}
	question := fmt.Errorf("%s.%s holds rows and lacks the relay's columns, so they may have been published already. "+
		"Nothing in it was changed.\n"+
		"Decide with `relayfleet schema apply --existing-rows publish|skip`, or choose another --table",
		r.settings.Table.Schema, r.settings.Table.Name)
	if checked.AsksForRetention() {
		question = fmt.Errorf("%w.\nBesides, %s", question, schema.RetentionQuestion)
	}
	return permanentError{question}
}

// mayHavePublishedRows reports whether the table is new to relays, and has rows but lacks their
// columns.
func mayHavePublishedRows(ctx context.Context, db *postgres.DB, checked schema.Report, table outbox.Table) (bool, error) {
	if !checked.NeedsChoiceOfRows() {
		return false, nil
	}
	return outbox.HasRows(ctx, db, table)
}

// permanentError marks an error that retryOutages must not retry, whatever its problem code.
type permanentError struct{ error }

// retryOutages repeats step until it succeeds or fails permanently. It reports an outage as the
// pipeline's circuit breakers do, so that the log, the status report and a drain all see it.
func (r *Relay) retryOutages(ctx context.Context, d pipeline.Dependency, step func(context.Context) error) error {
	began, reported := time.Now(), problem.OK
	for {
		err := step(ctx)
		if err == nil {
			if reported != problem.OK {
				r.observe(pipeline.BreakerReset{Dependency: d, Downtime: time.Since(began)})
			}
			return nil
		}
		cause := Diagnose(d, err)
		if ctx.Err() != nil || errors.As(err, new(permanentError)) || !cause.Code.MayEndByItself() {
			return fmt.Errorf("--create: %s: %w", d, err)
		}
		if cause.Code != reported {
			reported = cause.Code
			r.observe(pipeline.BreakerTripped{Dependency: d, Cause: cause, Err: err})
		}
		_ = job.Sleep(ctx, createRetryWait) // The next step sees that ctx has ended.
	}
}
