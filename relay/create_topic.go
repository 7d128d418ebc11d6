package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// enoughBrokers is the size of a cluster in which a topic can lose a broker and still take records.
// Smaller clusters are usually for development.
const enoughBrokers = 3

// errSingleReplica is ensureTopic's refusal of an existing topic. The Job and --create each word it
// with their own way out.
var errSingleReplica = errors.New("the topic has a single replica")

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
	switch err := ensureTopic(ctx, s, producer, topic, limits, created); {
	case err == nil:
		return nil
	case errors.Is(err, errSingleReplica):
		return &ProvisionError{report.ProvisionFailure{Step: report.StepReplicas}, singleReplicaRefusal(s, report.AcceptInSpec)}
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
		err := ensureTopic(ctx, r.settings, r.producers[r.workers()], publish.NewTopic{}, limits, &created)
		LogTopic(r.log, r.settings.Topic, publish.NewTopic{}, created)
		if errors.Is(err, errSingleReplica) {
			return permanentError{singleReplicaRefusal(r.settings,
				"start without --create, after `relayfleet schema apply` if the table is missing")}
		}
		return err
	})
}

func singleReplicaRefusal(s settings.Settings, accept string) error {
	return errors.New(report.SingleReplicaRefusal(fmt.Sprintf("topic %q", s.Topic), accept))
}

// ensureTopic creates the topic if it is missing and the fleet may create it, and otherwise checks
// the existing one. It adds to created what the user should know.
func ensureTopic(
	ctx context.Context, s settings.Settings, producer *publish.Producer,
	wanted publish.NewTopic, limits destination.Limits, created *report.Created,
) error {
	if limits.Topic != nil {
		if err := refuseNewTopic(ctx, producer, limits); err != nil {
			return err
		}
		return checkExistingTopic(ctx, s, producer, wanted, limits, created)
	}
	creation, err := producer.EnsureTopic(ctx, wanted)
	if err != nil {
		return err
	}
	if !creation.IsNew {
		return checkExistingTopic(ctx, s, producer, wanted, limits, created)
	}
	layout, _ := producer.TopicLayout(ctx) // It is only for the report.
	created.Topic, created.Partitions, created.Replicas = true, layout.Partitions, layout.Replicas
	created.TooFewInSync = layout.InSync > 0 && layout.InSync < min(creation.MinInSync, layout.Replicas)
	return nil
}

// refuseNewTopic fails if the topic, which the fleet may not create, is missing.
func refuseNewTopic(ctx context.Context, producer *publish.Producer, limits destination.Limits) error {
	err := producer.Probe(ctx)
	if err != nil && Diagnose(pipeline.Broker, err).Code == problem.TopicMissing {
		if refused, ok := errors.AsType[*destination.RefusedError](limits.Topic); ok {
			refused.Own.ClusterID, _ = producer.ClusterID(ctx) // The id is only for the error message.
		}
		return &problem.Problem{Code: problem.DestinationProtected, Err: limits.Topic}
	}
	return err
}

// checkExistingTopic returns errSingleReplica for a topic with one replica, as a consumer creates
// it by subscribing first. A fleet that may be publishing with this topic must not be stopped, so
// wherever the evidence leaves a doubt, it only adds a warning to created.
func checkExistingTopic(
	ctx context.Context, s settings.Settings, producer *publish.Producer,
	wanted publish.NewTopic, limits destination.Limits, created *report.Created,
) error {
	if s.Topic == "" { // Every row names its own topic.
		return nil
	}
	layout, err := producer.TopicLayout(ctx)
	if err != nil {
		return err
	}
	if layout.Partitions < int(wanted.Partitions) {
		created.Partitions = layout.Partitions
	}
	if layout.Replicas != 1 || wanted.ReplicationFactor == 1 || layout.Brokers == 1 {
		return nil
	}
	if layout.Brokers >= enoughBrokers && (limits.IsMoving || !limits.HasPublished) {
		isUnused, _ := producer.IsTopicUnused(ctx) // A partition that does not answer may have records.
		if isUnused && (limits.IsMoving || !mayHavePublishedElsewhere(ctx, s)) {
			return errSingleReplica
		}
	}
	created.Replicas = layout.Replicas
	return nil
}

// mayHavePublishedElsewhere asks the table about a fleet whose topic has never had a record. Rows
// can name their own topics, so such a fleet may be publishing all the same.
func mayHavePublishedElsewhere(ctx context.Context, s settings.Settings) bool {
	db, err := postgres.Open(databaseConfig(s, "provision")) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return true
	}
	defer db.Close()
	isUnpublished, err := isTableUnpublished(ctx, db, s)
	if err != nil {
		// A Job that only creates the topic may have no database login. The topic must then decide alone,
		// which is safe because a failed Job leaves running relays as they are.
		return postgres.Classify(err).Code != problem.CredentialsMissing
	}
	return !isUnpublished
}

// isTableUnpublished reports whether the table has never had a row, or its newest rows are all for
// the fleet's topic.
func isTableUnpublished(ctx context.Context, db *postgres.DB, s settings.Settings) (bool, error) {
	table, mapping := outbox.Table(s.Table), s.TableMapping()
	if exists, err := outbox.Exists(ctx, db, table); err != nil || !exists {
		return !exists, err
	}
	hasRows, err := outbox.HasRows(ctx, db, table)
	if err != nil {
		return false, err
	}
	if !hasRows {
		return outbox.IsUnused(ctx, db, table)
	}
	topics, err := outbox.RecentTopics(ctx, db, table, mapping)
	return !slices.ContainsFunc(topics, func(topic string) bool { return topic != "" && topic != s.Topic }), err
}

// LogTopic logs a new topic, and the warnings about a new or existing one.
func LogTopic(log *slog.Logger, name string, wanted publish.NewTopic, created report.Created) {
	warnings := strings.Join(created.TopicWarnings(int(wanted.Partitions), int(wanted.ReplicationFactor)), "; ")
	switch {
	case created.Topic && warnings == "":
		log.Info("topic created", "topic", name, "partitions", created.Partitions, "replicas", created.Replicas)
	case created.Topic:
		log.Warn("topic created", "topic", name, "partitions", created.Partitions, "replicas", created.Replicas, "note", warnings)
	case warnings != "":
		log.Warn("topic already exists", "topic", name, "note", warnings)
	}
}
