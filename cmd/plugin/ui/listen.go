package ui

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"syscall"
)

// Listen opens a port on loopback, and nowhere else.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("--listen %q is not an address such as 127.0.0.1:8642", address)
	}
	if !isLoopback(host) {
		return nil, fmt.Errorf("--listen %q is not a loopback address: "+
			"the page has no TLS and acts with your rights, so use 127.0.0.1 or [::1]", address)
	}
	if strings.EqualFold(host, "localhost") {
		host = "127.0.0.1" // A resolver could answer with any address.
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, port))
	const inUseOnWindows = syscall.Errno(10048)
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, inUseOnWindows) {
		return nil, fmt.Errorf("port %s is in use: stop the other program, or add --listen 127.0.0.1:0 for a free port", port)
	}
	if err != nil {
		return nil, fmt.Errorf("--listen %q cannot be used: %w", address, err)
	}
	return listener, nil
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || (err == nil && ip.IsLoopback())
}
