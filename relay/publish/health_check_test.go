package publish_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/publish"
)

// checkHealth makes the requests of a relay's health check.
func checkHealth(t *testing.T, p *publish.Producer) {
	t.Helper()
	require.NoError(t, p.Probe(t.Context()))
	_, err := p.ClusterID(t.Context())
	require.NoError(t, err)
}

// A relay gives the check 15 s, which is enough for nine requests of 1.5 s.
func TestFirstHealthCheckMakesFewRequests(t *testing.T) {
	t.Parallel()
	for topic, most := range map[string]int64{fleetTopic: 9, "": 7} {
		proxy, p := newProxiedProducer(t, to(topic))
		var requests atomic.Int64
		proxy.OnRequest(func(string, string) { requests.Add(1) })
		checkHealth(t, p)
		require.LessOrEqual(t, requests.Load(), most)
	}
}

func TestProducerAsksForNothingThatItsRightsDeny(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.User("PLAIN", "relay", password, kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: fleetTopic, Pattern: kmsg.ACLResourcePatternTypeLiteral,
		Operation: kmsg.ACLOperationWrite, Allow: true,
	}))
	cluster.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
		assert.NotEqual(t, kmsg.DescribeConfigs.Name(), kmsg.NameForKey(r.Key()))
		if metadata, ok := r.(*kmsg.MetadataRequest); ok && assert.Len(t, metadata.Topics, 1) {
			assert.Equal(t, fleetTopic, *metadata.Topics[0].Topic)
		}
		return nil, nil, false
	})
	p := newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) { c.Authentication = plain(t, password) })
	checkHealth(t, p)
	requirePublished(t, p, numbered(1))
	checkHealth(t, p)
}
