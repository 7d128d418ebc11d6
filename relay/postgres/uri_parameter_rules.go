package postgres

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// parameter is one name=value pair of a connection URI's query.
type parameter struct {
	name, value, raw string
	// followsSecret is set if a password parameter precedes this one. The pair may then be the rest of
	// a password with an unencoded &, so its name must not be printed.
	followsSecret bool
}

func (p parameter) isSecret() bool { return p.name == "password" || p.name == "sslpassword" }

// asLibpq translates asyncpg's spelling, such as ssl=require, to libpq's sslmode=require.
func (p parameter) asLibpq() parameter {
	if p.name == "ssl" && sslModes[p.value] != "" {
		p.name, p.raw = "sslmode", "sslmode="+p.value
	}
	return p
}

// driverKeys are passed to the driver. Keys that make it read files are left out:
// the content of a Secret must not choose which files the relay reads.
var driverKeys = []string{
	"host", "port", "user", "password", "dbname", "database", "connect_timeout", "target_session_attrs", "application_name",
	"channel_binding", "require_auth", "sslnegotiation", "sslsni", "options", "client_encoding", "search_path",
	"min_protocol_version", "max_protocol_version",
}

// ignoredKeys are the URI parameters that are accepted and ignored, because the relay decides these
// things itself. None of them affects security.
var ignoredKeys = []string{
	// The relay always sends TCP keepalives and has a deadline for every statement.
	"keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout", "socket_timeout",
	"statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout",
	// Only the primary is used, and table names are always schema-qualified.
	"load_balance_hosts", "schema", "currentSchema",
	// Pool settings of Prisma and pgx.
	"connection_limit", "pool_timeout", "pool_max_conns", "pool_min_conns", "pool_max_conn_lifetime", "pool_max_conn_idle_time",
	// Pools, statement caches and text conversion of Prisma, asyncpg, Rails, Ecto, Doctrine and JDBC.
	"statement_cache_size", "max_connection_lifetime", "max_idle_connection_lifetime", "prepared_statement_cache_size",
	"pool", "pool_size", "checkout_timeout", "prepared_statements", "encoding", "charset", "serverVersion",
	"ApplicationName", "connectTimeout", "loginTimeout", "socketTimeout", "tcpKeepAlive",
	"prepareThreshold", "reWriteBatchedInserts", "stringtype",
	"fallback_application_name", "TimeZone", "timezone", "sslcompression", "supa",
}

// sslModes gives the least protection that each sslmode accepts.
var sslModes = map[string]settings.TLSMode{
	"disable": settings.TLSDisable, "allow": settings.TLSDisable, "prefer": settings.TLSDisable,
	"require": settings.TLSRequire, "verify-ca": settings.TLSVerifyCA, "verify-full": settings.TLSVerifyFull,
}

// parameterRemedy says how to replace p. It is empty if p is accepted.
func (c Config) parameterRemedy(p parameter, mode settings.TLSMode) string {
	unless := func(accepted bool, remedy string) string {
		if accepted {
			return ""
		}
		return remedy
	}
	switch p.name {
	case "sslmode":
		return unless(sslModes[p.value] != "", "write disable, allow, prefer, require, verify-ca or verify-full")
	case "ssl":
		return unless(p.value == "true" || p.value == "false", "write sslmode instead")
	case "sslrootcert":
		// Relays do not read a CA file that the URI names. That is harmless without TLS, with the
		// system's CAs, or if the settings provide a CA.
		return unless(mode == settings.TLSDisable || p.value == "system" || c.TLS.CAFile != "",
			"provide the certificates in database.tls.caFrom (settings file: caFile), with mode VerifyCA or VerifyFull")
	case "sslcert", "sslkey":
		return unless(mode == settings.TLSDisable || c.TLS.CertificateFile != "",
			"provide the pair in database.tls.clientCertificateFrom (settings file: certificateFile, privateKeyFile)")
	case "gssencmode":
		return unless(p.value == "disable" || p.value == "prefer", "write gssencmode=disable; the relay encrypts with TLS only")
	case "pgbouncer":
		if c.ByShard {
			return unless(p.value == "false",
				"claims by shard need a session: use the direct URL, or remove the parameter if the pooler is in session mode")
		}
		return unless(p.value == "false" || c.Pooling == settings.PoolingTransaction,
			"set database.pooling to Transaction, or remove the parameter if the pooler is in session mode")
	default:
		return unless(slices.Contains(driverKeys, p.name) || slices.Contains(ignoredKeys, p.name), "it is not supported; remove it")
	}
}

// strictestMode is the strictest of Config.TLS.Mode and what the parameters demand.
func (c Config) strictestMode(parameters []parameter) (settings.TLSMode, error) {
	mode := c.TLS.Mode
	for _, p := range parameters {
		// Every other sslmode permits verified TLS. This one contradicts it.
		if p.name == "sslmode" && p.value == "disable" && c.TLS.Mode != settings.TLSDisable {
			return "", &problem.Problem{Code: problem.TLSTooWeak, Err: fmt.Errorf(
				"sslmode=disable in the connection URI contradicts database.tls.mode %s: "+
					"remove sslmode, or set the mode to Disable", c.TLS.Mode)}
		}
		if demanded := p.demandedMode(); strength(demanded) > strength(mode) {
			mode = demanded
		}
	}
	return mode, nil
}

func (p parameter) demandedMode() settings.TLSMode {
	if p.name == "sslmode" {
		return sslModes[p.value]
	}
	switch p.name + "=" + p.value {
	case "sslrootcert=system":
		return settings.TLSVerifyFull
	case "ssl=true", "channel_binding=require", "sslnegotiation=direct":
		return settings.TLSRequire
	default:
		return settings.TLSDisable
	}
}

func (p parameter) isValidForDriver() bool {
	if p.name == "port" {
		return true // A list of ports is valid only together with its hosts.
	}
	_, err := parseURI("postgres://user:password@localhost/database", []string{p.raw}, driverKeys)
	return err == nil
}

var parameterName = regexp.MustCompile(`^[A-Za-z_]{1,40}$`)

// printableName is the parameter's name, or its position if the name could be a misplaced secret.
func (p parameter) printableName(index int, password string) string {
	if p.followsSecret || !parameterName.MatchString(p.name) || strings.Contains(password, p.name) {
		return strconv.Itoa(index + 1)
	}
	return p.name
}

func refuseParameter(name, remedy string) error {
	return &problem.Problem{
		Code: problem.CredentialsInvalid, Details: []string{problem.DetailParameterPrefix + name},
		Err: fmt.Errorf("parameter %s of the connection URI cannot be used: %s", name, remedy),
	}
}
