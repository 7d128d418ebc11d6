package ui

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientIsKnownByItsSocket(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		uid, isKnown := clientUID(r)
		gone := r.Clone(r.Context())
		gone.RemoteAddr = "127.0.0.1:1"
		fmt.Fprint(w, uid, isKnown, isFromUser(r), isFromUser(gone))
	}))
	defer server.Close()
	response, err := http.Get(server.URL)
	require.NoError(t, err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint(os.Geteuid(), true, true, false), string(answer))
}
