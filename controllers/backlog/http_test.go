package backlog

import (
	"bytes"
	"compress/gzip"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/relayfleet/relayfleet/relay/report"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func serve(t *testing.T, handler http.HandlerFunc) (address string) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestReadReport(t *testing.T) {
	t.Parallel()
	want := report.Report{Version: report.Version, Namespace: "shop", Resource: "r", Pod: "p", State: report.Running}
	got, err := NewHTTPReader().Read(t.Context(), serve(t, func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, report.Path, r.URL.Path)
		data, err := report.Encode(want)
		assert.NoError(t, err)
		_, _ = w.Write(data)
	}))
	require.NoError(t, err)
	require.Equal(t, want, got)
}

func TestReadRejectsInvalidResponses(t *testing.T) {
	t.Parallel()
	elsewhere := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a redirect was followed") })
	// Under the race detector, compressing in the handler can outlast the reader's timeout.
	var bomb bytes.Buffer
	compressor := gzip.NewWriter(&bomb)
	_, _ = compressor.Write(make([]byte, 2<<20))
	require.NoError(t, compressor.Close())
	for name, tc := range map[string]struct {
		handler http.HandlerFunc
		want    error
	}{
		"another status": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }, ErrRefused},
		"a redirect": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://"+elsewhere, http.StatusFound)
		}, ErrRefused},
		"no JSON":         {func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>")) }, ErrMalformed},
		"another version": {func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"version":2}`)) }, ErrMalformed},
		"endless body": {func(w http.ResponseWriter, r *http.Request) {
			for r.Context().Err() == nil {
				if _, err := w.Write([]byte(strings.Repeat("x", 1024))); err != nil {
					return
				}
			}
		}, ErrMalformed},
		"truncated body": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte(`{"version":1}`))
		}, ErrUnreachable},
		"gzip bomb": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", "gzip")
			_, _ = w.Write(bomb.Bytes())
		}, ErrMalformed},
		"deeply nested JSON": {func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(strings.Repeat(`[`, report.MaxBytes)))
		}, ErrMalformed},
		"NaN": {func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"version":1,"backlog":{"ageSeconds":NaN}}`))
		}, ErrMalformed},
		"a huge count": {func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"version":1,"partitions":1e999}`))
		}, ErrMalformed},
		"endless early hints": {func(w http.ResponseWriter, r *http.Request) {
			for r.Context().Err() == nil {
				w.WriteHeader(http.StatusEarlyHints)
			}
		}, ErrUnreachable},
		"a large header": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Large", strings.Repeat("x", 64<<10))
		}, ErrUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := NewHTTPReader().Read(t.Context(), serve(t, tc.handler))
			require.ErrorIs(t, err, tc.want)
		})
	}
}

func TestReadTimesOut(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	start := time.Now()
	_, err = NewHTTPReader().Read(t.Context(), listener.Addr().String())
	require.ErrorIs(t, err, ErrUnreachable)
	require.GreaterOrEqual(t, time.Since(start), readTimeout)
}

func TestNoProxyIsUsed(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	require.Nil(t, NewHTTPReader().client.Transport.(*http.Transport).Proxy)
}

var _ Reader = (*HTTPReader)(nil)
