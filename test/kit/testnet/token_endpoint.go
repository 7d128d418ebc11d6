package testnet

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// TokenEndpoint is an HTTPS server with a replaceable handler.
type TokenEndpoint struct {
	*httptest.Server
	requests atomic.Int64
	handler  atomic.Pointer[http.HandlerFunc]
}

// NewTokenEndpoint starts an endpoint with a self-signed certificate.
func NewTokenEndpoint(t testing.TB, handler http.HandlerFunc) *TokenEndpoint {
	t.Helper()
	e := &TokenEndpoint{}
	e.Handle(handler)
	e.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.requests.Add(1)
		(*e.handler.Load())(w, r)
	}))
	e.Config.ErrorLog = log.New(io.Discard, "", 0)
	e.StartTLS()
	t.Cleanup(e.Close)
	return e
}

// Handle replaces the handler.
func (e *TokenEndpoint) Handle(handler http.HandlerFunc) { e.handler.Store(&handler) }

// Requests counts all requests so far.
func (e *TokenEndpoint) Requests() int64 { return e.requests.Load() }

// CA returns the certificate that clients must trust, in PEM.
func (e *TokenEndpoint) CA() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: e.Certificate().Raw})
}
