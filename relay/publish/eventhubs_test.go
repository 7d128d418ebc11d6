package publish_test

import (
	"net"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	codecNone = 0
	codecGzip = 1
)

// codecs lists the compression of each batch in a produce request.
func codecs(r kmsg.Request) (all []int16) {
	for _, topic := range r.(*kmsg.ProduceRequest).Topics {
		for _, partition := range topic.Partitions {
			var batch kmsg.RecordBatch
			_ = batch.ReadFrom(partition.Records)
			all = append(all, batch.Attributes&7)
		}
	}
	return all
}

// newEventHubs is a fake that fails the test for a request outside the service's documented limits.
func newEventHubs(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	versions := kversion.Stable()
	for key, version := range map[kmsg.Key]int16{kmsg.Produce: 7, kmsg.Metadata: 5, kmsg.Fetch: 6, kmsg.InitProducerID: 1, kmsg.ApiVersions: 3} {
		versions.SetMaxKeyVersion(key.Int16(), version)
	}
	cluster := newCluster(t, append(options, kfake.MaxVersions(versions))...)
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		size, millis := len(new(kmsg.RequestFormatter).AppendRequest(nil, r, 0)), r.(*kmsg.ProduceRequest).TimeoutMillis
		if size >= 1_046_528 || millis <= 20_000 || slices.Max(codecs(r)) > codecGzip {
			t.Errorf("request of %d bytes with timeout %d ms and codecs %v", size, millis, codecs(r))
			return nil, net.ErrClosed, true
		}
		return nil, nil, false
	})
	return cluster
}

func TestEventHubsLimitsAreKept(t *testing.T) {
	batch := numbered(500)
	for i := range batch.Events {
		batch.Events[i].Payload = noise(5000)
	}
	batch.Events[0].Payload = noise(1_046_528)
	batch.Events[1].Payload = noise(1_039_000)
	for host, compression := range map[string]settings.Compression{
		"orders.servicebus.windows.net":       "",
		"orders.servicebus.usgovcloudapi.net": settings.Gzip,
		"Orders.ServiceBus.ChinaCloudAPI.cn":  settings.Zstd,
	} {
		t.Run(host, func(t *testing.T) {
			cluster := newEventHubs(t)
			p := newProducer(t, []string{host + ":9093"}, defaultTimeouts, func(c *publish.Config) { c.Compression = compression })
			require.NoError(t, p.Redirect(cluster.ListenAddrs()))
			outcomes, err := publishBatch(t, p, batch)
			require.NoError(t, err)
			require.Equal(t, event.PermanentError, outcomes[0].Kind)
			require.Contains(t, outcomes[0].Reason, "request limit")
			requireAll(t, event.Published, outcomes[1:])
			require.ElementsMatch(t, eventIDs(batch)[1:], ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
		})
	}
}

func TestEventHubsIsRecognisedByItsUsername(t *testing.T) {
	cluster := newEventHubs(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "$ConnectionString", secretWord))
	requirePublished(t, newProducer(t, cluster.ListenAddrs(), defaultTimeouts, func(c *publish.Config) {
		c.Authentication = &settings.Authentication{Type: settings.Plain, Username: "$ConnectionString", PasswordFile: secret(t, secretWord)}
	}), numbered(500))
}

func TestRefusedCompressionIsTurnedOff(t *testing.T) {
	cluster := newCluster(t)
	fault := cluster.Fault(kfake.Fault{
		Keys: produceRequests, Err: kerr.UnsupportedForMessageFormat, Count: -1,
		When: func(r kmsg.Request) bool { return slices.Max(codecs(r)) != codecNone },
	})
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(500))
	requirePublished(t, p, numbered(500))
	require.Equal(t, 1, fault.Hits())
	require.Len(t, consume(t, cluster.ListenAddrs(), fleetTopic), 1000)
}
