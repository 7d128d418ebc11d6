package publish_test

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Every secret of these tests contains this word, and no error may.
const secretWord = "hunter2"

const (
	user     = "relay, of = the fleet" // SCRAM has to escape it.
	password = secretWord + "=,plain"
)

// How long a login lasts where the broker limits it.
const loginLife = 5 * time.Second

// Listeners of the broker, beside the one without TLS and login.
const (
	passwords = "PASSWORDS" // TLS and a password
	scramOnly = "SCRAM"     // SCRAM without TLS
	tlsOnly   = "TLS"       // TLS without a login
	mutual    = "MUTUAL"    // a certificate for each side
	bearer    = "BEARER"    // TLS and a token
	eventHubs = "EVENTHUBS" // TLS and a token for a namespace of Event Hubs
	expired   = "EXPIRED"   // TLS with a certificate that has expired
)

// secureCluster is a real broker with all these listeners.
type secureCluster struct {
	*kafka.Cluster
	// ca signs the broker's certificates, clients those of its clients.
	ca, clients *authority.Authority
	issuer      *issuer
	dir         string
}

func startSecureCluster(t *testing.T) *secureCluster {
	t.Helper()
	s := &secureCluster{ca: newAuthority(t), clients: newAuthority(t), dir: t.TempDir()}
	s.issuer = newIssuer(t)
	own := issue(t, s.ca, authority.Request{CommonName: "broker", Hosts: []string{"127.0.0.1"}})
	old := issue(t, s.ca, authority.Request{CommonName: "broker", Hosts: []string{"127.0.0.1"}, Lifetime: -time.Minute})
	scram := []string{"SCRAM-SHA-256", "SCRAM-SHA-512"}
	s.Cluster = kafka.StartForTest(t, kafka.Options{Listeners: []kafka.Listener{
		{
			Name: passwords, Server: own, Mechanisms: append([]string{"PLAIN"}, scram...), MaxReauth: loginLife,
			Users: map[string]string{"relay": password, "other": secretWord + "-other"},
		},
		{Name: scramOnly, Mechanisms: scram},
		{Name: tlsOnly, Server: own},
		{Name: mutual, Server: own, ClientCA: s.clients.PEM()},
		{Name: bearer, Server: own, Mechanisms: []string{"OAUTHBEARER"}, Tokens: s.issuer.tokens(audience), MaxReauth: loginLife},
		{Name: eventHubs, Server: own, Mechanisms: []string{"OAUTHBEARER"}, Tokens: s.issuer.tokens(eventHubsResource)},
		{Name: expired, Server: old},
	}})
	if s.HasScram() {
		for _, mechanism := range scram {
			require.NoError(t, s.Admin().SetScramUser(mechanism, user, password))
		}
	}
	return s
}

// needLogin skips a test whose login the broker is too old for.
func (s *secureCluster) needLogin(t *testing.T, login *settings.Authentication) {
	t.Helper()
	if login != nil && login.Username == user {
		s.NeedScram(t)
	}
}

func newAuthority(t *testing.T) *authority.Authority {
	t.Helper()
	a, err := authority.New("tests")
	require.NoError(t, err)
	return a
}

func issue(t *testing.T, a *authority.Authority, r authority.Request) authority.Pair {
	t.Helper()
	pair, err := a.Issue(r)
	require.NoError(t, err)
	return pair
}

// file writes content to a new Secret volume.
func file(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	rewrite(t, path, string(content))
	return path
}

func secret(t *testing.T, content string) string { t.Helper(); return file(t, []byte(content+"\n")) }

// trusting is TLS that trusts the broker's authority.
func (s *secureCluster) trusting(t *testing.T) *settings.TLS {
	t.Helper()
	return &settings.TLS{CAFile: file(t, s.ca.PEM())}
}

func (s *secureCluster) mutual(t *testing.T, from *authority.Authority) *settings.TLS {
	t.Helper()
	pair := issue(t, from, authority.Request{CommonName: "relay"})
	tlsConfig := s.trusting(t)
	tlsConfig.CertificateFile, tlsConfig.PrivateKeyFile = file(t, pair.Certificate), file(t, pair.Key)
	return tlsConfig
}

func scram(t *testing.T, mechanism settings.Mechanism, password string) *settings.Authentication {
	t.Helper()
	return &settings.Authentication{Type: mechanism, Username: user, PasswordFile: secret(t, password)}
}

func plain(t *testing.T, password string) *settings.Authentication {
	t.Helper()
	return &settings.Authentication{Type: settings.Plain, UsernameFile: secret(t, "relay"), PasswordFile: secret(t, password)}
}

func (s *secureCluster) oauth(t *testing.T, clientSecret string) *settings.Authentication {
	t.Helper()
	return &settings.Authentication{Type: settings.OAuthBearer, OAuth: &settings.OAuth{
		TokenEndpoint: s.issuer.URL, ClientID: clientID, ClientSecretFile: secret(t, clientSecret), Audience: audience,
		CAFile: file(t, s.issuer.CA()),
	}}
}

// producer has a topic of its own.
func (s *secureCluster) producer(t *testing.T, listener string, tls *settings.TLS, a *settings.Authentication) (*publish.Producer, string) {
	t.Helper()
	name := strings.NewReplacer("/", ".", " ", "-").Replace(t.Name())
	createTopic(t, s.Cluster, admin.Topic{Name: name, Partitions: 3})
	return newProducer(t, s.servers(listener), to(name), func(c *publish.Config) {
		c.TLS, c.Authentication = tls, a
	}), name
}

func (s *secureCluster) servers(listener string) []string {
	if listener == "" {
		return s.Addresses()
	}
	return s.ListenerAddresses(listener)
}

func TestSecurity(t *testing.T) {
	s := startSecureCluster(t)
	parts := map[string]func(*testing.T, *secureCluster){
		"logins": realLogins, "refusals": realRefusals, "wrong ports": realWrongPorts,
		"broker guide": brokerGuideExamples, "Azure guide": eventHubsExample,
	}
	if effort.Full() { // They wait for logins and tokens to expire.
		parts["reauthentication"], parts["rotation"] = realReauthentication, realRotation
	}
	for name, run := range parts {
		t.Run(name, func(t *testing.T) { run(t, s) })
	}
}

func realLogins(t *testing.T, s *secureCluster) {
	t.Helper()
	for name, test := range map[string]struct {
		listener string
		tls      *settings.TLS
		login    *settings.Authentication
	}{
		"PLAIN":                        {passwords, s.trusting(t), plain(t, password)},
		"SCRAM-SHA-256":                {passwords, s.trusting(t), scram(t, settings.ScramSHA256, password)},
		"SCRAM-SHA-512":                {passwords, s.trusting(t), scram(t, settings.ScramSHA512, password)},
		"SCRAM-SHA-256 without TLS":    {scramOnly, nil, scram(t, settings.ScramSHA256, password)},
		"SCRAM-SHA-512 without TLS":    {scramOnly, nil, scram(t, settings.ScramSHA512, password)},
		"OAUTHBEARER":                  {bearer, s.trusting(t), s.oauth(t, clientSecret)},
		"mutual TLS":                   {mutual, s.mutual(t, s.clients), nil},
		"Require asks for no CA":       {passwords, &settings.TLS{Mode: settings.TLSRequire}, plain(t, password)},
		"Require takes an expired one": {expired, &settings.TLS{Mode: settings.TLSRequire}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s.needLogin(t, test.login)
			p, topic := s.producer(t, test.listener, test.tls, test.login)
			require.NoError(t, p.Probe(t.Context()))
			requirePublished(t, p, numbered(10))
			require.Len(t, consume(t, s.Addresses(), topic), 10)
		})
	}
}

func realRefusals(t *testing.T, s *secureCluster) {
	t.Helper()
	untrusted, verifyCA := newAuthority(t), s.trusting(t)
	verifyCA.Mode = settings.TLSVerifyCA
	verifyOther := &settings.TLS{Mode: settings.TLSVerifyCA, CAFile: file(t, untrusted.PEM())}
	_, port, _ := net.SplitHostPort(s.servers(passwords)[0])
	for name, test := range map[string]struct {
		listener string
		host     string // instead of the broker's address
		tls      *settings.TLS
		login    *settings.Authentication
		code     problem.Code
	}{
		"wrong password, PLAIN":    {passwords, "", s.trusting(t), plain(t, secretWord), problem.AuthenticationFailed},
		"wrong password, SCRAM":    {passwords, "", s.trusting(t), scram(t, settings.ScramSHA512, secretWord), problem.AuthenticationFailed},
		"wrong password, no TLS":   {scramOnly, "", nil, scram(t, settings.ScramSHA256, secretWord), problem.AuthenticationFailed},
		"unknown user":             {passwords, "", s.trusting(t), unknownUser(t), problem.AuthenticationFailed},
		"mechanism not offered":    {scramOnly, "", nil, plain(t, password), problem.AuthenticationFailed},
		"login without SASL":       {"", "", nil, plain(t, password), problem.AuthenticationFailed},
		"wrong client secret":      {bearer, "", s.trusting(t), s.oauth(t, secretWord), problem.AuthenticationFailed},
		"wrong audience":           {bearer, "", s.trusting(t), otherAudience(s.oauth(t, clientSecret)), problem.AuthenticationFailed},
		"another authority":        {passwords, "", &settings.TLS{CAFile: file(t, untrusted.PEM())}, plain(t, password), problem.TLSFailed},
		"another, VerifyCA":        {passwords, "", verifyOther, plain(t, password), problem.TLSFailed},
		"system roots":             {passwords, "", &settings.TLS{}, plain(t, password), problem.TLSFailed},
		"wrong host name":          {passwords, "localhost", s.trusting(t), plain(t, password), problem.TLSFailed},
		"expired certificate":      {expired, "", s.trusting(t), nil, problem.TLSFailed},
		"expired, VerifyCA":        {expired, "", verifyCA, nil, problem.TLSFailed},
		"no client certificate":    {mutual, "", s.trusting(t), nil, problem.TLSFailed},
		"untrusted client":         {mutual, "", s.mutual(t, untrusted), nil, problem.TLSFailed},
		"plain text to a TLS port": {mutual, "", nil, nil, problem.TLSFailed},
		"plain login to TLS port":  {passwords, "", nil, scram(t, settings.ScramSHA256, password), problem.TLSFailed},
		"TLS to a plain port":      {"", "", s.trusting(t), nil, problem.TLSFailed},
		"TLS to a plain login":     {scramOnly, "", s.trusting(t), scram(t, settings.ScramSHA256, password), problem.TLSFailed},
	} {
		t.Run(name, func(t *testing.T) {
			s.needLogin(t, test.login)
			proxy := testnet.NewProxy(t, s.servers(test.listener)[0])
			host, port, _ := net.SplitHostPort(proxy.Address())
			server := net.JoinHostPort(cmp.Or(test.host, host), port)
			p := newProducer(t, []string{server}, func(c *publish.Config) {
				c.TLS, c.Authentication = test.tls, test.login
			})
			begin := time.Now()
			requireRefused(t, test.code, p.Probe(t.Context()))
			outcomes, err := publishBatch(t, p, numbered(10))
			requireRefused(t, test.code, err)
			requireAll(t, event.Unsent, outcomes)
			require.Less(t, time.Since(begin), timeout)
			require.LessOrEqual(t, proxy.Accepted(), int64(4), "connections for two attempts")
		})
	}
	t.Run("the name does not matter to VerifyCA", func(t *testing.T) {
		_, topic := s.producer(t, "", nil, nil)
		require.NoError(t, newProducer(t, []string{"localhost:" + port}, to(topic), func(c *publish.Config) {
			c.TLS, c.Authentication = verifyCA, plain(t, password)
		}).Probe(t.Context()))
	})
}

func requireRefused(t *testing.T, code problem.Code, err error) {
	t.Helper()
	requireProblem(t, code, err)
	t.Log(err)
	for text := err.Error(); err != nil; text = fmt.Sprintf("%s %+v", text, err) {
		require.NotContains(t, text, secretWord)
		err = unwrapped(err)
	}
}

func unwrapped(err error) error {
	if e, ok := err.(interface{ Unwrap() error }); ok {
		return e.Unwrap()
	}
	return nil
}

func unknownUser(t *testing.T) *settings.Authentication {
	t.Helper()
	a := scram(t, settings.ScramSHA512, password)
	a.Username = "none"
	return a
}

func otherAudience(a *settings.Authentication) *settings.Authentication {
	a.OAuth.Audience = "another audience"
	return a
}

// Logins expire after five seconds (KIP-368), and tokens after ten. Busy and idle producers must
// reauthenticate without losing their session, which the unchanged producer id shows.
func realReauthentication(t *testing.T, s *secureCluster) {
	t.Helper()
	type loggedIn struct {
		producer *publish.Producer
		topic    string
	}
	var all []loggedIn
	for _, test := range []struct {
		name, listener string
		login          *settings.Authentication
	}{
		{"PLAIN", passwords, plain(t, password)},
		{"SCRAM", passwords, scram(t, settings.ScramSHA512, password)},
		{"OAUTHBEARER", bearer, s.oauth(t, clientSecret)},
	} {
		if test.name == "SCRAM" && !s.HasScram() {
			t.Run(test.name, func(t *testing.T) { s.NeedScram(t) }) // The output names the login that is left out.
			continue
		}
		topic := "again." + test.name
		createTopic(t, s.Cluster, admin.Topic{Name: topic, Partitions: 3})
		all = append(all, loggedIn{newProducer(t, s.servers(test.listener), to(topic), func(c *publish.Config) {
			c.TLS, c.Authentication = s.trusting(t), test.login
		}), topic})
	}
	s.issuer.life.Store(int64(2 * loginLife))
	defer s.issuer.life.Store(int64(time.Hour))
	issued := s.issuer.issued.Load()
	sent := 0
	round := func() {
		for _, l := range all {
			require.NoError(t, l.producer.Credentials().Refresh(t.Context()))
			requirePublished(t, l.producer, numbered(10))
		}
		sent += 10
	}
	round() // The first token may be issued seconds into this round on a busy machine.
	for end := time.Now().Add(2*loginLife + time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		round()
	}
	require.GreaterOrEqual(t, s.issuer.issued.Load(), issued+2)
	time.Sleep(2*loginLife + time.Second)
	round()
	for _, l := range all {
		records := consume(t, s.Addresses(), l.topic)
		require.Len(t, records, sent)
		for _, r := range records {
			require.Equal(t, records[0].ProducerID, r.ProducerID, l.topic)
		}
	}
}
