//go:build verify

//verify:check exactly_once/selftest

package integration

import (
	"bytes"
	byteorder "encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/selftest"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

func TestSelftestFailsIfTheBrokerDropsNoRepeats(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	// Without a producer id, the broker cannot recognise a repeat.
	onBatches(f.proxyBroker(), func(_ int32, batch []byte) {
		copy(batch[producerAt:], bytes.Repeat([]byte{0xff}, recordCountAt-producerAt))
		byteorder.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[checkedFrom:], crc32.MakeTable(crc32.Castagnoli)))
	})
	r := f.startSelftest("--kills=1", "-o", "json").requireExit(2, "not exactly once").result()
	require.Equal(t, selftest.Failed, r.Verdict)
	require.Positive(t, r.Repeats)
	require.Equal(t, [3]int{f.scratchRecords() - r.Events, 0, 0}, [3]int{r.Duplicated, r.RepeatsDropped, r.Lost})
}

func TestSelftestDoesNotTakeCompactionForALoss(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.BrokerConfigs(map[string]string{"log.cleaner.backoff.ms": "50"}))
	require.NoError(t, err)
	defer cluster.Close()
	f.Settings.Kafka.BootstrapServers = cluster.ListenAddrs()
	require.NoError(t, admin.Cluster{Addresses: cluster.ListenAddrs()}.CreateTopic(t.Context(),
		admin.Topic{Name: f.scratch, Partitions: 1, Replicas: 1, Config: map[string]string{"cleanup.policy": "compact"}}))
	require.Empty(t, f.startSelftest("--kills=1").requireExit(1, "without compaction").stdout.String())
}

func TestSelftestCleansUpAfterAnError(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	refuseBatches(f.proxyBroker(), kerr.InvalidRecord)
	f.startSelftest().requireExit(1, "the broker refuses the events of the test: the broker finds the record invalid")
}
