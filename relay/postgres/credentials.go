package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// credentials are the connection URI and the TLS files, as they were read at one moment.
type credentials struct {
	uri string
	tls secret.TLSFiles
	// foundCA is the path of the CA that applies to a URL from the command line, or empty.
	foundCA string
}

// login is the driver's configuration for one set of credentials, with what is known about the
// pooler behind their URI.
type login struct {
	config *pgx.ConnConfig
	pooler *pooler
}

// Refresh reloads the credential files and renews cloud credentials; call it every few seconds. If
// changed credentials work, existing connections are closed as they become idle. Otherwise it
// returns the error and keeps the current credentials. Unchanged files cause no connection unless
// the server has refused them, so nil does not mean that the database is reachable.
func (db *DB) Refresh(ctx context.Context) error {
	err := cmp.Or(secretProblem(db.config.cloud.Renew(ctx)), db.reloadCredentials(ctx))
	if db.hasReplacedCredentials.Swap(false) {
		db.pool.Reset()
	}
	if err == nil {
		err = db.retestRefusedLogin(ctx)
	}
	if err != nil {
		return fmt.Errorf("refresh credentials: %w", err)
	}
	return nil
}

// beforeConnect gives a new connection the newest credentials that have worked.
func (db *DB) beforeConnect(ctx context.Context, connection *pgx.ConnConfig) error {
	if ctx.Value(openOnlyKey{}) != nil {
		return errNoneIdle
	}
	err := db.reloadCredentials(ctx)
	use := db.rotation.InUse()
	if use == nil {
		return err
	}
	if err := use.pooler.refusal(); err != nil {
		return err
	}
	*connection = *use.config.Copy()
	guardCancels(&connection.Config)
	return db.config.prepareAttempt(ctx, &connection.Config)
}

// prepareAttempt sets the cloud login token, if any, and the order in which addresses are tried. It
// modifies connection, so each attempt needs its own copy.
func (c Config) prepareAttempt(ctx context.Context, connection *pgconn.Config) error {
	if err := c.signLogin(ctx, connection); err != nil {
		return err
	}
	c.orderAddresses(ctx, connection)
	return nil
}

// reloadCredentials switches to the credentials in the files if they have changed and work. Files
// that have failed are parsed and tested each time, because the driver may also read files of its
// own, such as .pgpass.
func (db *DB) reloadCredentials(ctx context.Context) error {
	found, err := db.config.readCredentials()
	if err != nil {
		return err
	}
	config := db.config
	config.pooler = db.poolerAt(found.uri)
	isReplaced, err := db.rotation.Reload(found, 0, func(*login) (*login, error) {
		if err := config.pooler.refusal(); err != nil { // Another probe could pass by chance.
			return nil, err
		}
		connection, err := config.connection(found)
		if err != nil {
			return nil, err
		}
		return &login{connection, config.pooler}, db.testConnection(ctx, connection)
	})
	if isReplaced {
		db.hasReplacedCredentials.Store(true)
	}
	return err
}

func (db *DB) testConnection(ctx context.Context, connection *pgx.ConnConfig) error {
	connection = connection.Copy()
	if err := db.config.prepareAttempt(ctx, &connection.Config); err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, connection)
	if err != nil {
		return db.Classify(err)
	}
	CloseSession(ctx, conn)
	return nil
}

func (c Config) readCredentials() (credentials, error) {
	uri, err := c.loadURI()
	if err != nil {
		return credentials{}, err
	}
	var files secret.Reader
	found := credentials{uri: uri, tls: files.ReadTLS("database.tls", c.TLS)}
	if c.URLDecidesTLS() { // The driver reads these files itself. They are read here to notice a rotation.
		effective := tlsParametersOf(uri)
		paths := effective.files(uri)
		if isKnownDefaultCA(paths.CAFile) && !exists(paths.CAFile) {
			return credentials{}, &problem.Problem{Code: problem.CredentialsMissing, Details: []string{problem.DetailCA}, Err: fmt.Errorf(
				"the CA file %s is gone: restore it, or restart the relay to do without it", paths.CAFile)}
		}
		found.tls = files.ReadNamedTLS(paths, effective.source("sslrootcert"), effective.source("sslcert"), effective.source("sslkey"))
		found.foundCA = paths.CAFile
	}
	return found, secretProblem(files.Err())
}

// readFile reads the URI, the user name or the password from a file. It reports a failure as
// CredentialsMissing.
func readFile(detail, setting, path string, trim func(string) string) (string, error) {
	content, err := secret.ReadFile(setting, path, trim)
	if err != nil {
		return "", &problem.Problem{Code: problem.CredentialsMissing, Details: []string{detail}, Err: err}
	}
	return content, nil
}

// connection builds the driver's configuration.
func (c Config) connection(found credentials) (*pgx.ConnConfig, error) {
	parse := c.parseWithTLSSettings
	if c.URLDecidesTLS() {
		parse = c.parseAsPsql
	}
	parsed, err := parse(found)
	if err != nil {
		return nil, err
	}
	if err := c.requireOneHostForIdentity(parsed); err != nil {
		return nil, err
	}
	c.setSession(parsed)
	c.limitMemory(parsed)
	c.explainAlerts(parsed, found.tls)
	requirePostgreSQL(&parsed.Config)
	return parsed, nil
}

func (c Config) parseWithTLSSettings(found credentials) (*pgx.ConnConfig, error) {
	parsed, mode, err := c.readURI(found.uri)
	if err != nil {
		return nil, err
	}
	if c.TLS.Mode == settings.TLSDisable && parsed.RequireAuth == "" {
		parsed.RequireAuth = noCleartextPassword
	}
	c.TLS.Mode = mode
	return parsed, c.setTLS(parsed, found)
}

// noCleartextPassword refuses cleartext authentication, which a man in the middle could request.
const noCleartextPassword = "!password"

// limitMemory limits how much memory a server can make the driver use.
func (c Config) limitMemory(parsed *pgx.ConnConfig) {
	parsed.BuildFrontend = c.frontend
	parsed.OnNotification = discardNotification
}

// discardNotification keeps the driver from buffering notifications.
func discardNotification(*pgconn.PgConn, *pgconn.Notification) {}

// setTLS replaces the driver's TLS configuration for every host. Unix sockets do not support TLS.
func (c Config) setTLS(parsed *pgx.ConnConfig, found credentials) error {
	shared, err := found.tls.Config(c.TLS.Mode)
	if err != nil {
		return secretProblem(err)
	}
	// VerifyCA checks no host name, so a Google token is safe only if the CA signs for one
	// instance.
	if c.Identity != nil && c.Identity.Google != nil && c.TLS.Mode == settings.TLSVerifyCA {
		secret.RequireInstanceCA(shared)
	}
	if parsed.SSLNegotiation == "direct" {
		shared.NextProtos = []string{"postgresql"}
	}
	named := hosts(parsed)
	for _, host := range named {
		host.TLSConfig = nil
		if c.TLS.Mode == settings.TLSDisable {
			continue
		}
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network == "unix" {
			return &problem.Problem{Code: problem.TLSTooWeak, Err: fmt.Errorf(
				"the host in the connection URI is a Unix socket, which does not support %s: "+
					"set database.tls.mode to Disable and remove sslmode", c.TLS.Mode)}
		}
		host.TLSConfig = shared.Clone()
		host.TLSConfig.ServerName = host.Host
	}
	parsed.TLSConfig, parsed.Fallbacks = named[0].TLSConfig, named[1:]
	return nil
}

// requireOneHostForIdentity refuses a URI with several hosts for an AWS identity. A token of AWS is
// valid for one host, and the driver has one password for all.
func (c Config) requireOneHostForIdentity(parsed *pgx.ConnConfig) error {
	if c.Identity != nil && c.Identity.AWS != nil && len(hosts(parsed)) > 1 {
		return &problem.Problem{Code: problem.CredentialsInvalid, Details: []string{problem.DetailIdentity}, Err: errors.New(
			"database.identity needs a URI with one host: use the cluster's writer endpoint")}
	}
	return nil
}

// signLogin gives one connection a new token as its password, if the login is that of a cloud
// identity.
func (c Config) signLogin(ctx context.Context, connection *pgconn.Config) error {
	if c.cloud == nil {
		return nil
	}
	credentials, err := c.cloud.Credentials(ctx)
	if err != nil {
		return secretProblem(err)
	}
	endpoint := net.JoinHostPort(connection.Host, strconv.Itoa(int(connection.Port)))
	connection.Password, err = credentials.DatabasePassword(ctx, endpoint, connection.User)
	return err
}

// secretProblem converts an error of package secret, whose text starts with its problem code, to a
// problem without that prefix. No other database error starts with its code.
func secretProblem(err error) error {
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return &problem.Problem{Code: p.Code, Details: p.Details, Err: p.Err}
	}
	return err
}
