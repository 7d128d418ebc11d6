package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"strconv"
	"strings"
	"time"
)

// endpoint is an HTTP server. An empty address disables it.
type endpoint struct {
	name         string
	address      string
	handler      http.Handler
	writeTimeout time.Duration
	// optional skips the endpoint, instead of failing, if its address is unavailable.
	optional bool
}

// serveAll starts the endpoints. They run until stop is called, not until ctx ends, so that a relay
// still reports during its shutdown.
func serveAll(ctx context.Context, log *slog.Logger, endpoints []endpoint) (stop func(), err error) {
	var stops []func()
	stop = func() {
		for _, s := range stops {
			s()
		}
	}
	for _, e := range endpoints {
		if e.address == "" {
			continue
		}
		one, err := e.serve(ctx, log)
		if e.optional && err != nil {
			log.Info("default port unavailable, running without this endpoint", "endpoint", e.name, "error", err)
			continue
		}
		if err != nil {
			stop()
			return nil, err
		}
		stops = append(stops, one)
	}
	return stop, nil
}

func (e endpoint) serve(ctx context.Context, log *slog.Logger) (stop func(), err error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", withColon(e.address))
	if err != nil {
		return nil, fmt.Errorf("serve %s: %w", e.name, err)
	}
	server := &http.Server{
		Handler: e.handler, ReadHeaderTimeout: 2 * time.Second, ReadTimeout: 5 * time.Second, WriteTimeout: e.writeTimeout,
		MaxHeaderBytes: 8 << 10,
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("endpoint failed", "endpoint", e.name, "error", err)
		}
	}()
	return func() { _ = server.Close(); <-ended }, nil
}

// withColon turns a bare port such as "8080" into ":8080".
func withColon(address string) string {
	if _, err := strconv.ParseUint(address, 10, 16); err == nil {
		return ":" + address
	}
	return address
}

// loopback adds the host 127.0.0.1 to an address that has none.
func loopback(address string) string {
	host, port, err := net.SplitHostPort(withColon(address))
	if err != nil || host != "" {
		return address
	}
	return net.JoinHostPort("127.0.0.1", port)
}

// profiles serves pprof. It reveals process internals, so it is off by default.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, hideURIs(strings.Join(os.Args, "\x00"), os.Args)) //nolint:gosec // It is served as plain text.
	})
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return mux
}
