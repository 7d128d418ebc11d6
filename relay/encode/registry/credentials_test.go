package registry

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestRefusedTokenIsFoundWithoutEvents(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer right" {
			w.WriteHeader(http.StatusUnauthorized)
		} else {
			w.WriteHeader(http.StatusForbidden) // The login may read only its own subjects.
		}
	}))
	defer server.Close()
	login := &settings.HTTPAuthentication{TokenFile: filepath.Join(t.TempDir(), "token")}
	write := func(token string) { require.NoError(t, os.WriteFile(login.TokenFile, []byte(token), 0o600)) }
	write("right")
	r, err := New(Config{
		SchemaRegistry: settings.SchemaRegistry{URL: server.URL, Authentication: login}, Changed: func(*problem.Problem) {}, ReloadFailed: func(error) {},
	})
	require.NoError(t, err)
	require.NoError(t, r.Check(t.Context()))

	write("wrong")
	require.ErrorContains(t, r.CheckCredentials(t.Context()), string(problem.AuthenticationFailed))
	require.NoError(t, r.Check(t.Context()), "the previous token stays in use")
	write("right")
	require.NoError(t, r.CheckCredentials(t.Context()))
}

func TestRefusedLoginNamesItsSetting(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer server.Close()
	r, err := New(Config{SchemaRegistry: settings.SchemaRegistry{URL: server.URL}, Changed: func(*problem.Problem) {}})
	require.NoError(t, err)
	require.ErrorContains(t, r.Check(t.Context()), "refuses the login: check schemaRegistry.authentication")
	down := settings.SchemaRegistry{URL: "http://" + testnet.UnusedAddress(t)}
	r, err = New(Config{SchemaRegistry: down, Changed: func(*problem.Problem) {}})
	require.NoError(t, err)
	require.Regexp(t, `the TCP connection .*schemaRegistry\.url`, r.Check(t.Context()).Error())
}
