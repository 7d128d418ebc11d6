package ui

import (
	"context"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestMain(m *testing.M) { plugintest.Main(m) }

// proxy stands before the API server. It counts requests and open watches, and accepts one token.
type proxy struct {
	*httptest.Server

	kubeconfig        string
	token             atomic.Value
	requests, watches atomic.Int64
}

func startProxy(t *testing.T, config *rest.Config) *proxy {
	t.Helper()
	target, err := url.Parse(config.Host)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(io.Discard, "", 0)
	forward.Transport, err = rest.TransportFor(config)
	require.NoError(t, err)
	p := &proxy{kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	p.token.Store("first")
	p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/leases") {
			p.requests.Add(1)
		}
		if r.Header.Get("Authorization") != "Bearer "+p.token.Load().(string) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if r.URL.Query().Has("watch") {
			p.watches.Add(1)
			defer p.watches.Add(-1)
		}
		r.Header.Del("Authorization")
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	p.logIn(t, "production", "first")
	return p
}

func (p *proxy) logIn(t *testing.T, contextName, token string) {
	t.Helper()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	require.NoError(t, clientcmd.WriteToFile(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{"test": {Server: p.URL, CertificateAuthorityData: authority}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"test": {Token: token}},
		Contexts:       map[string]*clientcmdapi.Context{contextName: {Cluster: "test", AuthInfo: "test"}},
		CurrentContext: contextName,
	}, p.kubeconfig))
}

func (p *proxy) connect() (*fleet.Cluster, error) {
	return fleet.Connect(&clientcmd.ClientConfigLoadingRules{ExplicitPath: p.kubeconfig}, &clientcmd.ConfigOverrides{})
}

// site is a running Server. The test plays its relays.
type site struct {
	url, browserURL string
	address         string
	cluster         *proxy
	stop            func()

	failed atomic.Pointer[[]fleet.FailedEvent]
	execs  atomic.Int64
	// frozen stops the server's writes while a test holds it, and leaves its connections open.
	frozen sync.RWMutex
}

type freezableListener struct {
	net.Listener

	frozen *sync.RWMutex
}

func (l freezableListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return freezableConn{conn, l.frozen}, err
}

type freezableConn struct {
	net.Conn

	frozen *sync.RWMutex
}

func (c freezableConn) Write(p []byte) (int, error) {
	c.frozen.RLock()
	defer c.frozen.RUnlock()
	return c.Conn.Write(p)
}

func startSite(t *testing.T, options Options) *site {
	t.Helper()
	plugintest.Need(t)
	s := &site{cluster: startProxy(t, plugintest.Config), address: "127.0.0.1:0"}
	s.serve(t, options)
	return s
}

// serve starts the server, after a stop on the same port.
func (s *site) serve(t *testing.T, options Options) {
	t.Helper()
	options.Connect = s.cluster.connect
	server, err := New(t.Context(), options)
	require.NoError(t, err)
	server.failedEvents = func(cluster *fleet.Cluster, ctx context.Context, key client.ObjectKey, filter fleet.FailedFilter) ([]fleet.FailedEvent, error) {
		s.execs.Add(1)
		if events := s.failed.Load(); events != nil {
			selected := slices.DeleteFunc(slices.Clone(*events), func(e fleet.FailedEvent) bool { return filter.IDs != nil && e.ID != filter.IDs[0] })
			return selected[:min(filter.Limit, len(selected))], nil
		}
		return cluster.FindFailedEvents(ctx, key, filter)
	}
	listener, err := Listen(t.Context(), s.address)
	require.NoError(t, err)
	s.url, s.browserURL, s.address = server.URL(listener), server.BrowserURL(listener), listener.Addr().String()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context())) // Tabs close first, or they would log the lost connection.
	var serving sync.WaitGroup
	serving.Go(func() { assert.NoError(t, server.Serve(ctx, freezableListener{listener, &s.frozen})) })
	s.stop = func() {
		cancel()
		serving.Wait()
	}
	t.Cleanup(s.stop)
}
