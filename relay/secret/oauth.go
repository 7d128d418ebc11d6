package secret

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	tokenTimeout     = 10 * time.Second
	maxTokenResponse = 64 << 10
	// defaultTokenLife applies if the response has no expires_in.
	defaultTokenLife = 5 * time.Minute
	maxTokenLife     = 24 * time.Hour
)

const oauthSection = "kafka.authentication.oauth"

var errShortLife = errors.New("the endpoint's tokens expire within a second")

// OAuthFiles is the content of the files of an OAuth client.
type OAuthFiles struct{ clientSecret, ca string }

// ReadOAuth reads the files that the settings name.
func (r *Reader) ReadOAuth(c settings.OAuth) OAuthFiles {
	return OAuthFiles{
		clientSecret: r.Read(problem.DetailClientSecret, oauthSection+".clientSecretFile", c.ClientSecretFile),
		ca:           r.readPEM(problem.DetailTokenCA, oauthSection+".caFile", c.CAFile).content,
	}
}

// OAuth fetches access tokens with client credentials, and shares each among all connections. It is
// safe for concurrent use. Renew, Refused and Accepted do nothing for a nil OAuth. Its errors are
// of type *problem.Problem.
//
// golang.org/x/oauth2 is not used, because its errors quote the endpoint's response, which may echo
// the secret, and because it renews a token only when a login needs one.
type OAuth struct {
	config       settings.OAuth
	clientSecret string
	client       *http.Client
	cache        *cache[string]
}

// NewOAuth returns an OAuth client without a token. It sends no request.
func NewOAuth(c settings.OAuth, files OAuthFiles) (*OAuth, error) {
	tlsConfig, err := trusting(problem.DetailTokenCA, pemFile{c.CAFile, files.ca})
	if err != nil {
		return nil, err
	}
	client := newClientForTokens(tlsConfig, httpSettings{url: oauthSection + ".tokenEndpoint", tls: oauthSection})
	o := &OAuth{config: c, clientSecret: files.clientSecret, client: client}
	o.cache = newCache(source[string]{
		fetch: func(ctx context.Context) (string, time.Time, error) {
			token, life, err := o.fetch(ctx)
			return token, time.Now().Add(life), err
		},
		renewAfter: mustRenewAfter,
		wrap:       endpointProblem, errExpired: errShortLife,
	})
	return o, nil
}

// Token returns a token that has not expired.
func (o *OAuth) Token(ctx context.Context) (string, error) {
	return o.cache.get(ctx)
}

// Renew replaces the token before it expires; call it every few seconds. It reports a failure even
// if the old token is still valid.
func (o *OAuth) Renew(ctx context.Context) error {
	if o == nil {
		return nil
	}
	return o.cache.renew(ctx)
}

// Refused records that a server has refused the token. It schedules a renewal, because the token
// may have been revoked.
func (o *OAuth) Refused() {
	if o != nil {
		o.cache.refused()
	}
}

// Accepted says that a server has accepted the token, so the next refused one is replaced at once.
func (o *OAuth) Accepted() {
	if o != nil {
		o.cache.accepted()
	}
}

// fetch requests a token, and returns it with its lifetime. Errors quote only standard error codes,
// because a response may echo the secret.
func (o *OAuth) fetch(ctx context.Context) (string, time.Duration, error) {
	request, err := o.request(ctx)
	if err != nil {
		return "", 0, transportProblem(err)
	}
	status, body, err := requestToken(o.client, request)
	if err != nil {
		return "", 0, transportProblem(err)
	}
	if status != http.StatusOK {
		return "", 0, withOAuthSetting(statusProblem(status, body))
	}
	return readToken(body)
}

// requestToken sends a request and returns the response's status and body. It reads one byte more
// than maxTokenResponse, so that readToken can refuse a longer response.
func requestToken(client *http.Client, request *http.Request) (status int, body []byte, err error) {
	response, err := client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close() //nolint:errcheck // The body is only read.
	body, err = io.ReadAll(io.LimitReader(response.Body, maxTokenResponse+1))
	return response.StatusCode, body, err
}

func isTemporary(status int) bool {
	return status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}

func (o *OAuth) request(ctx context.Context) (*http.Request, error) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if o.config.Scope != "" {
		form.Set("scope", o.config.Scope)
	}
	if o.config.Audience != "" {
		form.Set("audience", o.config.Audience)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, o.config.TokenEndpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Accept", "application/json")
	request.SetBasicAuth(url.QueryEscape(o.config.ClientID), url.QueryEscape(o.clientSecret))
	return request, nil
}

type tokenResponse struct {
	AccessToken string      `json:"access_token"`
	TokenType   string      `json:"token_type"`
	ExpiresIn   json.Number `json:"expires_in"` // json.Number also accepts the strings that some endpoints send.
	Error       string      `json:"error"`
}

var bearer = regexp.MustCompile(`^[A-Za-z0-9._~+/-]+=*$`)

// IsBearerToken checks the syntax of RFC 6750. Other characters could inject SASL fields.
func IsBearerToken(token string) bool { return bearer.MatchString(token) }

func readToken(body []byte) (string, time.Duration, error) {
	var response tokenResponse
	// The decoder's error is dropped, because it would quote the response.
	isParsed := len(body) <= maxTokenResponse && json.Unmarshal(body, &response) == nil
	hasBearerType := response.TokenType == "" || strings.EqualFold(response.TokenType, "Bearer")
	if !isParsed || !hasBearerType || !IsBearerToken(response.AccessToken) {
		return "", 0, endpointProblem(problem.AuthenticationFailed, errors.New("the endpoint's response contains no bearer token"))
	}
	life := defaultTokenLife
	if seconds, err := strconv.ParseFloat(string(response.ExpiresIn), 64); err == nil {
		life = time.Duration(min(max(seconds, 0), maxTokenLife.Seconds()) * float64(time.Second))
	}
	return response.AccessToken, life, nil
}

// tokenErrors are the codes of RFC 6749, section 5.2, and RFC 8707.
var tokenErrors = []string{
	"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client",
	"unsupported_grant_type", "invalid_scope", "invalid_target",
}

// statusProblem classifies an HTTP error response. 429 and 5xx are temporary.
func statusProblem(status int, body []byte) *problem.Problem {
	text := fmt.Sprintf("get a token: the endpoint returned %d", status)
	var response tokenResponse
	if json.Unmarshal(body, &response) == nil && slices.Contains(tokenErrors, response.Error) {
		text += " " + response.Error
	}
	if isTemporary(status) {
		return problem.WithCode(problem.Unreachable, errors.New(text), problem.DetailTokenEndpoint)
	}
	detail := problem.DetailTokenEndpoint
	if status == http.StatusUnauthorized || response.Error == "invalid_client" {
		detail = problem.DetailClientSecret
	}
	return problem.WithCode(problem.AuthenticationFailed, errors.New(text), detail)
}

// withOAuthSetting extends an error of the token endpoint with a hint on which settings to check.
func withOAuthSetting(p *problem.Problem) error {
	switch {
	case slices.Contains(p.Details, problem.DetailClientSecret):
		p.Err = fmt.Errorf("%w (it refuses the login: check clientID and the client secret in %s)", p.Err, oauthSection)
	case p.Code == problem.AuthenticationFailed:
		p.Err = fmt.Errorf("%w (check tokenEndpoint, scope and audience in %s)", p.Err, oauthSection)
	}
	return p
}

// transportProblem classifies the error of a request without a complete response.
func transportProblem(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // Drops the URL, which may contain sensitive data.
	}
	if IsTLSError(err) {
		return endpointProblem(problem.TLSFailed, err)
	}
	return endpointProblem(problem.Unreachable, err)
}

func endpointProblem(code problem.Code, err error) error {
	return problem.WithCode(code, fmt.Errorf("get a token: %w", err), problem.DetailTokenEndpoint)
}
