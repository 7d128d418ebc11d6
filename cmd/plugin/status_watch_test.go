package plugin

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// liveCommand runs in the background, and collects both output streams.
type liveCommand struct {
	t         *testing.T
	interrupt context.CancelFunc
	// wait returns the command's result.
	wait func() error

	mu     sync.Mutex
	output strings.Builder
}

// startLive uses terminal for all streams, unless it is nil.
func startLive(t *testing.T, terminal io.ReadWriter, args ...string) *liveCommand {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	ended := make(chan error, 1)
	c := &liveCommand{t: t, interrupt: cancel, wait: sync.OnceValue(func() error { return <-ended })}
	root := New("v0.0.0-test")
	root.SetArgs(append([]string{"--kubeconfig=" + plugintest.Kubeconfig(t, "alice", "system:masters")}, args...))
	root.SetIn(strings.NewReader(""))
	root.SetOut(c)
	root.SetErr(c)
	if terminal != nil {
		root.SetIn(terminal)
		root.SetOut(terminal)
		root.SetErr(terminal)
	}
	go func() { ended <- root.ExecuteContext(ctx) }()
	t.Cleanup(func() { cancel(); _ = c.wait() })
	return c
}

func (c *liveCommand) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.output.Write(p)
}

func (c *liveCommand) text() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.output.String()
}

func (c *liveCommand) expect(pattern string) {
	c.t.Helper()
	require.EventuallyWithT(c.t, func(t *assert.CollectT) { assert.Regexp(t, pattern, c.text()) }, patience, glance)
}

// faultyProxy stands before the API server. It counts requests, and answers them with status unless
// that is 0.
type faultyProxy struct {
	*httptest.Server

	requests, status atomic.Int32
}

func newFaultyProxy(t *testing.T) *faultyProxy {
	t.Helper()
	plugintest.Need(t)
	target, err := url.Parse(plugintest.Config.Host)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(io.Discard, "", 0)
	forward.Transport, err = rest.TransportFor(plugintest.Config)
	require.NoError(t, err)
	p := &faultyProxy{}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.requests.Add(1)
		if status := p.status.Load(); status != 0 {
			w.WriteHeader(int(status))
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	return p
}

func TestWatchAppendsChangesAndSurvivesAnOutage(t *testing.T) {
	t.Parallel()
	namespace, proxy := plugintest.Namespace(t), newFaultyProxy(t)
	orders, mails := plugintest.Fleet(t, namespace, "orders", nil), plugintest.Fleet(t, namespace, "mails", nil)
	c := startLive(t, nil, "status", "--watch", "-n", namespace, "--kubeconfig", kubeconfigForServer(t, clientcmdapi.Cluster{Server: proxy.URL}, ""))
	c.expect(`orders +Publishing`)

	requests := proxy.requests.Load()
	makeFailed(orders)
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), orders))
	c.expect(`orders +FailedEvents`)
	assert.Equal(t, requests, proxy.requests.Load(), "a change costs no request")

	proxy.status.Store(http.StatusServiceUnavailable)
	proxy.CloseClientConnections()
	c.expect("Not up to date, retrying")
	require.NoError(t, plugintest.Admin.Delete(t.Context(), mails))
	proxy.status.Store(0)
	c.expect("Up to date again.\n" + namespace + "/mails was deleted.")
	assert.Len(t, squeezedLines(c.text()), 7, "a header, two fleets, one change and three notes")
	assert.NotContains(t, c.text(), "\x1b")

	proxy.status.Store(http.StatusUnauthorized)
	proxy.CloseClientConnections()
	require.ErrorContains(t, c.wait(), "log in again")
}

func TestWatchOfOneFleetEndsWhenItVanishes(t *testing.T) {
	t.Parallel()
	namespace := plugintest.Namespace(t)
	orders := plugintest.Fleet(t, namespace, "orders", nil)
	plugintest.Fleet(t, namespace, "other", makeFailed)
	text, document := startLive(t, nil, "status", "orders", "-w", "-n", namespace), startLive(t, nil, "status", "orders", "-w", "-o", "yaml", "-n", namespace)
	text.expect("orders: Publishing")
	document.expect("state: Publishing")
	makeBehind(orders)
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), orders))
	text.expect("orders: Behind")
	document.expect("(?s)state: Publishing.*\n---\n.*state: Behind")

	document.interrupt()
	require.NoError(t, document.wait())
	require.NoError(t, plugintest.Admin.Delete(t.Context(), orders))
	require.EqualError(t, text.wait(), namespace+"/orders was deleted")
}
