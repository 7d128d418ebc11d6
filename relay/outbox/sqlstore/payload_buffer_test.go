package sqlstore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPayloadBufferAllocatesNothingForABatchLikeTheLast(t *testing.T) {
	var buffer PayloadBuffer
	payload := make([]byte, 512)
	fill := func() {
		buffer = buffer.Reuse()
		for range 1000 {
			buffer.clone(payload)
		}
	}
	fill()
	require.Zero(t, testing.AllocsPerRun(3, fill))
}

func TestPayloadBufferKeepsLittleAfterLargePayloads(t *testing.T) {
	var buffer PayloadBuffer
	buffer.clone(make([]byte, 8*maxReusedBytes))
	require.Less(t, cap(buffer.Reuse().space), 2*maxReusedBytes)
}
