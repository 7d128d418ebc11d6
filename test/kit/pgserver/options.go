package pgserver

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"

	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// DefaultVersion is the major version that is used unless Options.Version or VersionVariable says
// otherwise.
const DefaultVersion = 18

// VersionVariable names the environment variable that chooses another default version, for tests.
const VersionVariable = "RELAYFLEET_TEST_POSTGRES"

// Options say which server to start. The zero value is a server on loopback at a free port.
type Options struct {
	// Name identifies the server for Find; empty generates a unique name.
	Name string
	// Port is where it listens; 0 takes a free one.
	Port int
	// Pods lets a cluster's pods connect too.
	Pods service.PodAccess
	// Version is the major version: 0 means what VersionVariable says, else 18. Versions 18 and 19 are
	// fetched; others are taken from /usr/lib/postgresql, where Debian's packages put them. If one is
	// not there, micromamba fetches it.
	Version int
	// WithoutTLS lets the server speak plain text only. Otherwise it speaks TLS only.
	WithoutTLS bool
	// Authority signs the server's certificate; nil makes one. Not recorded: a later start keeps the
	// certificate.
	Authority *authority.Authority `json:"-"`
	// Hosts are further names and addresses for which the certificate is valid.
	Hosts []string
	// HBA are lines for the beginning of pg_hba.conf, before those that allow password logins.
	HBA []string
	// Settings are lines for postgresql.conf; they win over the ones of this package.
	Settings map[string]string
	// Environment are further variables of the server, name=value.
	Environment []string
	// NotDurable switches fsync off: faster, and a crash of the machine (not of PostgreSQL) loses
	// data.
	NotDurable bool
	// DieWithCaller stops the server when the calling process exits or is killed. The next Start of
	// any server removes its data.
	DieWithCaller bool
	// Progress gets a line for each step; nil is silent.
	Progress io.Writer `json:"-"`
}

// defaulted fills in the defaults, except the port: a stopped server keeps its own.
func (o Options) defaulted() Options {
	chosen, _ := strconv.Atoi(os.Getenv(VersionVariable)) // An invalid value selects the default.
	o.Version = cmp.Or(o.Version, chosen, DefaultVersion)
	if o.Name == "" {
		o.Name = service.TemporaryName()
	}
	return o
}

// conflict returns why a server running with o cannot be reused for wanted, or "".
func (o Options) conflict(wanted Options) string {
	switch {
	case wanted.Port != 0 && wanted.Port != o.Port:
		return fmt.Sprintf("it listens on port %d, not %d", o.Port, wanted.Port)
	case wanted.Pods != o.Pods:
		return "it serves another cluster"
	case wanted.Version != o.Version:
		return fmt.Sprintf("it is version %d, not %d", o.Version, wanted.Version)
	case wanted.WithoutTLS != o.WithoutTLS:
		return "it differs in TLS"
	case !maps.Equal(wanted.Settings, o.Settings) || !slices.Equal(wanted.HBA, o.HBA) ||
		!slices.Equal(wanted.Environment, o.Environment) || wanted.NotDurable != o.NotDurable:
		return "it has other settings"
	}
	return ""
}
