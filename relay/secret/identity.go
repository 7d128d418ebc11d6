package secret

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// cloudTimeout limits one fetch of cloud credentials.
const cloudTimeout = 5 * time.Second

var errExpiredOnArrival = errors.New("the credentials have expired on arrival: check this machine's clock")

// Identity provides logins through the process's identity at AWS, Azure or Google. It caches
// short-lived credentials, so that a new connection needs no request to the provider. It is safe
// for concurrent use. Renew and Refused do nothing for a nil Identity.
type Identity struct{ cache *cache[CloudCredentials] }

// Service is what an identity logs in to. Google's token for the database has a narrower scope than
// that for Kafka.
type Service string

// The services that accept a cloud identity. Each value is the path of that identity's settings.
const (
	ForDatabase Service = "database.identity"
	ForKafka    Service = "kafka.authentication.identity"
)

// NewIdentity chooses the provider that the settings name. It returns nil for nil, and sends no
// request.
func NewIdentity(i *settings.Identity, service Service) *Identity {
	if i == nil {
		return nil
	}
	return newIdentity(func(ctx context.Context) (CloudCredentials, error) {
		switch {
		case i.Azure != nil:
			return fetchFromAzure(ctx, *i.Azure, i.CAFile, service)
		case i.Google != nil:
			return fetchFromGoogle(ctx, *i.Google, i.CAFile, service)
		default:
			return fetchFromAWS(ctx, i.AWS.Region)
		}
	})
}

func newIdentity(fetch func(context.Context) (CloudCredentials, error)) *Identity {
	return &Identity{newCache(source[CloudCredentials]{
		fetch: func(ctx context.Context) (CloudCredentials, time.Time, error) {
			ctx, cancel := context.WithTimeout(ctx, cloudTimeout)
			defer cancel()
			found, err := fetch(ctx)
			return found, found.expires, err
		},
		// A token expires with the credentials that sign it, so they are renewed at half their lifetime.
		renewAfter: 0.5,
		// A missing permission is the usual cause of a refusal, and new credentials do not help with
		// that.
		keepRefusedFor: maxBackoff,
		wrap:           identityProblem, errExpired: errExpiredOnArrival,
	})}
}

// Credentials returns credentials that have not expired, and fetches them if needed. An error is a
// *problem.Problem.
func (i *Identity) Credentials(ctx context.Context) (CloudCredentials, error) {
	return i.cache.get(ctx)
}

// Renew replaces the credentials before they expire; call it every few seconds. It reports a
// failure even if the old ones are still valid.
func (i *Identity) Renew(ctx context.Context) error {
	if i == nil {
		return nil
	}
	return i.cache.renew(ctx)
}

// Refused records that a server has refused a token. It schedules a renewal, because the
// credentials may have been revoked.
func (i *Identity) Refused() {
	if i != nil {
		i.cache.refused()
	}
}

func identityProblem(code problem.Code, err error) error {
	return problem.WithCode(code, fmt.Errorf("get cloud credentials: %w", err), problem.DetailIdentity)
}

// CloudCredentials are the keys or the access token from a cloud provider. They are immutable and
// comparable.
type CloudCredentials struct {
	// AWS gives out keys that sign a token for each login. Azure and Google give out an accessToken
	// instead.
	aws         awsKeys
	accessToken string
	// googleAccount is the Google service account to which accessToken belongs.
	googleAccount string
	// expires is zero for credentials that do not expire.
	expires time.Time
}

// HasExpired reports whether the credentials have expired. It is false for the zero value.
func (c CloudCredentials) HasExpired() bool { return hasPassed(c.expires) }

// DatabasePassword returns the password for one connection of a user to the server at host:port.
func (c CloudCredentials) DatabasePassword(ctx context.Context, address, user string) (string, error) {
	if c.accessToken != "" {
		return c.accessToken, nil
	}
	return c.aws.signForRDS(ctx, address, user)
}

// KafkaToken returns the OAUTHBEARER token for one login at a broker.
func (c CloudCredentials) KafkaToken(ctx context.Context) (string, error) {
	if c.googleAccount != "" {
		return c.managedKafkaToken(), nil
	}
	return c.aws.signForMSK(ctx)
}
