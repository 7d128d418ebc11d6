package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// psqlKeys are the URI parameters that choose the files that the driver reads. Only a URL from the
// user's own command line may pass them on.
var psqlKeys = []string{"sslrootcert", "sslcert", "sslkey", "sslpassword", "sslcertmode", "passfile"}

// withoutTLS is the query of a URI for which the driver reads none of the files that PGSSL* names.
const withoutTLS = "sslmode=disable&sslrootcert=&sslnegotiation=postgres"

// driverName matches the schemes of JDBC, R2DBC, SQLAlchemy, Ecto and Django's PostGIS backend.
var driverName = regexp.MustCompile(`^(jdbc:|r2dbc:)?(postgres|postgresql|postgis|ecto)(\+\w+)?://`)

func withoutDriverName(uri string) string {
	return driverName.ReplaceAllLiteralString(uri, "postgres://")
}

// parseAsPsql parses a URL as psql would. It leaves TLS and missing parts to the driver, which
// follows libpq, so the PG variables, ~/.pgpass and ~/.postgresql apply. Only the default of
// sslmode is ours.
func (c Config) parseAsPsql(found credentials) (*pgx.ConnConfig, error) {
	base, parameters, err := splitURI(found.uri)
	if err != nil {
		return nil, err
	}
	// The base is parsed alone first, so that a later error is about a parameter and cannot quote the
	// password.
	login, err := parseURI(base, []string{withoutTLS}, nil)
	if err != nil {
		return nil, errURI
	}
	pairs, err := c.psqlPairs(parameters, login.Password)
	if err != nil {
		return nil, err
	}
	effective := tlsParametersOf(found.uri)
	// Left to itself, the driver would do without a default CA that has just been deleted, and would
	// read a CA file that it does not use.
	if found.foundCA != "" || effective.ignoresCA(found.uri) {
		pairs = append(pairs, "sslrootcert="+strings.ReplaceAll(url.QueryEscape(found.foundCA), "+", "%20"))
	}
	parsed, err := parseURI(base, pairs, nil)
	if cause := errors.Unwrap(err); cause != nil {
		if unread, ok := errors.AsType[*fs.PathError](cause); ok { // PGSSLKEY may hold the key in place of its path.
			cause = errors.New(strings.ReplaceAll(cause.Error(), unread.Error(), unread.Err.Error()))
		}
		if _, fault := found.tls.Config(settings.TLSRequire); fault != nil { // The driver does not say what is wrong with a file.
			cause = fmt.Errorf("%w; %w", cause, secretProblem(fault))
		}
		return nil, &problem.Problem{
			Code: problem.CredentialsInvalid,
			Err:  fmt.Errorf("the TLS parameters of the connection URI cannot be used: %w", cause),
		}
	}
	if err != nil || !hasPlausibleNames(parsed) {
		return nil, errURI
	}
	if effective["sslmode"] == "" {
		verifyRemoteHosts(&parsed.Config)
	}
	return parsed, nil
}

// psqlPairs returns the parameters for the driver, and refuses those that the relay can neither use
// nor ignore.
func (c Config) psqlPairs(parameters []parameter, password string) (pairs []string, err error) {
	for i, p := range parameters {
		remedy := c.parameterRemedy(p, settings.TLSDisable)
		switch {
		case slices.Contains(psqlKeys, p.name):
			pairs = append(pairs, p.raw)
		case remedy != "":
			return nil, refuseParameter(p.printableName(i, password), remedy)
		case slices.Contains(driverKeys, p.name) && !p.isValidForDriver():
			return nil, refuseParameter(p.name, invalidValue)
		case slices.Contains(driverKeys, p.name), p.name == "sslmode", p.name == "ssl" && p.value == "true":
			pairs = append(pairs, p.raw)
		}
	}
	return pairs, nil
}

// triesOf returns the errors of a failed connection, at least one. With sslmode prefer the driver
// tries each address twice, with TLS and without. So triesOf drops repeated errors, and also the
// server's refusal of one of the two ways, which is not why such a connection has failed.
func triesOf(connect *pgconn.ConnectError) (tries []error) {
	if joined, ok := connect.Unwrap().(interface{ Unwrap() []error }); ok {
		for _, try := range joined.Unwrap() {
			repeats := slices.ContainsFunc(tries, func(earlier error) bool { return earlier.Error() == try.Error() })
			address, _, _ := strings.Cut(try.Error(), " ")
			fallsBack := mentions(try, refusedTLS) && slices.ContainsFunc(joined.Unwrap(), func(other error) bool {
				return strings.HasPrefix(other.Error(), address+" ") && !mentions(other, refusedTLS)
			})
			isSecond := slices.ContainsFunc(tries, func(earlier error) bool { return strings.HasPrefix(earlier.Error(), address+" ") })
			lacksTLS := isSecond && loginStep(try) == problem.DetailHBAWithoutTLS
			if !repeats && !fallsBack && !lacksTLS {
				tries = append(tries, try)
			}
		}
	}
	if len(tries) == 0 {
		return []error{connect.Unwrap()}
	}
	return tries
}

// checkURL reports a URL from the command line that can never work. Unlike a file, it cannot be
// corrected while the relay waits.
func (c Config) checkURL() error {
	if c.URL() == "" {
		return nil
	}
	found, err := c.readCredentials()
	if err == nil {
		_, err = c.connection(found)
	}
	return err
}
