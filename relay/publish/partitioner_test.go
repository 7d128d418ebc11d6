package publish

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestEveryPartitionerSpreadsNullKeysButNotEmptyOnes(t *testing.T) {
	all := []int32{0, 1, 2, 3, 4, 5, 6}
	for _, name := range settings.Partitioners() {
		p := newPartitioner(name)
		partitionsOf := func(key []byte) map[int32]bool {
			seen := map[int32]bool{}
			for range 20 {
				partition, err := p.choose(key, stickyBytes, all, all)
				require.NoError(t, err)
				seen[partition] = true
			}
			return seen
		}
		require.Len(t, partitionsOf([]byte{}), 1, name)
		require.Len(t, partitionsOf(nil), len(all), name)
	}
}
