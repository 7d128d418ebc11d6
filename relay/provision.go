package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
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
	return &ProvisionError{report.ProvisionFailure{Step: step, Code: cause.Code, Details: cause.Details}, fmt.Errorf("%s: %w", d, err)}
}

// ProvisionTable is `schema apply` with grants to the role of the relays' login. Without ownerURIFile that login makes the table.
func ProvisionTable(ctx context.Context, s settings.Settings, ownerURIFile string, changes schema.Changes) *ProvisionError {
	db, err := postgres.Open(databaseConfig(s, "provision")) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	defer db.Close()
	relays, err := db.Identify(ctx)
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	if failure := provisionFor(ctx, relays, s, ownerURIFile, changes); failure != nil {
		return failure
	}
	// A GRANT by a role without the grant option only warns.
	found, err := newChecker(s, db, s.TableMapping()).CheckAll(ctx)
	switch err = cmp.Or(err, schema.Blocks(found.Findings)); {
	case err == nil:
		return nil
	case postgres.Classify(err).Code == problem.PermissionDenied:
		return failedStep(report.StepTable, pipeline.Database, err)
	default:
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
}

func provisionFor(ctx context.Context, relays postgres.Identity, s settings.Settings, ownerURIFile string, changes schema.Changes) *ProvisionError {
	config := schema.AdminConfig(databaseConfig(s, ""), ownerURIFile)
	if ownerURIFile == "" {
		config.Database = s.Database
	}
	db, err := postgres.Open(config) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return failedStep(report.StepOwner, pipeline.Database, err)
	}
	defer db.Close()
	owner, err := db.Identify(ctx)
	if err != nil {
		return failedStep(report.StepOwner, pipeline.Database, err)
	}
	if owner.Database != relays.Database {
		return failedStep(report.StepSameDatabase, pipeline.Database, errors.New("the owner's URI names another database than the relays use"))
	}
	changes.Role = relays.Role
	if err := applyAsOwner(ctx, ownersSettings(s), db, changes); err != nil {
		return failedStep(report.StepTable, pipeline.Database, err)
	}
	return nil
}

func applyAsOwner(ctx context.Context, s settings.Settings, db *postgres.DB, changes schema.Changes) error {
	checker := newChecker(s, db, s.TableMapping())
	if s.Mapping.ByShard() && changes.ExistingRows == "" {
		if found, err := mayHoldHistory(ctx, db, checker, outbox.Table(s.Table)); err != nil {
			return err
		} else if found {
			return &problem.Problem{Code: problem.StatusUnmapped, Err: errors.New("the table holds rows and lacks the relays' columns, so they may have been published already")}
		}
	}
	left, err := checker.Apply(ctx, changes)
	return cmp.Or(err, left.Refusal(), schema.Blocks(left.Findings))
}

// ProvisionTopic creates the fleet's topic with the relays' login, unless it exists.
func ProvisionTopic(ctx context.Context, s settings.Settings, topic publish.NewTopic) (created bool, _ *ProvisionError) {
	producer, err := publish.New(brokerConfig(s, "provision"))
	if err == nil {
		defer producer.Close()
		created, err = producer.EnsureTopic(ctx, topic)
	}
	switch {
	case err == nil:
		return created, nil
	case publish.IsCreationRefused(err):
		return false, failedStep(report.StepTopic, pipeline.Broker, err)
	default:
		return false, failedStep(report.StepBroker, pipeline.Broker, err)
	}
}
