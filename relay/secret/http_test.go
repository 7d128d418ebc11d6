package secret

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func write(t *testing.T, path, content string) string {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func post(t *testing.T, client *http.Client, url string) (status int, err error) {
	t.Helper()
	response, err := client.Post(url, "text/plain", strings.NewReader("body"))
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}

func TestRotationKeepsWhatWorks(t *testing.T) {
	var accepted atomic.Value
	server := testnet.NewTokenEndpoint(t, func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		if body, _ := io.ReadAll(r.Body); user != "relay" || password != accepted.Load() || string(body) != "body" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	dir, failures := t.TempDir(), 0
	password := filepath.Join(dir, "password")
	client := NewHTTPClient(HTTPConfig{
		TLS:            &settings.HTTPTLS{CAFile: write(t, filepath.Join(dir, "ca"), string(server.CA()))},
		Authentication: &settings.HTTPAuthentication{Username: "relay", PasswordFile: password},
		Timeout:        time.Minute, ReloadFailed: func(error) { failures++ },
	})
	requireStatus := func(wanted int, why string) {
		t.Helper()
		status, err := post(t, client, server.URL)
		require.NoError(t, err, why)
		require.Equal(t, wanted, status, why)
	}
	_, err := post(t, client, server.URL)
	require.Equal(t, problem.CredentialsMissing, HTTPProblem(err).Code)
	require.Equal(t, []string{problem.DetailPassword}, HTTPProblem(err).Details)

	accepted.Store("first")
	write(t, password, "\uFEFFfirst\r\n")
	requireStatus(http.StatusOK, "the file appears, as an editor saves it")
	require.NoError(t, os.Remove(password))
	requireStatus(http.StatusOK, "the file is deleted")
	write(t, password, "second")
	requireStatus(http.StatusOK, "the file is ahead of the server")
	before := server.Requests()
	requireStatus(http.StatusOK, "again")
	require.Equal(t, before+1, server.Requests(), "the wrong password is not tried for each request")
	require.Equal(t, 2, failures)
	check := func() error { return CheckHTTPCredentials(client, func() { _, _ = post(t, client, server.URL) }) }
	require.ErrorContains(t, check(), string(problem.AuthenticationFailed))
	write(t, password, "first")
	require.NoError(t, check(), "the change is taken back")
	write(t, password, "")
	require.ErrorContains(t, check(), string(problem.CredentialsMissing), "an idle client tests its files too")
	write(t, password, "second")
	require.ErrorContains(t, check(), string(problem.AuthenticationFailed))
	accepted.Store("second")
	requireStatus(http.StatusOK, "the server follows")
	require.NoError(t, check())
	accepted.Store("third")
	requireStatus(http.StatusUnauthorized, "the server is ahead of the file")
	write(t, password, "third")
	requireStatus(http.StatusOK, "the file follows")
}

func TestBearerTokenAndClientCertificate(t *testing.T) {
	ca, err := authority.New("test")
	require.NoError(t, err)
	own, err := ca.Issue(authority.Request{CommonName: "relay"})
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer a.b-c" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	server.TLS.ClientAuth, server.TLS.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	server.TLS.ClientCAs.AppendCertsFromPEM(ca.PEM())
	server.StartTLS()
	defer server.Close()
	file := func(content string) string { return write(t, filepath.Join(t.TempDir(), "file"), content) }
	right := settings.HTTPTLS{CAFile: file(string(ca.PEM())), CertificateFile: file(string(own.Certificate)), PrivateKeyFile: file(string(own.Key))}
	try := func(files settings.HTTPTLS, token string) (int, error) {
		return post(t, NewHTTPClient(HTTPConfig{TLS: &files, Authentication: &settings.HTTPAuthentication{TokenFile: file(token)}, Timeout: time.Minute}), server.URL)
	}
	status, err := try(right, "a.b-c\n")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status)
	_, err = try(settings.HTTPTLS{CertificateFile: right.CertificateFile, PrivateKeyFile: right.PrivateKeyFile}, "a.b-c")
	require.Equal(t, problem.TLSFailed, HTTPProblem(err).Code, "unknown authority")
	_, err = try(settings.HTTPTLS{CAFile: file("text")}, "a.b-c")
	require.Equal(t, problem.CredentialsInvalid, HTTPProblem(err).Code)
	_, err = try(right, "Bearer a.b-c")
	require.Equal(t, problem.CredentialsInvalid, HTTPProblem(err).Code)
	require.NotContains(t, err.Error(), "a.b-c")
}

func TestRedirectIsNotFollowed(t *testing.T) {
	other := testnet.NewFakeServer(t)
	server := httptest.NewServer(http.RedirectHandler("http://"+other.Address(), http.StatusTemporaryRedirect))
	defer server.Close()
	status, err := post(t, NewHTTPClient(HTTPConfig{Timeout: time.Second}), server.URL)
	require.NoError(t, err)
	require.Equal(t, http.StatusTemporaryRedirect, status)
	require.Zero(t, other.Accepted())
}

func TestHeadersAreSentAndRotated(t *testing.T) {
	var received atomic.Value
	server := testnet.NewTokenEndpoint(t, func(_ http.ResponseWriter, r *http.Request) {
		received.Store(r.Header.Get("X-Scope-OrgID") + ", " + r.Header.Get("Authorization"))
	})
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	client := NewHTTPClient(HTTPConfig{
		TLS:     &settings.HTTPTLS{CAFile: write(t, filepath.Join(dir, "ca"), string(server.CA()))},
		Headers: []settings.HTTPHeader{{Name: "x-scope-orgid", Value: "shop"}, {Name: "Authorization", ValueFile: key}},
		Timeout: time.Minute,
	})
	_, err := post(t, client, server.URL)
	require.Equal(t, []string{problem.HeaderDetail(1)}, HTTPProblem(err).Details, "the missing file")

	write(t, key, "hunter2\nsecond line")
	_, err = post(t, client, server.URL)
	require.Equal(t, problem.CredentialsInvalid, HTTPProblem(err).Code)
	require.NotContains(t, err.Error(), "hunter2")

	for _, value := range []string{"Api-Token one", "Api-Token two"} {
		write(t, key, value+"\r\n")
		_, err = post(t, client, server.URL)
		require.NoError(t, err)
		require.Equal(t, "shop, "+value, received.Load())
	}
}
