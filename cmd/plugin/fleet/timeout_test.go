package fleet

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnlyTheStartOfAnAnswerHasATimeout(t *testing.T) {
	const timeout = 2 * time.Second
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/hang" {
			<-r.Context().Done()
			return
		}
		assert.NoError(t, http.NewResponseController(w).Flush())
		time.Sleep(timeout + 100*time.Millisecond)
		_, _ = io.WriteString(w, "late event")
	}))
	defer server.Close()
	get := func(path string) ([]byte, error) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+path, http.NoBody)
		require.NoError(t, err)
		response, err := (&http.Client{Transport: timeoutTransport{server.Client().Transport, timeout}}).Do(request)
		if err != nil {
			return nil, err
		}
		defer func() { _ = response.Body.Close() }()
		return io.ReadAll(response.Body)
	}
	_, err := get("/hang")
	require.EqualError(t, new(Cluster).Explain(err), "the cluster cannot be reached, or the login failed: no answer within 2s")
	body, err := get("/watch")
	require.NoError(t, err)
	assert.Equal(t, "late event", string(body))
}
