package cmd

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

func TestProfilesStayOnTheLoopbackAddressUnlessAnotherIsGiven(t *testing.T) {
	for given, want := range map[string]string{
		"": "", ":6060": "127.0.0.1:6060", "6060": "127.0.0.1:6060", "0.0.0.0:6060": "0.0.0.0:6060", "[::1]:6060": "[::1]:6060",
	} {
		require.Equal(t, want, loopback(given))
	}
}

func TestAnEmptyAddressServesNothingAndATakenOneIsAnError(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	stop, err := serveAll(t.Context(), log, []endpoint{{name: "metrics"}})
	require.NoError(t, err)
	stop()

	taken := endpoint{"reports", "127.0.0.1:0", http.NotFoundHandler(), time.Second, false}
	stop, err = serveAll(t.Context(), log, []endpoint{taken, {"metrics", "no address", nil, time.Second, false}})
	require.ErrorContains(t, err, "serve metrics")
	require.Nil(t, stop)
}

func TestABarePortIsAnAddress(t *testing.T) {
	taken := httptest.NewServer(http.NotFoundHandler())
	defer taken.Close()
	_, port, err := net.SplitHostPort(taken.Listener.Addr().String())
	require.NoError(t, err)
	_, err = serveAll(t.Context(), slog.New(slog.DiscardHandler), []endpoint{{name: "reports", address: port}})
	require.ErrorContains(t, err, ":"+port+": bind")
}

// The test replaces the default address with a port of its own, which it keeps busy.
func TestTakenDefaultPortEndsOnlyAnOperatorsRelay(t *testing.T) {
	taken := httptest.NewServer(http.NotFoundHandler())
	defer taken.Close()
	start := func(args ...string) error {
		c := newRelay()
		for _, name := range []string{"listen", "metrics-listen"} {
			require.NoError(t, c.Flag(name).Value.Set(taken.Listener.Addr().String()))
		}
		c.SetArgs(append(args, "--database-url", madeUpURL, "--brokers", "127.0.0.1:1", "--topic", "orders"))
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		return c.ExecuteContext(ctx)
	}
	require.NoError(t, start())
	require.ErrorContains(t, start("--config", settingsFile(t, completeFile+"fleet: {uid: u-1}")), "serve reports")
	t.Setenv("RELAYFLEET_METRICS_LISTEN", taken.Listener.Addr().String())
	require.ErrorContains(t, start(), "serve metrics")
}

func TestProfilesHideTheURL(t *testing.T) {
	args := os.Args
	defer func() { os.Args = args }()
	os.Args = []string{"relayfleet", "relay", "--database-url=" + madeUpURL, "--database-url", madeUpURL + "2"}
	response := httptest.NewRecorder()
	profiles().ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/debug/pprof/cmdline", nil))
	require.Contains(t, response.Body.String(), "relay\x00--database-url=<URI>")
	require.NotContains(t, response.Body.String(), madeUpPassword)
}

func TestRelayServesMetricsAndProfiles(t *testing.T) {
	first, err := service.FreePorts(3)
	require.NoError(t, err)
	var ports []string
	for i := range 3 {
		ports = append(ports, net.JoinHostPort(service.Loopback, strconv.Itoa(first+i)))
	}
	path := filepath.Join(t.TempDir(), "settings.yaml")
	require.NoError(t, os.WriteFile(path, []byte(`
version: 2
table: {schema: public, name: outbox}
topic: orders
database: {uriFile: /nowhere/uri}
kafka: {bootstrapServers: ["127.0.0.1:1"]}
mapping: {preset: Lab}
ordering: {mode: None}
`), 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- runUntil(ctx, "relay", "--config", path, "--listen", ports[0], "--metrics-listen", ports[1], "--pprof-listen", ports[2], "--grace", "1s")
	}()
	require.Contains(t, get(t, "http://"+ports[1]+"/metrics"), "relayfleet_events_in_flight 0")
	require.Contains(t, get(t, "http://"+ports[2]+"/debug/pprof/"), "goroutine")
	require.Contains(t, get(t, "http://"+ports[0]+"/v1/report"), `"limits":["attempts"`)
	cancel()
	require.NoError(t, <-ended)
}

// The operator learns from the relay itself that an image is too old; an exit would only
// look like a crash. A user who runs a relay by hand gets the error.
func TestRelayReportsUnsupportedSettings(t *testing.T) {
	port, err := service.FreePorts(1)
	require.NoError(t, err)
	address := net.JoinHostPort(service.Loopback, strconv.Itoa(port))
	path := filepath.Join(t.TempDir(), "settings.yaml")
	write := func(uid string) {
		require.NoError(t, os.WriteFile(path, []byte(`
version: 2
fleet: {namespace: shop, name: orders, uid: "`+uid+`"}
table: {schema: public, name: outbox}
topic: orders
database: {uriFile: /nowhere/uri}
kafka: {bootstrapServers: ["127.0.0.1:1"]}
ordering: {mode: Key, shards: 3}
`), 0o600))
	}
	write("")
	require.ErrorContains(t, runUntil(t.Context(), "relay", "--config", path, "--listen", address), `unknown field "shards"`)

	write("u-1")
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- runUntil(ctx, "relay", "--config", path, "--listen", address) }()
	said := get(t, "http://"+address+"/v1/report")
	require.Contains(t, said, `"resource":"u-1"`)
	require.Contains(t, said, `"state":"Refusing","refused":["ordering.shards"]`)
	get(t, "http://"+address+"/livez")
	response, err := http.Get("http://" + address + "/readyz")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusServiceUnavailable, response.StatusCode, "the relays of the previous version stay")
	cancel()
	require.NoError(t, <-ended)
}

// get asks until there is an answer.
func get(t *testing.T, url string) string {
	t.Helper()
	var body string
	require.Eventually(t, func() bool {
		response, err := http.Get(url)
		if err != nil {
			return false
		}
		defer response.Body.Close()
		data, err := io.ReadAll(response.Body)
		body = string(data)
		return err == nil && response.StatusCode == http.StatusOK
	}, 30*time.Second, 20*time.Millisecond)
	return body
}

func runUntil(ctx context.Context, args ...string) error {
	c := newRoot() //nolint:contextcheck // The commands get the context below.
	c.SetArgs(args)
	return c.ExecuteContext(ctx)
}
