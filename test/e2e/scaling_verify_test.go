//go:build verify

//verify:check cluster/scaling

package e2e

import (
	"context"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	// connectionBandwidth lets a relay publish about 73,000 of the test's events a minute over its
	// four connections.
	connectionBandwidth = 50_000
	burstRows           = 600_000

	fleetWithDefaults = `---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: %[1]s}
spec:
  table: outbox
  topic: %[1]s
  database:
    uriFrom: {secretKeyRef: {name: db, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: db, key: ca.crt}}}
  kafka: {bootstrapServers: [%[4]q]}
`
)

// scaledFleet has the default settings for scaling. Its namespace has the name of its shop.
type scaledFleet struct {
	*shop

	t       *testing.T
	started time.Time
	// lastShown keeps the log to one line for each change.
	lastShown string
	// mayRevert is set if a scale-up may count as ineffective.
	mayRevert bool
}

// startScaledFleet appends moreSpec to the manifest.
func startScaledFleet(t *testing.T, name, broker, moreSpec string) *scaledFleet {
	t.Helper()
	kubectlOutput(t, "delete", "namespace", name, "--ignore-not-found")
	f := &scaledFleet{shop: newShop(t, name, load.NewQueueTables), t: t, started: time.Now()}
	createOutbox(t, f.pool, "Queue", name)
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(databaseSecret+fleetWithDefaults, name, f.database.PodURL, f.database.CA, broker)+moreSpec))
	t.Cleanup(func() {
		_, _ = testStack.Kubectl.Run(context.WithoutCancel(t.Context()), "delete", "namespace", name)
	})
	kubectlOutput(t, "wait", "outboxrelay/orders", "-n", name, "--for=condition=Ready", "--timeout=3m")
	return f
}

// commitBurst also starts the clock of the log.
func (f *scaledFleet) commitBurst(rows int) {
	f.t.Helper()
	f.started = time.Now()
	f.exec(f.t, fmt.Sprintf("INSERT INTO outbox (key, payload) SELECT 'key-' || n %% 10000, '{}' FROM generate_series(1, %d) AS n", rows))
}

// TestScalingBehindASlowLink gives a fleet old rows that it keeps up with, and then a burst beside
// a blocked row. The link is slower for the first minute after the fleet has grown.
func TestScalingBehindASlowLink(t *testing.T) {
	needCluster(t)
	broker, link, address := startBrokerBehindLink(t)
	f := startScaledFleet(t, "scaling", address, "")

	f.exec(t, "INSERT INTO outbox (key, payload, topic) VALUES ('halted', '{}', 'no such topic'), ('halted', '{}', NULL)")
	published := 0
	for end := time.Now().Add(80 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		f.exec(t, "INSERT INTO outbox (key, payload, created_at) SELECT gen_random_uuid(), '{}', now() - interval '1 day' FROM generate_series(1, 20)")
		published += 20
	}
	idle := f.status()
	require.EqualValues(t, 1, *idle.Backlog.Blocked)
	require.EqualValues(t, 1, *idle.Scaling.DesiredReplicas)
	require.Nil(t, idle.Scaling.PerRelayPerMinute, "the relay was never behind")

	f.commitBurst(burstRows)
	f.until(3*time.Minute, "the fleet grows", func(s v1beta1.OutboxRelayStatus) bool { return ptr.Deref(s.ReadyReplicas, 0) > 1 })
	require.EqualValues(t, 2, sizesOf(f.status())[0], "a backlog only doubles the fleet at first")
	link.LimitBandwidth(connectionBandwidth * 4 / 10)
	badUntil := time.Now().Add(time.Minute)
	f.until(2*time.Minute, "the bad minute ends", func(v1beta1.OutboxRelayStatus) bool { return time.Now().After(badUntil) })
	link.LimitBandwidth(connectionBandwidth)
	f.until(time.Minute, "an added relay has shards", func(v1beta1.OutboxRelayStatus) bool {
		owners, err := f.checker.Tables.ShardOwners(t.Context())
		return err == nil && owners > 1
	})
	var reasons []string
	f.until(7*time.Minute, "the burst is published", func(s v1beta1.OutboxRelayStatus) bool {
		reasons = append(reasons, s.Scaling.Reason)
		n, _ := broker.Admin().Records("scaling") // The next round asks again.
		return n >= int64(published+burstRows)
	})
	t.Logf("the burst is published after %s", time.Since(f.started).Round(time.Second))
	require.Contains(t, slices.Compact(reasons), "CatchingUp")
}

func (f *scaledFleet) status() v1beta1.OutboxRelayStatus {
	f.t.Helper()
	var relay v1beta1.OutboxRelay
	require.NoError(f.t, testStack.Kubectl.Get(f.t.Context(), &relay, "outboxrelays.outbox.relayfleet.io", "orders", "-n", f.name))
	return relay.Status
}

// sizesOf lists the sizes that a fleet has had after its first one, oldest first.
func sizesOf(s v1beta1.OutboxRelayStatus) (sizes []int32) {
	for _, change := range slices.Backward(s.Scaling.Recent) {
		if change.From > 0 {
			sizes = append(sizes, change.To)
		}
	}
	return sizes
}

// until also fails if a step is undone unexpectedly, or if the reason contradicts the numbers
// beside it.
func (f *scaledFleet) until(limit time.Duration, what string, isDone func(v1beta1.OutboxRelayStatus) bool) {
	f.t.Helper()
	for end := time.Now().Add(limit); ; time.Sleep(4 * time.Second) {
		s := f.status()
		if shown := fmt.Sprintf("%d a minute per relay; %s: %s", ptr.Deref(s.Scaling.PerRelayPerMinute, 0), s.Scaling.Reason, s.Scaling.Message); shown != f.lastShown {
			f.lastShown = shown
			f.t.Logf("%4.0f s: %s", time.Since(f.started).Seconds(), shown)
		}
		require.True(f.t, f.mayRevert || s.Scaling.ScaleUpBlockedUntil == nil, "a step has counted as ineffective")
		require.LessOrEqual(f.t, ptr.Deref(s.Summary.DrainSeconds, 0), int64(s.Scaling.Effective.CatchUpSeconds), "the backlog is said to drain as planned")
		if s.Scaling.Reason == "WithinTarget" && ptr.Deref(s.Backlog.Eligible, 0) >= 10_000 {
			require.LessOrEqual(f.t, *s.Backlog.OldestEligibleAgeSeconds, int64(30))
		}
		if isDone(s) {
			return
		}
		require.True(f.t, time.Now().Before(end), "waited too long until %s", what)
	}
}

// startBrokerBehindLink limits the bandwidth of each connection from a pod.
func startBrokerBehindLink(t *testing.T) (broker *kafka.Cluster, link *testnet.Proxy, address string) {
	t.Helper()
	address = unusedAddressForPods(t)
	broker, err := kafka.Start(t.Context(), kafka.Options{DieWithCaller: true, Listeners: []kafka.Listener{{Name: "LINK", Advertised: []string{address}}}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Remove(context.WithoutCancel(t.Context()))) })
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: "scaling", Partitions: 6, Replicas: 1}))
	link = testnet.NewProxyAt(t, address, broker.ListenerAddresses("LINK")[0])
	link.LimitBandwidth(connectionBandwidth)
	return broker, link, address
}

func unusedAddressForPods(t *testing.T) string {
	t.Helper()
	host, _, err := net.SplitHostPort(testStack.PodBrokers[0])
	require.NoError(t, err)
	_, port, err := net.SplitHostPort(testnet.UnusedAddress(t))
	require.NoError(t, err)
	return net.JoinHostPort(host, port)
}
