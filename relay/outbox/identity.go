package outbox

import (
	"context"
	"errors"
	"net"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/report"
)

// requireOneHostForIdentity is needed because a token is for one host, and the driver has one password for all.
func (c Config) requireOneHostForIdentity(parsed *pgx.ConnConfig) error {
	if c.Identity != nil && len(hosts(parsed)) > 1 {
		return &Problem{Code: report.CredentialsInvalid, Details: []string{report.DetailIdentity}, Err: errors.New(
			"database.identity needs a URI with one host: use the cluster's writer endpoint")}
	}
	return nil
}

// signLogin gives one connection a new token as its password, if the login is that of a cloud identity.
func (c Config) signLogin(ctx context.Context, connection *pgconn.Config) error {
	if c.cloud == nil {
		return nil
	}
	credentials, err := c.cloud.Credentials(ctx)
	if err != nil {
		return identityProblem(err)
	}
	connection.Password, err = credentials.DatabasePassword(ctx, net.JoinHostPort(connection.Host, strconv.Itoa(int(connection.Port))), connection.User)
	return err
}

func identityProblem(err error) error {
	if p, ok := errors.AsType[*report.Problem](err); ok {
		return &Problem{Code: p.Code, Details: p.Details, Err: p.Err}
	}
	return err
}
