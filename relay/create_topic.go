package relay

import (
	"context"
	"errors"
	"log/slog"

	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// ProvisionTopic creates the fleet's topic with the relays' login, unless it exists. It adds what
// it has made to created.
func ProvisionTopic(ctx context.Context, s settings.Settings, topic publish.NewTopic, created *report.Created) *ProvisionError {
	limits, err := readCreationLimits(ctx, s)
	if err != nil {
		return failedStep(report.StepDatabase, pipeline.Database, err)
	}
	producer, err := publish.New(brokerConfig(s, "provision"))
	if err != nil {
		return failedStep(report.StepBroker, pipeline.Broker, err)
	}
	defer producer.Close()
	switch err := ensureTopic(ctx, producer, topic, limits, created); {
	case err == nil:
		return nil
	case publish.IsCreationRefused(err), Diagnose(pipeline.Broker, err).Code == problem.DestinationProtected:
		return failedStep(report.StepTopic, pipeline.Broker, err)
	default:
		return failedStep(report.StepBroker, pipeline.Broker, err)
	}
}

// readCreationLimits reads from relayfleet_destination whether the fleet may create a new table or
// topic. Without destination.protect there are no limits, and it must not connect, because a Job
// that only creates the topic then has no database login.
func readCreationLimits(ctx context.Context, s settings.Settings) (destination.Limits, error) {
	if !s.Destination.IsProtected() {
		return destination.Limits{}, nil
	}
	db, err := postgres.Open(databaseConfig(s, "provision")) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return destination.Limits{}, err
	}
	defer db.Close()
	return destination.New(db, s).CreationLimits(ctx)
}

// createTopic does for --create what ProvisionTopic does for the Job.
func (r *Relay) createTopic(ctx context.Context, limits destination.Limits) error {
	return r.retryOutages(ctx, pipeline.Broker, func(ctx context.Context) error {
		var created report.Created
		err := ensureTopic(ctx, r.producers[r.workers()], publish.NewTopic{}, limits, &created)
		LogNewTopic(r.log, r.settings.Topic, publish.NewTopic{}, created)
		return err
	})
}

// ensureTopic creates the topic if it is missing and the fleet may create it, and then adds it to
// created.
func ensureTopic(
	ctx context.Context, producer *publish.Producer, topic publish.NewTopic, limits destination.Limits, created *report.Created,
) error {
	if limits.Topic == nil {
		isNew, err := producer.EnsureTopic(ctx, topic)
		if isNew {
			created.Topic = true
			created.Partitions, created.Replicas, _ = producer.TopicSize(ctx) // They are only for the report.
		}
		return err
	}
	err := producer.Probe(ctx)
	if err != nil && Diagnose(pipeline.Broker, err).Code == problem.TopicMissing {
		if refused, ok := errors.AsType[*destination.RefusedError](limits.Topic); ok {
			refused.Own.ClusterID, _ = producer.ClusterID(ctx) // The id is only for the error message.
		}
		return &problem.Problem{Code: problem.DestinationProtected, Err: limits.Topic}
	}
	return err
}

// LogNewTopic logs the topic if it has been created, as a warning if it has a single replica that
// nobody asked for.
func LogNewTopic(log *slog.Logger, name string, wanted publish.NewTopic, created report.Created) {
	if !created.Topic {
		return
	}
	log = log.With("topic", name, "partitions", created.Partitions, "replicas", created.Replicas)
	if created.Replicas == 1 && wanted.ReplicationFactor == 0 {
		log.Warn("topic created", "note", report.SingleReplicaWarning)
		return
	}
	log.Info("topic created")
}
