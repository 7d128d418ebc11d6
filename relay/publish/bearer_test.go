package publish_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

var confluentExtensions = map[string]string{"logicalCluster": "lkc-1", "identityPoolId": "pool-2"}

func TestExtensionsAreSentWithEveryKindOfToken(t *testing.T) {
	cluster, issuer := newCluster(t), newIssuer(t)
	var sent atomic.Value
	cluster.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		login, isLogin := r.(*kmsg.SASLAuthenticateRequest)
		if isLogin {
			sent.Store(string(login.SASLAuthBytes))
		}
		return r.ResponseKind(), nil, isLogin || r.Key() == kmsg.SASLHandshake.Int16()
	})
	endpoint := &settings.OAuth{
		TokenEndpoint: issuer.URL, ClientID: clientID, ClientSecretFile: secret(t, clientSecret), CAFile: file(t, issuer.CA()),
	}
	for token, a := range map[string]*settings.Authentication{"from-file": {TokenFile: secret(t, "from-file")}, `ey[\w.-]+`: {OAuth: endpoint}} {
		a.Type, a.Extensions = settings.OAuthBearer, confluentExtensions
		requirePublished(t, newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) { c.Authentication = a }), numbered(1))
		require.Regexp(t, "^n,,\x01auth=Bearer "+token+"\x01identityPoolId=pool-2\x01logicalCluster=lkc-1\x01\x01$", sent.Load())
	}
}

func tokenFileIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	path := secret(t, s.issuer.sign(audience, time.Hour))
	p, topic := s.producer(t, bearer, s.trusting(t),
		&settings.Authentication{Type: settings.OAuthBearer, TokenFile: path, Extensions: confluentExtensions})
	first := sessionID(t, s, p, topic)

	remove(t, path)
	requireDetails(t, problem.CredentialsMissing, []string{problem.DetailToken}, p.Credentials().Refresh(t.Context()))
	rewrite(t, path, "Bearer "+secretWord)
	requireDetails(t, problem.CredentialsInvalid, []string{problem.DetailToken}, p.Credentials().Refresh(t.Context()))
	rewrite(t, path, s.issuer.sign(audience, -time.Hour))
	requireRefused(t, problem.AuthenticationFailed, p.Credentials().Refresh(t.Context()))
	require.Equal(t, first, sessionID(t, s, p, topic), "the working token stays in use")

	rewrite(t, path, s.issuer.sign(audience, time.Hour))
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.NotEqual(t, first, sessionID(t, s, p, topic))
}
