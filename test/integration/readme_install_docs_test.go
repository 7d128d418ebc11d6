//go:build verify

package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReadmeLeadsFromACloneToARecord(t *testing.T) {
	t.Parallel()
	l, programs := newLaptop(t), t.TempDir()
	// exec lets the cleanup's signal reach the relay.
	relay := l.inClone(programs, strings.Replace(guideBlock(t, "readme/relay"), "relayfleet relay", "exec relayfleet relay", 1))
	require.Eventually(t, func() bool { return relay.log() != "" }, 5*time.Minute, often, "go install")
	relay.awaitLog("relay ready")
	l.requireRecord(programs, guideBlock(t, "readme/event"))

	l.exec("CREATE TABLE orders AS SELECT 7 AS id, false AS paid")
	l.exec(guideBlock(t, "readme/insert"))
	l.inClone(programs, "kcat -C -b localhost:9092 -t orders -c 2").requireExit(0, `{"paid": true}`)
	l.requireJournal()
}
