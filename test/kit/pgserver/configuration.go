package pgserver

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// configure writes all configuration files anew and records the state, so that a start with other
// options takes them.
func (s *Server) configure(options Options, bin string) (err error) {
	if options.Port == 0 {
		options.Port, err = service.FreePorts(1)
		if err != nil {
			return err
		}
	}
	s.state.Options, s.state.Binaries = options, bin
	if !options.WithoutTLS {
		if err := s.writeCertificates(); err != nil {
			return fmt.Errorf("write certificates: %w", err)
		}
	}
	user := service.Unprivileged()
	if err := service.WriteOwned(filepath.Join(s.dataDir(), "postgresql.conf"), []byte(s.settings()), user); err != nil {
		return err
	}
	if err := service.WriteOwned(filepath.Join(s.dataDir(), "pg_hba.conf"), []byte(options.hba()), user); err != nil {
		return err
	}
	return s.saveState()
}

func (o Options) listenAddresses() string {
	if o.Pods.Listen == "" || o.Pods.Listen == service.Loopback {
		return service.Loopback
	}
	return service.Loopback + "," + o.Pods.Listen
}

// hasCheapLogins turns key stretching off for test servers, whose passwords are random. The setting
// exists since PostgreSQL 16.
func (o Options) hasCheapLogins() bool { return o.NotDurable && o.DieWithCaller && o.Version >= 16 }

// keepFreedMemory tells the C library not to give freed memory back to the kernel. A backend would
// take the same pages again for its next statement, which costs a tenth of its time in the tests.
const keepFreedMemory = "GLIBC_TUNABLES=glibc.malloc.top_pad=0x400000:glibc.malloc.mmap_threshold=0x1000000:glibc.malloc.trim_threshold=0x4000000"

// serverEnvironment ends with the variables of the options, so that they win.
func (o Options) serverEnvironment() []string {
	variables := environment()
	if o.NotDurable && o.DieWithCaller {
		variables = append(variables, keepFreedMemory)
	}
	return append(variables, o.Environment...)
}

func (s *Server) settings() string {
	o := s.state.Options
	settings := map[string]string{
		"listen_addresses":    o.listenAddresses(),
		"port":                strconv.Itoa(o.Port),
		"cluster_name":        "relayfleet-" + s.instance.Name,
		"password_encryption": "scram-sha-256",
		"max_connections":     "200",
		"timezone":            "UTC",
		"log_timezone":        "UTC",
		"log_line_prefix":     "%m [%p] %q%u@%d %a ",
		// No Unix socket: its path in the cache could exceed the length limit.
		"unix_socket_directories": "",
		// In the data folder: memory in /dev/shm would stay behind when the server is killed.
		"dynamic_shared_memory_type": "mmap",
	}
	if !o.WithoutTLS {
		settings["ssl"] = "on"
		settings["ssl_cert_file"] = s.instance.Path("tls", "server.crt")
		settings["ssl_key_file"] = s.instance.Path("tls", "server.key")
		settings["ssl_ca_file"] = s.instance.Path("tls", "ca.crt")
	}
	if o.NotDurable {
		settings["fsync"] = "off"
		settings["full_page_writes"] = "off"
		settings["wal_init_zero"] = "off"
	}
	if o.hasCheapLogins() {
		settings["scram_iterations"] = "1"
	}
	maps.Copy(settings, o.Settings)
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&text, "%s = '%s'\n", name, strings.ReplaceAll(settings[name], "'", "''"))
	}
	return text.String()
}

func (o Options) hba() string {
	lines := slices.Clone(o.HBA)
	connection := "hostssl"
	if o.WithoutTLS {
		connection = "host"
	}
	// From any address: each type of cluster has other ones, and listen_addresses limits who gets this
	// far.
	lines = append(lines, connection+" all all all scram-sha-256", connection+" replication all all scram-sha-256")
	return strings.Join(lines, "\n") + "\n"
}

// writeCertificates makes the server's certificate, once unless the caller brings an authority.
func (s *Server) writeCertificates() (err error) {
	ca := s.state.Options.Authority
	if _, err := os.Stat(s.CAFile()); err == nil && ca == nil {
		return nil
	}
	if err := os.MkdirAll(s.instance.Path("tls"), 0o755); err != nil {
		return err
	}
	if ca == nil {
		ca, err = authority.New("relayfleet database " + s.instance.Name)
		if err != nil {
			return err
		}
		if err := ca.Save(s.CAFile(), s.instance.Path("tls", "ca.key")); err != nil {
			return err
		}
	}
	return s.WriteCertificate(ca)
}

// WriteCertificate gives the server a new certificate from ca and makes ca the one that CAFile
// names. It counts from the server's next start or reload.
func (s *Server) WriteCertificate(ca *authority.Authority) error {
	hosts := append([]string{"localhost", service.Loopback}, s.state.Options.Hosts...)
	if host := s.state.Options.Pods.Host; host != "" {
		hosts = append(hosts, host)
	}
	slices.Sort(hosts)
	pair, err := ca.Issue(authority.Request{CommonName: "relayfleet-database-" + s.instance.Name, Hosts: slices.Compact(hosts)})
	if err != nil {
		return err
	}
	if err := os.WriteFile(s.CAFile(), ca.PEM(), 0o644); err != nil {
		return err
	}
	user := service.Unprivileged()
	if err := service.WriteOwned(s.instance.Path("tls", "server.crt"), pair.Certificate, user); err != nil {
		return err
	}
	return service.WriteOwned(s.instance.Path("tls", "server.key"), pair.Key, user)
}
