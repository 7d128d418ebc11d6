package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// ProvisionError says which step of ProvisionTable or ProvisionTopic has failed.
type ProvisionError struct {
	report.ProvisionFailure

	Err error
}

func (e *ProvisionError) Error() string { return e.Err.Error() }

func (e *ProvisionError) Unwrap() error { return e.Err }

// IsOutage is true if another try may succeed.
func (e *ProvisionError) IsOutage() bool {
	return e.Step != report.StepSameDatabase && e.Code.MayEndByItself()
}

func failedStep(step report.ProvisionStep, d pipeline.Dependency, err error) *ProvisionError {
	cause := Diagnose(d, err)
	failure := report.ProvisionFailure{Step: step, Code: cause.Code, Details: cause.Details}
	if unnamed, ok := errors.AsType[*destination.UnnamedError](err); ok {
		failure.Previous = unnamed.Previous
	}
	if refused, ok := errors.AsType[*destination.RefusedError](err); ok {
		failure.Previous, failure.Refusal = refused.Refusing.Topic, refused.Refusal
	}
	return &ProvisionError{failure, fmt.Errorf("%s: %w", d, err)}
}

// failedCheck is failedStep for an error about the table, after checker has examined it.
func failedCheck(step report.ProvisionStep, checker *schema.Checker, err error) *ProvisionError {
	failure := failedStep(step, pipeline.Database, err)
	failure.Details = checker.WithServed(failure.Code, failure.Details)
	return failure
}

// ProvisionTable does what `schema apply` does, and grants the relays' role what it needs. It
// connects as the owner in ownerURIFile, or with the relays' own login if that is empty. It adds
// what it has made to created.
func ProvisionTable(
	ctx context.Context, s settings.Settings, ownerURIFile string, changes schema.Changes, created *report.Created,
) *ProvisionError {
	db, err := postgres.Open(databaseConfig(s, "provision")) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	defer db.Close()
	relays, err := db.Identify(ctx)
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	limits, err := destination.New(db, s).CreationLimits(ctx)
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	if err := refuseNewTable(ctx, db, s, limits); err != nil {
		return failedStep(report.StepTable, pipeline.Database, err)
	}
	if failure := provisionFor(ctx, relays, s, ownerURIFile, changes, created); failure != nil {
		return failure
	}
	// The table is checked again with the relays' login, because a GRANT by a role without the grant
	// option does not fail. PostgreSQL only warns.
	checker := newChecker(s, db, s.TableMapping())
	found, err := checker.CheckAll(ctx)
	err = cmp.Or(err, schema.Blocks(found.Findings))
	switch {
	case err == nil:
		found.NoteIndexes(changes.Note)
		return nil
	case postgres.Classify(err).Code == problem.PermissionDenied:
		return failedStep(report.StepTable, pipeline.Database, err)
	default:
		return failedCheck(report.StepDatabase, checker, err)
	}
}

// ProvisionConfig returns the connection with which ProvisionTable changes the table.
func ProvisionConfig(s settings.Settings, ownerURIFile string) postgres.Config {
	config := schema.AdminConfig(databaseConfig(s, ""), ownerURIFile)
	config.Database = config.WithURIFlag("--owner-uri-file")
	if ownerURIFile == "" {
		config.Database = s.Database
	}
	return config
}

func provisionFor(
	ctx context.Context, relays postgres.Identity, s settings.Settings,
	ownerURIFile string, changes schema.Changes, created *report.Created,
) *ProvisionError {
	db, err := postgres.Open(ProvisionConfig(s, ownerURIFile)) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return failedStep(report.StepOwner, pipeline.Database, err)
	}
	defer db.Close()
	owner, err := db.Identify(ctx)
	if err != nil {
		return failedStep(report.StepOwner, pipeline.Database, err)
	}
	if owner.Database != relays.Database {
		return failedStep(report.StepSameDatabase, pipeline.Database,
			errors.New("the owner's URI names another database than the relays use"))
	}
	changes.Role = relays.Role
	checker := newChecker(ownersSettings(s), db, s.TableMapping())
	if err := applyAndRecordCreated(ctx, s, db, checker, changes, created); err != nil {
		return failedCheck(report.StepTable, checker, err)
	}
	return nil
}

// applyAndRecordCreated applies the schema changes, and records in created what is new. It looks
// the table up even after an error, because a later statement can fail after the table was created.
func applyAndRecordCreated(
	ctx context.Context, s settings.Settings, db *postgres.DB, checker *schema.Checker, changes schema.Changes, created *report.Created,
) error {
	existed, err := outbox.Exists(ctx, db, outbox.Table(s.Table))
	if err != nil {
		return err
	}
	show, addsSomething := changes.Show, false
	changes.Show = func(statement string) {
		summary := summaryOf(statement)
		isGrantOrRecord := strings.HasPrefix(summary, "GRANT ") || strings.Contains(summary, "relayfleet:record_adoption")
		addsSomething = addsSomething || !isGrantOrRecord
		show(statement)
	}
	err = applyAsOwner(ctx, s, db, checker, changes)
	if !existed {
		created.Table, _ = outbox.Exists(ctx, db, outbox.Table(s.Table)) // The log has the statements in any case.
	} else if err == nil && addsSomething && !created.Table {
		// The table was extended, and it is not one that an earlier attempt has just created.
		created.Additions = true
	}
	return err
}

func applyAsOwner(ctx context.Context, s settings.Settings, db *postgres.DB, checker *schema.Checker, changes schema.Changes) error {
	if s.Mapping.ByShard() && changes.ExistingRows == "" {
		if err := requireChoiceOfRows(ctx, db, checker, outbox.Table(s.Table)); err != nil {
			return err
		}
	}
	left, err := checker.Apply(ctx, changes)
	left.NoteUnpublishedColumns(changes.Note)
	if changed := left.ChangedMark(); changed != nil { // No relay has the new settings, so only the Job's log can show the SQL.
		return fmt.Errorf("%w\n%s", left.Refusal(), strings.Join(changed.Statements, "\n"))
	}
	return cmp.Or(err, left.Refusal(), schema.Blocks(left.Findings))
}

// requireChoiceOfRows fails if the table's rows may have been published already. The error names
// any column that seems to mark them, and also asks for retention.policy if Apply would.
func requireChoiceOfRows(ctx context.Context, db *postgres.DB, checker *schema.Checker, table outbox.Table) error {
	checked, err := checker.CheckAll(ctx)
	if err != nil {
		return err
	}
	if found, err := mayHavePublishedRows(ctx, db, checked, table); err != nil || !found {
		return err
	}
	if i := slices.IndexFunc(checked.Findings, func(f schema.Finding) bool { return f.Code == problem.StatusUnmapped }); i >= 0 {
		return schema.Blocks(checked.Findings[i:])
	}
	question := &problem.Problem{
		Code: problem.StatusUnmapped,
		Err: errors.New("the table holds rows and lacks the relays' columns, so they may have been published already: " +
			"spec.provision.table.existingRows decides what becomes of them"),
	}
	if checked.AsksForRetention() {
		question.Details = []string{problem.DetailRetention}
		question.Err = fmt.Errorf("%w. Besides, %s", question.Err, schema.RetentionQuestion)
	}
	return question
}
