package schema

import (
	"context"
	"errors"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// WithDestination adds a finding to the report if the table's recorded destination does not allow
// the topics of the settings. It contacts no broker, so it cannot compare the cluster. Only
// commands call it, because a relay checks the destination when it takes ownership of the table.
func (c *Checker) WithDestination(ctx context.Context, r Report, s settings.Settings) (Report, error) {
	hasDestinationPerRow := s.TopicFrom != settings.TopicFrom{} && len(s.Kafka.BootstrapServers) > 0
	if s.Topic == "" && !hasDestinationPerRow {
		return r, nil // The command was not told where events go.
	}
	related, _, err := ownership.RelatedTables(ctx, c.db.Pool(), c.outbox.Table)
	if err == nil {
		err = destination.New(c.db, s).Admit(ctx, related)
	}
	if refused, ok := errors.AsType[*destination.RefusedError](err); ok {
		found := Finding{Code: problem.DestinationProtected, Severity: Blocking}
		found.Message, found.Advice = refused.Explain()
		r.Findings = slices.Concat([]Finding{found}, r.Findings)
		return r, nil
	}
	// A verdict that depends on the Kafka cluster's id is left to the relays, which know that id.
	needsClusterID := err != nil && postgres.Classify(err).Code == problem.Unchecked
	// A blocking finding, such as a missing table, explains an error better than the error does.
	if err == nil || needsClusterID || Blocks(r.Findings) != nil {
		return r, nil //nolint:nilerr // The report has the cause.
	}
	return r, err
}
