package journal

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

// storedEntry is format 1, which every later release must read.
const storedEntry = "010e636c7573746572808080808040d8048080c489e5c5b206040c6f726465727320010000000000000000000000000000021680808080804000faffffff0f020404313214323032362d30312d3031ffffffff0000000704c3bc00000000038000000002622000000000000000000000000000000000000ad8040000020231000000000200000003"

func TestStoredEntryOpensWhole(t *testing.T) {
	want := &Entry{
		Entry: event.Entry{
			ClusterID: "cluster", Producer: event.Producer{ID: 1 << 40, Epoch: 300}, ProducerSince: time.UnixMicro(1_800_000_000_000_000),
			Parts: []event.Part{
				{Topic: "orders", TopicID: [16]byte{1, 15: 2}, Partition: 11, Producer: event.Producer{ID: 1 << 40}, FirstSequence: 1<<31 - 3, IsCompressed: true},
				{Topic: "b", Producer: event.Producer{ID: 5, Epoch: 300}},
			},
		},
		Rows: [][]Row{{{"12", "2026-01-01", 1<<32 - 1, 7}, {"ü", "", 3, 1 << 31}}, {{"1", "", 2, 3}}},
	}
	require.Equal(t, storedEntry, hex.EncodeToString(want.Encode()))
	stored, err := hex.DecodeString(storedEntry)
	require.NoError(t, err)
	got, err := DecodeEntry(stored)
	require.NoError(t, err)
	require.Equal(t, want, got)

	rows, err := DecodeRows(EncodeRows(want.Rows[0]))
	require.NoError(t, err)
	require.Equal(t, want.Rows[0], rows)
}

func TestIncompleteOrLaterEntryIsRefused(t *testing.T) {
	stored, err := hex.DecodeString(storedEntry)
	require.NoError(t, err)
	for n := range stored {
		_, err := DecodeEntry(stored[:n])
		require.ErrorIs(t, err, errFormat, "%d bytes", n)
	}
	stored[0]++
	_, err = DecodeEntry(stored)
	require.ErrorIs(t, err, errFormat)
}

// Digests are stored. The CRC-32 of "123456789" is the standard's check value, 0xcbf43926.
func TestDigestKeepsItsStoredValue(t *testing.T) {
	require.Equal(t, uint32(0xabcd3926), Digest("123456789", 0x1234abcd))
	require.Equal(t, uint32(0xabcd0000), Digest("", 0x1234abcd))
}
