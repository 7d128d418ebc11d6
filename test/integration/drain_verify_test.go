//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

func TestDrainWaitsForARetry(t *testing.T) {
	forEachWay(t, func(l *laptop, drain func(...string) *program) {
		t := l.t
		l.exec(insertEvent + `VALUES (gen_random_uuid(), 'a', '` + l.topic + `.late', '1'), (gen_random_uuid(), 'a', NULL, '2')`)
		relay := drain()
		relay.awaitLog("batch not fully published")
		relay.requireRunningFor(500 * time.Millisecond)
		require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: l.topic + ".late", Partitions: 1, Replicas: 1}))
		relay.requireExit(0)
		require.EqualValues(t, 1, l.records())
	})
}
