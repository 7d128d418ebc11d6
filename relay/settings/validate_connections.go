package settings

import (
	"errors"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Validate checks that d, with its defaults set, describes a connection. Parse includes the check.
func (d Database) Validate() error {
	var p problems
	p.database(d)
	return errors.Join(p...)
}

// Validate checks that k, with its defaults set, describes a connection. Parse includes the check.
func (k Kafka) Validate() error {
	var p problems
	p.kafka(k)
	return errors.Join(p...)
}

// transportSecurity refuses connections that would work, but with less protection than the file
// suggests.
func (p *problems) transportSecurity(s Settings) {
	p.unusedCA("database.tls", s.Database.TLS)
	if s.Kafka.TLS != nil {
		p.unusedCA("kafka.tls", *s.Kafka.TLS)
	} else if a := s.Kafka.Authentication; a != nil {
		p.check(a.Type == ScramSHA256 || a.Type == ScramSHA512, "kafka.authentication",
			"%s would send its secret in cleartext: write kafka.tls too", a.Type)
	}
}

func (p *problems) unusedCA(path string, t TLS) {
	p.check(t.Mode != TLSDisable || t.CAFile == "", path, "certificates are not used with mode Disable")
	p.check(t.Mode != TLSRequire || t.CAFile == "", path,
		"caFile is not used with mode Require: write VerifyFull or VerifyCA, or leave it out")
}

func (p *problems) database(d Database) {
	switch {
	case d.url != nil: // --database-url replaces the other keys, and is checked when connecting.
	case d.Host+d.Name+d.Username+d.UsernameFile+d.PasswordFile == "" && d.Port == 0:
		p.check(d.URIFile != "", "database.uriFile",
			"is required: the path of a file with a connection URI; "+
				"or write host, name, usernameFile and passwordFile; or give --database-url")
	case d.URIFile != "":
		p.check(false, "database.uriFile", "excludes host, port, name, usernameFile and passwordFile: write one form")
	default:
		p.databaseParts(d)
	}
	if d.Identity != nil {
		p.databaseIdentity(*d.Identity, d.TLS)
	}
	p.fileName(d.URIFileSetting(), d.URIFile)
	p.fileName("database.usernameFile", d.UsernameFile)
	p.fileName("database.passwordFile", d.PasswordFile)
	if !d.URLDecidesTLS() {
		oneOf(p, "database.tls.mode", d.TLS.Mode, TLSVerifyFull, TLSVerifyCA, TLSRequire, TLSDisable)
	}
	p.certificate("database.tls", d.TLS)
	oneOf(p, "database.pooling", d.Pooling, PoolingSession, PoolingTransaction)
}

// These patterns are the same as in the CRD.
var (
	databaseHost   = regexp.MustCompile(`^([a-zA-Z0-9][a-zA-Z0-9._-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$`)
	extensionName  = regexp.MustCompile(`^[A-Za-z]+$`)
	extensionValue = regexp.MustCompile(`^[ -~]+$`)
	kafkaClientID  = regexp.MustCompile(`^[ -~]{0,255}$`)
)

func (p *problems) databaseParts(d Database) {
	p.check(databaseHost.MatchString(d.Host), "database.host", "must be a host name or an IP address, without scheme, port or brackets")
	if d.Port != 0 {
		between(p, "database.port", d.Port, 1, 65535)
	}
	p.identifier("database.name", d.Name)
	p.check(!strings.ContainsAny(d.Name, "@/"), "database.name", "must not contain '@' or '/'")
	p.name("database.username", d.Username)
	p.check(d.UsernameFile != "" || d.Username != "", "database.usernameFile", "is required without uriFile, unless username is set")
	p.check(d.UsernameFile == "" || d.Username == "", "database", "write only one of username and usernameFile")
	p.check(d.PasswordFile != "" || d.Identity != nil, "database.passwordFile", "is required without uriFile, unless identity is set")
	p.check(d.PasswordFile == "" || d.Identity == nil, "database", "write only one of passwordFile and identity")
}

func (p *problems) kafka(k Kafka) {
	p.servers("kafka.bootstrapServers", k.BootstrapServers)
	oneOf(p, "kafka.compression", k.Compression, LZ4, Zstd, CompressionNone, Gzip)
	oneOf(p, "kafka.partitioner", k.Partitioner, Partitioners()...)
	p.check(kafkaClientID.MatchString(k.ClientID), "kafka.clientID", "must be at most 255 printable ASCII characters")
	if k.TLS != nil {
		oneOf(p, "kafka.tls.mode", k.TLS.Mode, TLSVerifyFull, TLSVerifyCA, TLSRequire)
		p.certificate("kafka.tls", *k.TLS)
	}
	if k.Authentication != nil {
		p.authentication(k.Authentication)
	}
	if k.Authentication != nil && k.Authentication.Identity != nil {
		p.kafkaIdentity(*k.Authentication.Identity, k.TLS)
	}
}

func (p *problems) certificate(path string, t TLS) {
	p.fileName(path+".caFile", t.CAFile)
	p.fileName(path+".certificateFile", t.CertificateFile)
	p.fileName(path+".privateKeyFile", t.PrivateKeyFile)
	p.check((t.CertificateFile == "") == (t.PrivateKeyFile == ""), path,
		"certificateFile and privateKeyFile belong together: write both or none")
	p.check(t.Mode != TLSDisable || t.CertificateFile == "", path, "certificates are not used with mode Disable")
}

func (p *problems) authentication(a *Authentication) {
	const path = "kafka.authentication"
	oneOf(p, path+".type", a.Type, Plain, ScramSHA256, ScramSHA512, OAuthBearer)
	p.fileName(path+".usernameFile", a.UsernameFile)
	p.fileName(path+".passwordFile", a.PasswordFile)
	p.fileName(path+".tokenFile", a.TokenFile)
	if a.Type == OAuthBearer {
		p.bearer(path, a)
		return
	}
	p.check(a.OAuth == nil, path+".oauth", "is only for OAUTHBEARER")
	p.check(a.TokenFile == "", path+".tokenFile", "is only for OAUTHBEARER")
	p.check(a.Identity == nil, path+".identity", "is only for OAUTHBEARER")
	p.check(len(a.Extensions) == 0, path+".extensions", "is only for OAUTHBEARER")
	p.check((a.Username == "") != (a.UsernameFile == ""), path, "write exactly one of username and usernameFile")
	p.check(a.PasswordFile != "", path+".passwordFile", "is required with %s", a.Type)
}

func (p *problems) bearer(path string, a *Authentication) {
	p.check(a.OAuth != nil || a.TokenFile != "" || a.Identity != nil, path+".oauth",
		"is required with OAUTHBEARER, unless tokenFile or identity is set")
	p.check(a.Username == "" && a.UsernameFile == "" && a.PasswordFile == "", path, "OAUTHBEARER takes no username and no passwordFile")
	if a.OAuth != nil {
		p.check(a.TokenFile == "", path, "write only one of oauth and tokenFile")
		p.oauth(path+".oauth", *a.OAuth)
	}
	hasOtherTokenSource := a.OAuth != nil || a.TokenFile != ""
	p.check(a.Identity == nil || !hasOtherTokenSource, path, "write only one of identity, oauth and tokenFile")
	for _, name := range slices.Sorted(maps.Keys(a.Extensions)) {
		p.check(extensionName.MatchString(name) && name != "auth", path+".extensions",
			"the name %q must have only letters and must not be auth", name)
		p.check(extensionValue.MatchString(a.Extensions[name]), path+".extensions",
			"the value of %q must be printable ASCII and not empty", name)
	}
}

func (p *problems) oauth(path string, o OAuth) {
	// The error omits the address, which may contain a password.
	p.check(isTokenEndpoint(o.TokenEndpoint), path+".tokenEndpoint",
		"must be an https address without user and fragment (http only on loopback)")
	p.check(o.ClientID != "", path+".clientID", "is required")
	p.check(o.ClientSecretFile != "", path+".clientSecretFile", "is required")
	p.fileName(path+".clientSecretFile", o.ClientSecretFile)
	p.fileName(path+".caFile", o.CAFile)
}

func isTokenEndpoint(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	if u.Host == "" || u.User != nil || u.Fragment != "" {
		return false
	}
	return u.Scheme == "https" || (u.Scheme == "http" && isLoopback(u.Hostname()))
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

// oneOf checks that value is one of allowed. Defaults are already set, so it refuses "" too.
func oneOf[T ~string](p *problems, path string, value T, allowed ...T) {
	words := make([]string, len(allowed))
	for i, a := range allowed {
		words[i] = string(a)
	}
	p.check(slices.Contains(allowed, value), path, "must be one of %s, not %q", strings.Join(words, ", "), string(value))
}
