package relay

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// openBehindProxy returns a relay whose health check is connected to a broker behind the proxy.
func openBehindProxy(t *testing.T) (*Relay, pipeline.Config, *testnet.KafkaProxy) {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	proxy := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0])
	s, err := settings.Parse(fmt.Appendf(nil, `{version: 2, fleet: {name: orders}, table: {schema: public, name: outbox}, topic: orders,
		database: {uriFile: /database/uri}, kafka: {bootstrapServers: [%q]}}`, proxy.Address()))
	require.NoError(t, err)
	r, err := Open(s, Options{Name: "relay"})
	require.NoError(t, err)
	t.Cleanup(r.Close)
	config := r.pipelineConfig(0)
	require.NoError(t, config.CheckBroker(t.Context()))
	return r, config, proxy
}

// The broker has reached its connection limit while the relay was idle, and a send would hang.
func TestHealthCheckWaitsForNoSend(t *testing.T) {
	r, config, proxy := openBehindProxy(t)
	require.NoError(t, publish.ConnectOne(t.Context(), r.producers[:r.workers()]))

	proxy.RefuseNewConnections()
	sentOrRefused := make(chan struct{}, 2)
	proxy.OnRequest(func(name, _ string) {
		if name == kmsg.InitProducerID.Name() { // A worker asks for that first on a borrowed connection.
			sentOrRefused <- struct{}{}
			<-t.Context().Done()
		}
	})
	go func() {
		batch := event.Batch{Events: []event.Event{{ID: "1"}}}
		_, _ = config.Publishers[1].Publish(t.Context(), batch, event.NewDeadline(time.Now().Add(time.Minute)))
		sentOrRefused <- struct{}{}
	}()
	<-sentOrRefused
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	require.NoError(t, config.CheckBroker(ctx))
}

// Without a database the relay may not send, so the test stops at the request for a producer id.
func TestWorkersBorrowTheHealthChecksConnectionsAsALastResort(t *testing.T) {
	_, config, proxy := openBehindProxy(t)
	proxy.RefuseNewConnections()
	var hasReachedBroker atomic.Bool
	proxy.OnRequest(func(name, _ string) {
		if name == kmsg.InitProducerID.Name() {
			hasReachedBroker.Store(true)
		}
	})

	batch := event.Batch{Events: []event.Event{{ID: "1"}}}
	_, err := config.Publishers[0].Publish(t.Context(), batch, event.NewDeadline(time.Now().Add(time.Minute)))
	require.True(t, hasReachedBroker.Load(), "%v", err)
}
