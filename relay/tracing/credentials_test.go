package tracing

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestRefusedTokenIsFoundWithoutEvents(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer right" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	login := &settings.HTTPAuthentication{TokenFile: filepath.Join(t.TempDir(), "token")}
	write := func(token string) { require.NoError(t, os.WriteFile(login.TokenFile, []byte(token), 0o600)) }
	write("right")
	e := New(Config{Collector: settings.Collector{URL: server.URL, Authentication: login}, Failed: func(error) {}, Counted: func(int, int) {}})
	require.NoError(t, e.export(t.Context()))

	write("wrong")
	require.ErrorContains(t, e.CheckCredentials(t.Context()), string(problem.AuthenticationFailed))
	require.NoError(t, e.export(t.Context()), "the previous token stays in use")
	write("right")
	require.NoError(t, e.CheckCredentials(t.Context()))
}
