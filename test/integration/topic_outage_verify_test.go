//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestIdleRelayNoticesThatTheBrokerIsGone(t *testing.T) {
	t.Parallel()
	needServers(t)
	var relays []*relay
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	for _, hasTopic := range []bool{true, false} {
		f := newFleet(t)
		if !hasTopic {
			f.Settings.Topic, f.Settings.TopicFrom.Template = "", "{topic}"
		}
		relays = append(relays, f.startVia(proxy))
	}
	awaitAll := func(want problem.Code) {
		for _, r := range relays {
			r.await("the broker is "+string(want), func(c report.Report) bool { return c.Broker.Code == want })
		}
	}
	awaitAll(problem.OK)
	proxy.Cut()
	awaitAll(problem.Unreachable)
	require.NoError(t, proxy.Restore())
	awaitAll(problem.OK)
}
