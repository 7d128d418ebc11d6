package wire

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
)

func TestTopicLimitIsReadAgainAfterABrokerWasUnreachable(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	require.NoError(t, err)
	defer cluster.Close()
	c := newTestClient(t, cluster.ListenAddrs()...)
	require.NoError(t, c.DiscoverBrokers(t.Context()))
	limit := func() int {
		topic := new(Topic)
		c.setLimits(t.Context(), map[string]*Topic{"t": topic})
		return topic.Limit
	}

	c.dialer.lookUp = func(context.Context, string) ([]string, error) { return nil, &net.DNSError{IsNotFound: true} }
	require.Zero(t, limit())

	c.dialer.lookUp = net.DefaultResolver.LookupHost
	require.Positive(t, limit())
}
