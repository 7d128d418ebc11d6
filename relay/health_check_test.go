package relay

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The broker is at its connection limit, only the health check is connected, and a send would hang.
func TestHealthCheckWaitsForNoSend(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	require.NoError(t, err)
	defer cluster.Close()
	proxy := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0])
	s, err := settings.Parse(fmt.Appendf(nil, `{version: 2, fleet: {name: orders}, table: {schema: public, name: outbox}, topic: orders,
		database: {uriFile: /database/uri}, kafka: {bootstrapServers: [%q]}}`, proxy.Address()))
	require.NoError(t, err)
	r, err := Open(s, Options{Name: "relay"})
	require.NoError(t, err)
	defer r.Close()
	config := r.pipelineConfig(0)
	require.NoError(t, config.CheckBroker(t.Context()))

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
		_, _ = config.Publishers[0].Publish(t.Context(), batch, event.NewDeadline(time.Now().Add(time.Minute)))
		sentOrRefused <- struct{}{}
	}()
	<-sentOrRefused
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	require.NoError(t, config.CheckBroker(ctx))
}
