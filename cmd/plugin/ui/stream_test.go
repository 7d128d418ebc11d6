package ui

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyChangesAreSent(t *testing.T) {
	sent := sentParts{}
	update := func(current parts) string {
		recorder := httptest.NewRecorder()
		require.NoError(t, sent.update(recorder, current))
		return recorder.Body.String()
	}
	require.Equal(t, "data: {\"a\":1,\"b\":2,\"c\":3}\n\n", update(parts{"a": 1, "b": 2, "c": 3}))
	require.Equal(t, "data: {}\n\n", update(parts{"a": 1, "b": 2, "c": 3}))
	require.Equal(t, "data: {\"b\":\"x\\n\\ny\",\"c\":null}\n\n", update(parts{"a": 1, "b": "x\n\ny"}))
}
