// Package pgbouncer runs a real PgBouncer in front of a server of package pgserver, for tests of
// what a pooler changes.
package pgbouncer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	kind = "pooler"
	// startStopTimeout is how long a start or an end may take before it counts as failed.
	startStopTimeout = time.Minute
)

// ErrNotInstalled means that the pgbouncer program was not found.
var ErrNotInstalled = errors.New("PgBouncer is not installed (Debian: apt-get install pgbouncer)")

// Options say how the pooler behaves.
type Options struct {
	// Roles of the server may connect, with the passwords that they have there.
	Roles []string
	// Mode is transaction unless it is set.
	Mode string
	// PoolSize is how many connections to the server each role has for a database; unset: 20.
	PoolSize int
	// WithoutReset passes a session to the next client as the last one has left it.
	WithoutReset bool
}

// Pooler is a running PgBouncer.
type Pooler struct {
	server   *pgserver.Server
	options  Options
	instance service.Instance
	port     int
	process  service.Process
}

// Start starts a pooler that speaks TLS with a certificate from the server's authority, and returns
// when it listens. It ends with the calling process at the latest.
func Start(ctx context.Context, server *pgserver.Server, o Options) (*Pooler, error) {
	program, err := find()
	if err != nil {
		return nil, err
	}
	p := &Pooler{server: server, options: o}
	if err := removeAbandoned(); err != nil {
		return nil, fmt.Errorf("remove abandoned instances: %w", err)
	}
	p.instance, err = service.OpenInstance(kind, service.TemporaryName())
	if err != nil {
		return nil, err
	}
	if err := p.configure(o); err != nil {
		return nil, errors.Join(fmt.Errorf("configure PgBouncer: %w", err), p.instance.Remove())
	}
	if err := p.launch(ctx, program); err != nil {
		failure := &service.Failure{Err: fmt.Errorf("start PgBouncer: %w", err), Log: service.Tail(p.instance.Path("log"), 20)}
		return nil, errors.Join(failure, p.Remove(context.WithoutCancel(ctx)))
	}
	return p, nil
}

func find() (string, error) {
	for _, name := range []string{"pgbouncer", "/usr/sbin/pgbouncer"} {
		if program, err := exec.LookPath(name); err == nil {
			return program, nil
		}
	}
	return "", ErrNotInstalled
}

func removeAbandoned() error {
	left, err := service.Abandoned(kind)
	for _, instance := range left {
		err = errors.Join(err, instance.Remove())
	}
	return err
}

func (p *Pooler) configure(o Options) (err error) {
	p.port, err = service.FreePorts(1)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(p.instance.Dir, 0o755); err != nil {
		return err
	}
	if err := p.instance.Own(); err != nil {
		return err
	}
	ca, err := p.server.Authority()
	if err != nil {
		return err
	}
	pair, err := ca.Issue(authority.Request{CommonName: "relayfleet-pooler", Hosts: []string{service.Loopback, "localhost"}})
	if err != nil {
		return err
	}
	var users strings.Builder
	for _, role := range o.Roles {
		fmt.Fprintf(&users, "%q %q\n", role, p.server.Password(role))
	}
	for name, content := range map[string][]byte{
		"users": []byte(users.String()), "crt": pair.Certificate, "key": pair.Key, "ini": []byte(p.settings(o)), "log": nil,
	} {
		if err := service.WriteOwned(p.instance.Path(name), content, service.Unprivileged()); err != nil {
			return err
		}
	}
	return nil
}

func (p *Pooler) settings(o Options) string {
	if o.Mode == "" {
		o.Mode = "transaction"
	}
	if o.PoolSize == 0 {
		o.PoolSize = 20
	}
	reset := "DISCARD ALL"
	if o.WithoutReset {
		reset = ""
	}
	return fmt.Sprintf(`[databases]
* = host=%s port=%d
[pgbouncer]
listen_addr = %s
listen_port = %d
unix_socket_dir =
pool_mode = %s
server_reset_query = %s
default_pool_size = %d
max_client_conn = 500
auth_type = scram-sha-256
auth_file = %s
client_tls_sslmode = require
client_tls_cert_file = %s
client_tls_key_file = %s
server_tls_sslmode = verify-full
server_tls_ca_file = %s
`, service.Loopback, p.server.Port(), service.Loopback, p.port, o.Mode, reset, o.PoolSize, p.instance.Path("users"),
		p.instance.Path("crt"), p.instance.Path("key"), p.server.CAFile())
}

func (p *Pooler) launch(ctx context.Context, program string) (err error) {
	p.process, err = service.Start(service.Command{
		Args: []string{program, p.instance.Path("ini")}, Dir: "/", LogFile: p.instance.Path("log"),
		User: service.Unprivileged(), DeathSignal: syscall.SIGKILL,
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startStopTimeout)
	defer cancel()
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", p.Address())
		if err == nil {
			return conn.Close()
		}
		if !p.process.Alive() {
			return errors.New("the process exited")
		}
		if err := service.Sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

// SetMode reloads the pooler in another mode, as an administrator does. Its clients stay connected.
func (p *Pooler) SetMode(ctx context.Context, mode string) error {
	p.options.Mode = mode
	if err := service.WriteOwned(p.instance.Path("ini"), []byte(p.settings(p.options)), service.Unprivileged()); err != nil {
		return err
	}
	const reload = "re-reading config" // PgBouncer has one thread, so it serves nobody between this line and the reload.
	before := p.countInLog(reload)
	if err := p.process.Signal(syscall.SIGHUP); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startStopTimeout)
	defer cancel()
	for p.countInLog(reload) == before {
		if err := service.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// Logins counts the clients that have tried to log in.
func (p *Pooler) Logins() int { return p.countInLog("login attempt") }

func (p *Pooler) countInLog(text string) int {
	log, _ := os.ReadFile(p.instance.Path("log")) // An unreadable log has no lines.
	return strings.Count(string(log), text)
}

// Address is host and port.
func (p *Pooler) Address() string { return net.JoinHostPort(service.Loopback, strconv.Itoa(p.port)) }

// URI is a role's connection URI without TLS parameters, as a Secret has it.
func (p *Pooler) URI(database, role string) string {
	u := url.URL{
		Scheme: "postgres", User: url.UserPassword(role, p.server.Password(role)), Host: p.Address(), Path: "/" + database,
	}
	return u.String()
}

// Remove kills the pooler and deletes its files. After SIGTERM, PgBouncer 1.23 and newer would wait
// for all clients to disconnect.
func (p *Pooler) Remove(ctx context.Context) error {
	return errors.Join(p.process.End(ctx, syscall.SIGKILL, startStopTimeout), p.instance.Remove())
}
