package relay

import (
	"errors"
	"fmt"
	"testing"

	"github.com/IBM/sarama"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestDiagnose(t *testing.T) {
	require.Equal(t, pipeline.Cause{Code: report.TopicMissing},
		Diagnose(pipeline.Broker, &publish.Problem{Code: report.TopicMissing, Err: errors.New("no topic")}))
	for code, isOutage := range map[sarama.KError]bool{sarama.ErrNotEnoughReplicas: true, sarama.ErrNotLeaderForPartition: true, sarama.ErrRequestTimedOut: true, sarama.ErrUnknown: false} {
		require.Equal(t, isOutage, Diagnose(pipeline.Broker, &publish.Problem{Code: report.BrokerFailed, Err: fmt.Errorf("send: %w", code)}).Outage, code)
	}
	require.Equal(t, pipeline.Cause{Code: report.BrokerFailed}, Diagnose(pipeline.Broker, errors.New("anything else")))
	require.Equal(t, pipeline.Cause{Code: report.ColumnsMissing, Details: []string{"claim_token"}},
		Diagnose(pipeline.Database, &outbox.Problem{Code: report.ColumnsMissing, Details: []string{"claim_token"}, Err: errors.New("columns")}))
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed}, Diagnose(pipeline.Database, errors.New("anything else")))
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed, Overload: true},
		Diagnose(pipeline.Database, fmt.Errorf("claim: %w", &outbox.Problem{Code: report.DatabaseFailed, Overload: true, Err: errors.New("canceled")})))
	const lockTimeout = "55P03"
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed, Splittable: true}, Diagnose(pipeline.Database, &pgconn.PgError{Code: lockTimeout}))
}
