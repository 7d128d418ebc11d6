package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDocumentsTogetherAreNoLargerThanTheirFile(t *testing.T) {
	file, size := strings.Repeat("---\nkind: ConfigMap\n", 1000), 0
	for _, d := range SplitDocuments([]byte(file)) {
		size += len(d.Text)
	}
	require.Equal(t, len(file), size)
}

func TestReadFileStopsAtTheLimit(t *testing.T) {
	data, err := ReadFile("-", strings.NewReader(strings.Repeat("#", maxFileBytes)))
	require.NoError(t, err)
	require.Len(t, data, maxFileBytes)

	input := strings.NewReader(strings.Repeat("#", maxFileBytes+100))
	_, err = ReadFile("-", input)
	require.EqualError(t, err, "the file is larger than the limit of 16 MiB")
	require.Equal(t, 99, input.Len())
}
