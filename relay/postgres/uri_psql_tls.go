package postgres

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"github.com/jackc/pgservicefile"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// This file finds the TLS parameters that the driver applies to a URL from the command line. It
// repeats the driver's lookup, whose result shows neither the files that it has read, nor whether
// sslmode prefer was chosen or is its default.

// tlsParameters has the values of connection parameters by name. An empty value means none.
type tlsParameters map[string]string

var tlsVariables = map[string]string{
	"sslmode": "PGSSLMODE", "sslrootcert": "PGSSLROOTCERT", "sslcert": "PGSSLCERT", "sslkey": "PGSSLKEY", "sslcertmode": "PGSSLCERTMODE",
}

// tlsParametersOf takes each parameter from the first place that has it: the URL, the service in
// PGSERVICE, its PG variable, or the user's default files.
func tlsParametersOf(url string) tlsParameters {
	folder, serviceFile := defaultPaths(runtime.GOOS)
	found := defaultCertificates(folder)
	for name, variable := range tlsVariables {
		found[name] = cmp.Or(os.Getenv(variable), found[name])
	}
	maps.Copy(found, serviceParameters(cmp.Or(os.Getenv("PGSERVICEFILE"), serviceFile)))
	_, parameters, _ := splitURI(url) // parseAsPsql reports the error.
	for _, p := range parameters {
		if p.name == "ssl" && p.value == "true" {
			p.name, p.value = "sslmode", "require"
		}
		found[p.name] = p.value
	}
	return found
}

// disablesTLS says whether TLS is off. With sslrootcert=system the driver ignores sslmode.
func (t tlsParameters) disablesTLS() bool {
	return t["sslmode"] == "disable" && t["sslrootcert"] != "system"
}

// ignoresCA says whether the driver would verify none of the URL's hosts. It is false in doubt.
func (t tlsParameters) ignoresCA(url string) bool {
	base, parameters, _ := splitURI(url) // parseAsPsql reports the error.
	var pairs []string
	for _, p := range parameters {
		if slices.Contains(driverKeys, p.name) {
			pairs = append(pairs, p.raw)
		}
	}
	parsed, err := parseURI(base, pairs, driverKeys)
	if err != nil || t["sslrootcert"] == "system" {
		return t.disablesTLS()
	}
	mode := t["sslmode"]
	return !slices.ContainsFunc(hosts(parsed), func(host *pgconn.FallbackConfig) bool {
		network, _ := pgconn.NetworkAddress(host.Host, host.Port)
		if mode == "prefer" || (mode == "" && isLocal(host)) { // The driver turns prefer into require for a direct handshake.
			return network != "unix" && parsed.SSLNegotiation == "direct"
		}
		return network != "unix" && mode != "disable" && mode != "allow"
	})
}

// source names a parameter for an error message, by its PG variable if the value comes from there.
func (t tlsParameters) source(name string) string {
	if variable := tlsVariables[name]; os.Getenv(variable) == t[name] {
		return variable
	}
	return name
}

// files returns the certificate files that a connection to the URL uses.
func (t tlsParameters) files(url string) (files settings.TLS) {
	if t.disablesTLS() {
		return files
	}
	if t["sslrootcert"] != "system" && !t.ignoresCA(url) {
		files.CAFile = t["sslrootcert"]
	}
	if t["sslcertmode"] != "disable" {
		files.CertificateFile, files.PrivateKeyFile = t["sslcert"], t["sslkey"]
	}
	return files
}

// defaultPaths returns the folder of the user's certificates and the service file on an operating
// system. Each is empty if the environment does not say where it is.
func defaultPaths(system string) (folder, serviceFile string) {
	home, _ := os.UserHomeDir()
	serviceFile = inFolder(home, ".pg_service.conf")
	if system != "windows" {
		return inFolder(home, ".postgresql"), serviceFile
	}
	folder = inFolder(os.Getenv("APPDATA"), "postgresql")
	if preferred := inFolder(folder, ".pg_service.conf"); exists(preferred) {
		return folder, preferred
	}
	return folder, serviceFile
}

// knownDefaultCAs has the paths of the default CAs that have been found. Such a CA still applies
// when its file is gone, because sslmode require would accept any server without it. This belongs
// to the process, since a command may open several pools.
var knownDefaultCAs sync.Map

func isKnownDefaultCA(path string) bool {
	_, isKnown := knownDefaultCAs.Load(path)
	return isKnown
}

// defaultCertificates returns the files in folder that apply without being named. A client
// certificate and its key only count together.
func defaultCertificates(folder string) tlsParameters {
	found := tlsParameters{}
	ca := inFolder(folder, "root.crt")
	if exists(ca) {
		knownDefaultCAs.Store(ca, true)
	}
	if isKnownDefaultCA(ca) {
		found["sslrootcert"] = ca
	}
	certificate, key := inFolder(folder, "postgresql.crt"), inFolder(folder, "postgresql.key")
	if exists(certificate) && exists(key) {
		found["sslcert"], found["sslkey"] = certificate, key
	}
	return found
}

// serviceParameters returns the parameters of the service in PGSERVICE. It returns nil if there is
// none or it cannot be read, which the driver reports.
func serviceParameters(path string) map[string]string {
	name := os.Getenv("PGSERVICE")
	if name == "" {
		return nil
	}
	file, err := pgservicefile.ReadServicefile(path)
	if err != nil {
		return nil
	}
	service, err := file.GetService(name)
	if err != nil {
		return nil
	}
	return service.Settings
}

// inFolder returns "" for an unknown folder, so that nothing is read from the working directory.
func inFolder(folder, name string) string {
	if folder == "" {
		return ""
	}
	return filepath.Join(folder, name)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
