package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

// The tests of the two stores keep the golden files equal to the statements that relays send. A
// block must match one statement from its name to its end.
func TestClaimLoopPageShowsTheRealStatements(t *testing.T) {
	t.Parallel()
	const inRows, byShard = "rows/testdata/relayfleet.sql", "shards/testdata/queue.sql"
	for name, golden := range map[string]string{"claim-loop/claim": inRows, "claim-loop/settle": inRows, "claim-loop/shard-guard": byShard} {
		block := docs.Block{Code: guideBlock(t, name)}
		label, _, _ := strings.Cut(block.Code, "\n")
		_, rest, found := strings.Cut(read(t, "../../relay/outbox/"+golden), label)
		require.True(t, found, "%s has no statement %s", golden, label)
		statement, _, _ := strings.Cut(rest, ";\n")
		require.Regexp(t, "^"+block.OutputPattern()+"$", label+statement+";", name)
	}
}
