package kafka_test

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// TestNothingOutlivesAKilledTest starts this test binary once more, as a test that starts a broker,
// and kills it.
func TestNothingOutlivesAKilledTest(t *testing.T) {
	service.Need(t)
	const marker = "RELAYFLEET_TEST_VICTIM"
	if name := os.Getenv(marker); name != "" {
		kafka.StartForTest(t, kafka.Options{Name: name})
		select {}
	}
	name := service.TemporaryName()
	child := exec.Command(os.Args[0], "-test.run", "^TestNothingOutlivesAKilledTest$")
	child.Env = append(os.Environ(), marker+"="+name)
	require.NoError(t, child.Start())
	var broker service.Process
	require.Eventually(t, func() bool {
		found, err := kafka.Find(name)
		if err != nil {
			return false
		}
		broker = found.Process(0)
		return broker.Alive()
	}, 2*time.Minute, 20*time.Millisecond)
	require.NoError(t, child.Process.Kill())
	require.Error(t, child.Wait())
	require.Eventually(t, func() bool { return !broker.Alive() }, time.Minute, 20*time.Millisecond)

	// The next start of any broker removes the data.
	c := kafka.StartForTest(t, kafka.Options{})
	_, err := kafka.Find(name)
	require.ErrorIs(t, err, service.ErrNotFound)

	requireIPv4Socket(t, c.Addresses()[0])

	// A killed JVM does not clean up, so its temporary files must be in the cluster's folder.
	require.NoError(t, c.Admin().CreateTopic(t.Context(), admin.Topic{
		Name: "packed", Partitions: 1, Replicas: 1,
		Config: map[string]string{"compression.type": "lz4"},
	}))
	produce(t, c, "packed", "first")
	unpacked, err := filepath.Glob(filepath.Join(c.Dir(), "tmp", "*lz4*"))
	require.NoError(t, err)
	require.NotEmpty(t, unpacked)

	process := c.Process(0)
	require.NoError(t, c.Remove(t.Context()))
	require.False(t, process.Alive())
	require.NoDirExists(t, c.Dir())
}

// requireIPv4Socket checks that the listener is of the only kind that WSL 2 forwards to 127.0.0.1.
func requireIPv4Socket(t *testing.T, address string) {
	t.Helper()
	sockets, err := os.ReadFile("/proc/net/tcp")
	require.NoError(t, err)
	const listensOnLoopback = "0100007F:%04X 00000000:0000 0A"
	require.Contains(t, string(sockets), fmt.Sprintf(listensOnLoopback, netip.MustParseAddrPort(address).Port()))
}

func TestMissingJavaIsReported(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := kafka.Start(t.Context(), kafka.Options{})
	require.ErrorIs(t, err, kafka.ErrNoJava)
	require.ErrorContains(t, err, "java is missing")
}

func TestAnOldJavaCountsAsMissing(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for _, version := range []string{"1.8.0_402", "11.0.22"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "java"), []byte("#!/bin/sh\necho 'openjdk version \""+version+"\"'"), 0o755))
		_, err := kafka.Start(t.Context(), kafka.Options{})
		require.ErrorIs(t, err, kafka.ErrNoJava)
		require.ErrorContains(t, err, "too old")
	}
}

func produce(t *testing.T, c *kafka.Cluster, topic, value string) {
	t.Helper()
	config := c.Admin().Config()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Metadata.Retry.Max = 20
	config.Producer.Retry.Max = 20
	producer, err := sarama.NewSyncProducer(c.Addresses(), config)
	require.NoError(t, err)
	defer producer.Close()
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
	require.NoError(t, err)
}
