package publish_test

import (
	"net"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// A current broker looks this old too if one byte in its list of versions is damaged.
func TestBrokerThatAdvertisesNoRecordBatchesIsAnError(t *testing.T) {
	t.Parallel()
	for version := range int16(3) {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(kmsg.Produce.Int16(), version)
		cluster := newCluster(t)
		cluster.ControlKey(kmsg.ApiVersions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			cluster.KeepControl()
			response := r.ResponseKind().(*kmsg.ApiVersionsResponse)
			versions.EachMaxKeyVersion(func(key, highest int16) {
				response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: highest})
			})
			return response, nil, true
		})
		outcomes, err := publishBatch(t, newProducer(t, cluster.ListenAddrs(), shortRetries), numbered(5))
		require.ErrorIs(t, err, sarama.ErrUnsupportedVersion)
		requireAll(t, event.Unsent, outcomes)
	}
}

// A broker should refuse a version that it lacks, but Event Hubs has been known to hang up instead.
func TestBrokerThatHangsUpAtAPIVersions4IsUsable(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	cluster.ControlKey(kmsg.ApiVersions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if r.GetVersion() > 3 {
			return nil, net.ErrClosed, true
		}
		return nil, nil, false
	})
	requirePublished(t, newProducer(t, cluster.ListenAddrs(), shortRetries), numbered(5))
}

// docs/guides/brokers.md tells users that such a broker shows up as an outage, and fails no event.
func TestBrokerWithoutIdempotentProducersIsAnOutage(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.UnsupportedVersion, Count: -1})
	p := newProducer(t, cluster.ListenAddrs(), shortRetries)
	requireProblem(t, problem.BrokerFailed, p.Probe(t.Context()))
	outcomes, err := publishBatch(t, p, numbered(5))
	require.ErrorIs(t, err, sarama.ErrUnsupportedVersion)
	requireAll(t, event.Unsent, outcomes)
}
