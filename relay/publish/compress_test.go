package publish

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// Some consumers limit frames of unknown size to 1 MiB.
func TestLargeZstdBatchStatesItsSize(t *testing.T) {
	for _, size := range []int{200 << 10, 2 << 20, 2 * roundBytes} {
		frame, err := compress(sarama.CompressionZSTD, size, func(b []byte) []byte { return append(b, make([]byte, size)...) })
		require.NoError(t, err)
		var header zstd.Header
		require.NoError(t, header.Decode(frame))
		require.EqualValues(t, size, header.FrameContentSize)
	}
}
