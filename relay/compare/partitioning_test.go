package compare

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestPartitioningRecommendsOnlyWhatFitsAllKeys(t *testing.T) {
	partitions := []int32{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10}
	key := event.Record{Key: []byte("123456789")}
	const home = 0xcbf43926 % 11 // This is the check value of CRC-32.
	p := newPartitioning(settings.Murmur2)
	report := Report{Compared: 1, Topics: []Topic{{Partitioning: &p}}}

	p.add([]event.Record{key, {}, {Key: []byte{}}, key}, home, partitions)
	require.Equal(t, 1, p.Keys, "null, empty and repeated keys prove nothing")
	require.ErrorContains(t, report.Err(), "set kafka.partitioner: CRC32")

	p.add([]event.Record{key}, (home+1)%11, partitions)
	require.Empty(t, p.Fitting())
	require.NoError(t, report.Err(), "the topic may have grown")
}
