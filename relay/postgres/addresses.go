package postgres

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/address"
)

// The driver tries the addresses of a URI in their order, and waits connectTimeout for each one
// that is silent. This file changes that order. Each connection still has to find a server
// that accepts writes, so a former primary is left as soon as it is a standby.

// The first connections of a process divide firstSearchTime among the addresses, so that its first
// health check reaches the last one in time. Later connections wait the whole connectTimeout, which
// a distant server may need.
const firstSearchTime, minConnectTimeout = 10 * time.Second, 1500 * time.Millisecond

// route holds the addresses that one connection attempt may try, and tracks which it has dialed.
type route struct {
	history address.History
	// targets has the ways to connect to each address: two if sslmode allows a fallback.
	targets map[string][]*pgconn.FallbackConfig
	// hostOf maps each address to the host name in the URI that resolved to it.
	hostOf map[string]string

	// mu guards the fields below, because the driver also dials in the background, to cancel a
	// statement.
	mu     sync.Mutex
	dialed []string
	// timeoutAt is when the attempt on the last address in dialed times out. It is zero once the
	// connection has succeeded, or if the attempt has so little time that a timeout would not show
	// that the address is silent.
	timeoutAt time.Time
}

// orderAddresses changes the configuration of one connection, so that it begins with the address
// that worked last. It must run after signLogin, which needs the host's name: orderAddresses may
// replace that name with an IP address.
func (c Config) orderAddresses(ctx context.Context, config *pgconn.Config) {
	first := &pgconn.FallbackConfig{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}
	r := &route{targets: map[string][]*pgconn.FallbackConfig{}, hostOf: map[string]string{}}
	hosts := append([]*pgconn.FallbackConfig{first}, config.Fallbacks...)
	config.LookupFunc = lookUpOnce(ctx, config.LookupFunc, hosts)
	var configured, addresses []string
	for _, host := range hosts {
		_, name := pgconn.NetworkAddress(host.Host, host.Port)
		configured = append(configured, name)
		ips := resolve(ctx, config.LookupFunc, host)
		for _, ip := range ips {
			target := *host
			if len(ips) > 1 { // The TLS configuration keeps the name that the certificate must have.
				target.Host = ip
			}
			_, at := pgconn.NetworkAddress(ip, host.Port)
			if r.targets[at] == nil {
				addresses, r.hostOf[at] = append(addresses, at), host.Host
			}
			r.targets[at] = append(r.targets[at], &target)
		}
	}
	if len(addresses) == 1 {
		return
	}
	r.history = address.HistoryOf(configured, c.Log)
	r.history.Sort(addresses)
	if r.history.Age() < firstSearchTime && !r.history.Works(addresses[0]) {
		share := firstSearchTime / time.Duration(len(addresses)-1)
		config.ConnectTimeout = min(max(share, minConnectTimeout), connectTimeout)
	}
	var all []*pgconn.FallbackConfig
	for _, at := range addresses {
		all = append(all, r.targets[at]...)
	}
	config.Host, config.Port, config.TLSConfig, config.Fallbacks = all[0].Host, all[0].Port, all[0].TLSConfig, all[1:]
	r.watch(config)
}

// lookupTimeout lets a resolver turn to its second name server, which it does after 5 s. Without a
// limit, a lookup can outlast its caller, who then never gets to share the open connections.
const lookupTimeout = 10 * time.Second

// lookUpOnce looks all hosts up at the same time, so that their timeouts do not add up. It returns
// a function that has the results, so that the driver gets the same addresses that orderAddresses
// has sorted, without a second DNS query.
func lookUpOnce(ctx context.Context, lookUp pgconn.LookupFunc, hosts []*pgconn.FallbackConfig) pgconn.LookupFunc {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	type result struct {
		ips []string
		err error
	}
	known := map[string]*result{}
	var lookups sync.WaitGroup
	for _, host := range hosts {
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network == "tcp" && known[host.Host] == nil {
			r := new(result)
			known[host.Host] = r
			lookups.Go(func() { r.ips, r.err = lookUp(ctx, host.Host) })
		}
	}
	lookups.Wait()
	return func(ctx context.Context, host string) ([]string, error) {
		if r := known[host]; r != nil {
			return r.ips, r.err
		}
		return lookUp(ctx, host) // It is one of the IP addresses of a name.
	}
}

// resolve returns the IP addresses of a host. For a Unix socket it returns the host unchanged. It
// does the same if the lookup fails, and leaves it to the driver to report that error.
func resolve(ctx context.Context, lookUp pgconn.LookupFunc, host *pgconn.FallbackConfig) []string {
	if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network == "tcp" {
		if ips, _ := lookUp(ctx, host.Host); len(ips) > 0 {
			return ips
		}
	}
	return []string{host.Host}
}

// watch hooks into the driver to record in the history which addresses work and which are silent.
// The driver hides the errors of the addresses that it has given up on, so an address counts as
// silent if the driver dials the next one only after that address's timeout.
func (r *route) watch(config *pgconn.Config) {
	dial, validate := config.DialFunc, config.ValidateConnect
	config.DialFunc = func(ctx context.Context, network, at string) (net.Conn, error) {
		r.recordDial(ctx, at)
		return dial(ctx, network, at)
	}
	config.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		err := validate(ctx, conn)
		if err == nil {
			r.recordSuccess()
		}
		return err
	}
}

func (r *route) recordDial(ctx context.Context, at string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.targets[at] == nil || slices.Contains(r.dialed, at) {
		return
	}
	if !r.timeoutAt.IsZero() && !time.Now().Before(r.timeoutAt) {
		previous := r.dialed[len(r.dialed)-1]
		r.history.TimedOut(previous, r.hostOf[previous])
	}
	r.dialed, r.timeoutAt = append(r.dialed, at), time.Time{}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) > connectTimeout/4 {
		r.timeoutAt = deadline
	}
}

func (r *route) recordSuccess() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timeoutAt = time.Time{}
	if len(r.dialed) > 0 {
		r.history.Worked(r.dialed[len(r.dialed)-1])
	}
}
