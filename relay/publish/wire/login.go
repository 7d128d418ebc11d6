package wire

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// fileContents is the content of the credential files at one moment.
type fileContents struct {
	tls                       secret.TLSFiles
	username, password, token string
	oauth                     secret.OAuthFiles
	// cloud holds the credentials of a cloud identity. They are kept with the files so that renewing
	// them counts as a rotation, which replaces all connections. That is necessary because MSK refuses
	// to reauthenticate a connection with another role session.
	cloud secret.CloudCredentials
}

// readFiles reads all files that are configured. The error is a problem that names every one that
// is missing.
func (c Config) readFiles() (found fileContents, _ error) {
	var r secret.Reader
	if c.TLS != nil {
		found.tls = r.ReadTLS("kafka.tls", *c.TLS)
	}
	if a := c.Authentication; a != nil {
		found.username = cmp.Or(r.Read(problem.DetailUsername, "kafka.authentication.usernameFile", a.UsernameFile), a.Username)
		found.password = r.Read(problem.DetailPassword, "kafka.authentication.passwordFile", a.PasswordFile)
		found.token = r.Read(problem.DetailToken, "kafka.authentication.tokenFile", a.TokenFile)
		if a.OAuth != nil {
			found.oauth = r.ReadOAuth(*a.OAuth)
		}
	}
	return found, r.Err()
}

// login is the parsed TLS and SASL configuration of a connection. A rotation creates a new one.
type login struct {
	files fileContents
	// tls is nil for connections that are not encrypted.
	tls       *tls.Config
	mechanism settings.Mechanism
	scram     *scram.Client
	// A token for OAUTHBEARER comes from identity or oauth, whichever is set, and otherwise from the
	// files.
	identity   *secret.Identity
	oauth      *secret.OAuth
	extensions map[string]string
	// spacing is that of the relay's Credentials, and so outlasts a rotation. It may be nil.
	spacing *loginSpacing
	// lastToken is the token that was last sent to a broker, whatever its source.
	lastToken atomic.Pointer[string]
	// isRefused is set from a broker's refusal until the next success.
	isRefused atomic.Bool
}

// newLogin parses the files' content. identity may be nil. The error is a problem.
func newLogin(c Config, identity *secret.Identity, files fileContents) (*login, error) {
	l := &login{files: files, identity: identity}
	var err error
	if c.TLS != nil {
		l.tls, err = files.tls.Config(c.TLS.Mode)
		if err != nil {
			return nil, err
		}
	}
	a := c.Authentication
	if a == nil {
		return l, nil
	}
	l.mechanism, l.extensions = a.Type, a.Extensions
	switch l.mechanism {
	case settings.OAuthBearer:
		if a.OAuth != nil {
			l.oauth, err = secret.NewOAuth(*a.OAuth, files.oauth)
		} else if identity == nil && !secret.IsBearerToken(files.token) {
			err = invalidCredentials(`the token file holds no bearer token: write the token alone, without "Bearer", quotes or JSON`,
				problem.DetailToken)
		}
	case settings.ScramSHA256, settings.ScramSHA512:
		l.scram, err = newScramClient(l.mechanism, files)
	case settings.Plain:
		if strings.ContainsRune(files.username+files.password, 0) {
			// PLAIN separates its fields with NUL.
			err = invalidCredentials("user name or password holds a NUL", problem.DetailUsername, problem.DetailPassword)
		}
	}
	if err != nil {
		return nil, err
	}
	return l, nil
}

func invalidCredentials(text string, details ...string) error {
	return problem.WithCode(problem.CredentialsInvalid, errors.New(text), details...)
}

// configure sets up SASL. The dialer handles TLS.
func (l *login) configure(s *sarama.Config) {
	if l.mechanism == "" {
		return
	}
	s.Net.SASL.Enable = true
	s.Net.SASL.Mechanism = sarama.SASLMechanism(l.mechanism)
	s.Net.SASL.User, s.Net.SASL.Password = l.files.username, l.files.password
	if l.scram != nil {
		s.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{client: l.scram} }
	}
	if l.mechanism == settings.OAuthBearer {
		s.Net.SASL.TokenProvider = l
	}
}

// prepare fetches the token ahead of connecting, because sarama's call of Token has no context.
func (l *login) prepare(ctx context.Context) error {
	if l.oauth == nil {
		return nil
	}
	_, err := l.oauth.Token(ctx)
	return err
}

// Token implements sarama.AccessTokenProvider.
func (l *login) Token() (_ *sarama.AccessToken, err error) {
	token := l.files.token
	switch {
	case l.identity != nil:
		token, err = l.files.cloud.KafkaToken(context.Background())
	case l.oauth != nil:
		token, err = l.oauth.Token(context.Background())
	}
	if err != nil {
		return nil, err
	}
	l.lastToken.Store(&token)
	return &sarama.AccessToken{Token: token, Extensions: l.extensions}, nil
}

func (l *login) refused() {
	l.isRefused.Store(true)
	l.identity.Refused()
	l.oauth.Refused()
}

func (l *login) accepted() {
	l.isRefused.Store(false)
	l.oauth.Accepted()
}

// passwordOrToken is what a broker's message must not repeat.
func (l *login) passwordOrToken() string {
	if token := l.lastToken.Load(); token != nil {
		return *token
	}
	return l.files.password
}

// newScramClient skips SASLprep (RFC 4013), as Kafka does.
func newScramClient(mechanism settings.Mechanism, files fileContents) (*scram.Client, error) {
	hash := scram.SHA256
	if mechanism == settings.ScramSHA512 {
		hash = scram.SHA512
	}
	client, err := hash.NewClientUnprepped(files.username, files.password, "")
	if err != nil { // The error could quote the password.
		return nil, invalidCredentials("user name or password cannot be used for SCRAM", problem.DetailUsername, problem.DetailPassword)
	}
	return client, nil
}

// conversation implements sarama.SCRAMClient. The client is shared because it caches expensive key
// derivations.
type conversation struct {
	client *scram.Client
	*scram.ClientConversation
}

// Begin ignores its arguments, because the client already has the credentials.
func (c *conversation) Begin(_, _, _ string) error {
	c.ClientConversation = c.client.NewConversation()
	return nil
}

// maxIterations bounds the work that a broker can ask for, to about a second.
// Kafka's own limit is 16384.
const maxIterations = 1 << 20

var iterations = regexp.MustCompile(`,i=([0-9]+)`)

// Step replaces the library's errors, which may quote the broker.
func (c *conversation) Step(challenge string) (string, error) {
	if found := iterations.FindStringSubmatch(challenge); found != nil {
		if n, err := strconv.Atoi(found[1]); err != nil || n > maxIterations {
			return "", errInvalidScram
		}
	}
	response, err := c.ClientConversation.Step(challenge)
	if err != nil {
		return "", errInvalidScram
	}
	return response, nil
}

var errInvalidScram = problem.WithCode(problem.AuthenticationFailed, errors.New("invalid SCRAM message from the broker"))
