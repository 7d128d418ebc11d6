package relay

import (
	"errors"
	"fmt"
	"testing"

	"github.com/IBM/sarama"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestDiagnose(t *testing.T) {
	require.Equal(t, problem.Problem{Code: problem.TopicMissing},
		Diagnose(pipeline.Broker, problem.WithCode(problem.TopicMissing, errors.New("no topic"))))
	for code, isOutage := range map[sarama.KError]bool{sarama.ErrNotEnoughReplicas: true, sarama.ErrNotLeaderForPartition: true, sarama.ErrRequestTimedOut: true, sarama.ErrUnknown: false} {
		require.Equal(t, isOutage, Diagnose(pipeline.Broker, problem.WithCode(problem.BrokerFailed, fmt.Errorf("send: %w", code))).Outage, code)
	}
	require.Equal(t, problem.Problem{Code: problem.BrokerFailed}, Diagnose(pipeline.Broker, errors.New("anything else")))
	require.Equal(t, problem.Problem{Code: problem.ColumnsMissing, Details: []string{"claim_token"}},
		Diagnose(pipeline.Database, &problem.Problem{Code: problem.ColumnsMissing, Details: []string{"claim_token"}, Err: errors.New("columns")}))
	require.Equal(t, problem.Problem{Code: problem.DatabaseFailed}, Diagnose(pipeline.Database, errors.New("anything else")))
	require.Equal(t, problem.Problem{Code: problem.DatabaseFailed, Overload: true},
		Diagnose(pipeline.Database, fmt.Errorf("claim: %w", &problem.Problem{Code: problem.DatabaseFailed, Overload: true, Err: errors.New("canceled")})))
	const lockTimeout = "55P03"
	require.Equal(t, problem.Problem{Code: problem.DatabaseFailed, Splittable: true}, Diagnose(pipeline.Database, &pgconn.PgError{Code: lockTimeout}))
}
