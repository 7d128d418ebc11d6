package testnet

import (
	"net"
	"regexp"
	"testing"
)

// NewBalancingProxy starts a proxy that imitates Pgpool-II with a standby, for a PostgreSQL server
// that accepts TLS. It announces another process id than the backend's, and a simple query that
// matches the pattern runs read-only, as on a standby. Clients must connect without TLS.
func NewBalancingProxy(t testing.TB, upstream, pattern string) *Proxy {
	t.Helper()
	p, forStandby := &Proxy{}, regexp.MustCompile(pattern)
	p.startProxy(t, anyPort, upstream, func(client, plaintext net.Conn) {
		server, err := startPostgresTLS(plaintext)
		if err != nil || forwardStartup(server, client) != nil {
			return
		}
		go forwardChanged(server, client, func(m *PostgresMessage) {
			if m.Kind == 'Q' && forStandby.Match(m.Body) {
				m.Body = append([]byte("SET TRANSACTION READ ONLY;"), m.Body...)
			}
		})
		forwardChanged(client, server, func(m *PostgresMessage) {
			if m.Kind == 'K' { // BackendKeyData begins with the process id.
				m.Body[0]++
			}
		})
	})
	return p
}

func forwardChanged(to, from net.Conn, change func(*PostgresMessage)) {
	defer func() { _ = to.Close() }()
	for {
		m, err := readPostgresMessage(from)
		if err != nil {
			return
		}
		change(&m)
		if m.Send(to) != nil {
			return
		}
	}
}
