package relay

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
)

// The import rules keep these packages apart, so the compiler cannot check this.
func TestStoreAndPublisherCodesAreReportCodes(t *testing.T) {
	for _, file := range []string{"outbox/problem.go", "publish/problem.go"} {
		codes := constants(t, file)
		require.NotEmpty(t, codes, file)
		for name, value := range codes {
			if name == value { // A code is named like its value; other constants are not.
				require.Contains(t, report.Codes(), report.Code(value), file)
			}
		}
	}
}

func TestDiagnose(t *testing.T) {
	require.Equal(t, pipeline.Cause{Code: report.TopicMissing},
		Diagnose(pipeline.Broker, &publish.Problem{Code: publish.TopicMissing, Err: errors.New("no topic")}))
	require.Equal(t, pipeline.Cause{Code: report.BrokerFailed}, Diagnose(pipeline.Broker, errors.New("anything else")))
	require.Equal(t, pipeline.Cause{Code: report.ColumnsMissing, Details: []string{"claim_token"}},
		Diagnose(pipeline.Database, &outbox.Problem{Code: outbox.ColumnsMissing, Details: []string{"claim_token"}, Err: errors.New("columns")}))
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed}, Diagnose(pipeline.Database, errors.New("anything else")))
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed, Overload: true},
		Diagnose(pipeline.Database, fmt.Errorf("claim: %w", &outbox.Problem{Code: outbox.DatabaseFailed, Overload: true, Err: errors.New("canceled")})))
	const lockTimeout = "55P03"
	require.Equal(t, pipeline.Cause{Code: report.DatabaseFailed, Splittable: true}, Diagnose(pipeline.Database, &pgconn.PgError{Code: lockTimeout}))
}

// constants are the string constants of a file, by name.
func constants(t *testing.T, path string) map[string]string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	require.NoError(t, err)
	found := map[string]string{}
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		for i, value := range spec.Values {
			if literal, ok := value.(*ast.BasicLit); ok && literal.Kind == token.STRING && i < len(spec.Names) {
				text, err := strconv.Unquote(literal.Value)
				require.NoError(t, err)
				found[spec.Names[i].Name] = text
			}
		}
		return true
	})
	return found
}
