package secret

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const secretWord = "hunter2"

func tokensFrom(t *testing.T, e *testnet.TokenEndpoint) *OAuth {
	t.Helper()
	tokens, err := NewOAuth(settings.OAuth{TokenEndpoint: e.URL, ClientID: "relay"}, OAuthFiles{clientSecret: secretWord, ca: string(e.CA())})
	require.NoError(t, err)
	return tokens
}

func numberedTokens() http.HandlerFunc {
	var n atomic.Int64
	return func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"access_token": "token-%d", "token_type": "Bearer", "expires_in": 3600}`, n.Add(1))
	}
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func TestConcurrentLoginsShareOneToken(t *testing.T) {
	e := testnet.NewTokenEndpoint(t, numberedTokens())
	tokens := tokensFrom(t, e)
	var group sync.WaitGroup
	for range 50 {
		group.Go(func() {
			token, err := tokens.Token(t.Context())
			if err != nil || token != "token-1" {
				t.Errorf("%v, %v", token, err)
			}
		})
	}
	group.Wait()
	require.EqualValues(t, 1, e.Requests())
}

// Renewal is due after 80% of the lifetime. If it fails, the token stays in use until it expires.
func TestTokenIsRenewedInTime(t *testing.T) {
	e := testnet.NewTokenEndpoint(t, numberedTokens())
	tokens := tokensFrom(t, e)
	get := func(want string) {
		t.Helper()
		token, err := tokens.Token(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, token)
	}
	get("token-1")
	require.WithinDuration(t, time.Now().Add(48*time.Minute), tokens.cache.state.renewAt(tokens.cache.renewAfter), time.Minute)
	require.WithinDuration(t, time.Now().Add(time.Hour), tokens.cache.state.expires, time.Minute)

	e.Handle(respond(http.StatusInternalServerError, secretWord))
	age(tokens, 50*time.Minute)
	for range 100 {
		get("token-1")
	}
	require.EqualValues(t, 2, e.Requests(), "the endpoint is not asked in a loop")
	requireTokenProblem(t, problem.Unreachable, problem.DetailTokenEndpoint, tokens.Renew(t.Context()))

	age(tokens, 20*time.Minute)
	_, err := tokens.Token(t.Context())
	requireTokenProblem(t, problem.Unreachable, problem.DetailTokenEndpoint, err)
	e.Handle(numberedTokens())
	age(tokens, time.Minute)
	get("token-1")
	require.NoError(t, tokens.Renew(t.Context()))
}

// age simulates the passing of d.
func age(o *OAuth, d time.Duration) {
	s := &o.cache.state
	s.fetchedAt, s.expires, s.nextRequest = s.fetchedAt.Add(-d), s.expires.Add(-d), s.nextRequest.Add(-d)
}

func TestTokenEndpointDown(t *testing.T) {
	e := testnet.NewTokenEndpoint(t, nil)
	tokens := tokensFrom(t, e)
	e.Close()
	for range 1000 {
		_, err := tokens.Token(t.Context())
		requireTokenProblem(t, problem.Unreachable, problem.DetailTokenEndpoint, err)
	}
	require.Less(t, tokens.cache.state.failures, 10)
}

func TestTokenEndpointHangs(t *testing.T) {
	ended := make(chan struct{})
	e := testnet.NewTokenEndpoint(t, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-ended:
		case <-r.Context().Done():
		}
	})
	defer close(ended)
	tokens := tokensFrom(t, e)
	for range 2 { // A cancellation is no failure of the endpoint.
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err := tokens.Token(ctx)
		cancel()
		requireTokenProblem(t, problem.Unreachable, problem.DetailTokenEndpoint, err)
		require.Zero(t, tokens.cache.state.failures)
	}
	tokens.client.Timeout = 50 * time.Millisecond
	_, err := tokens.Token(t.Context())
	requireTokenProblem(t, problem.Unreachable, problem.DetailTokenEndpoint, err)
	require.Equal(t, 1, tokens.cache.state.failures)
}

// The first refused token is replaced at once, further ones with backoff.
func TestRefusedToken(t *testing.T) {
	e := testnet.NewTokenEndpoint(t, numberedTokens())
	tokens := tokensFrom(t, e)
	get := func() string {
		token, err := tokens.Token(t.Context())
		require.NoError(t, err)
		return token
	}
	require.Equal(t, "token-1", get())
	tokens.Accepted()
	tokens.Refused()
	require.Equal(t, "token-2", get())
	for range 100 {
		tokens.Refused()
		get()
	}
	require.LessOrEqual(t, e.Requests(), int64(4))
	age(tokens, maxBackoff)
	tokens.Accepted()
	tokens.Refused()
	before := e.Requests()
	get()
	require.Equal(t, before+1, e.Requests())
}

func TestTokenEndpointResponses(t *testing.T) {
	token := func(text string) string { return `{"access_token": "` + text + `"}` }
	for name, test := range map[string]struct {
		response http.HandlerFunc
		code     problem.Code // empty: a token
		detail   string
		life     time.Duration
	}{
		"minimal":           {respond(200, token("a.b-c_d~e+f/g==")), "", "", defaultTokenLife},
		"life as a string":  {respond(200, `{"access_token": "a", "expires_in": "90"}`), "", "", 90 * time.Second},
		"a fraction":        {respond(200, `{"access_token": "a", "expires_in": 90.5}`), "", "", 90500 * time.Millisecond},
		"for ever":          {respond(200, `{"access_token": "a", "expires_in": 1e300}`), "", "", maxTokenLife},
		"negative lifetime": {respond(200, `{"access_token": "a", "expires_in": -1}`), "", "", 0},

		"wrong secret":      {respond(400, `{"error": "invalid_client", "error_description": "`+secretWord+`"}`), problem.AuthenticationFailed, problem.DetailClientSecret, 0},
		"401":               {respond(401, secretWord), problem.AuthenticationFailed, problem.DetailClientSecret, 0},
		"scope":             {respond(400, `{"error": "invalid_scope"}`), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"nonstandard error": {respond(403, `{"error": "`+secretWord+`"}`), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"not found":         {respond(404, secretWord), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"busy":              {respond(429, secretWord), problem.Unreachable, problem.DetailTokenEndpoint, 0},
		"broken":            {respond(503, secretWord), problem.Unreachable, problem.DetailTokenEndpoint, 0},
		"no JSON":           {respond(200, "<html>"+secretWord), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"nothing":           {respond(200, ""), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"no token":          {respond(200, `{"error": "`+secretWord+`"}`), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"another type":      {respond(200, `{"access_token": "a", "token_type": "mac"}`), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"field injection":   {respond(200, token(`a\u0001auth=`+secretWord)), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"too large":         {respond(200, token(strings.Repeat("a", maxTokenResponse))), problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
		"hangs up":          {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, problem.Unreachable, problem.DetailTokenEndpoint, 0},
		"redirect":          {http.RedirectHandler("/elsewhere?"+secretWord, http.StatusTemporaryRedirect).ServeHTTP, problem.AuthenticationFailed, problem.DetailTokenEndpoint, 0},
	} {
		t.Run(name, func(t *testing.T) {
			e := testnet.NewTokenEndpoint(t, test.response)
			_, life, err := tokensFrom(t, e).fetch(t.Context())
			require.EqualValues(t, 1, e.Requests())
			if test.code == "" {
				require.NoError(t, err)
				require.Equal(t, test.life, life)
				return
			}
			requireTokenProblem(t, test.code, test.detail, err)
			if test.detail == problem.DetailClientSecret {
				require.ErrorContains(t, err, "the client secret in kafka.authentication.oauth")
			}
		})
	}
}

func requireTokenProblem(t *testing.T, code problem.Code, detail string, err error) {
	t.Helper()
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	require.Equal(t, code, p.Code, err)
	require.Equal(t, []string{detail}, p.Details)
	require.NotContains(t, fmt.Sprintf("%+v", err), secretWord)
}

func TestUntrustedTokenEndpoint(t *testing.T) {
	e := testnet.NewTokenEndpoint(t, numberedTokens())
	tokens, err := NewOAuth(settings.OAuth{TokenEndpoint: e.URL, ClientID: "relay"}, OAuthFiles{clientSecret: secretWord})
	require.NoError(t, err)
	_, err = tokens.Token(t.Context())
	requireTokenProblem(t, problem.TLSFailed, problem.DetailTokenEndpoint, err)
	require.Regexp(t, "the TLS handshake .*its CA in kafka.authentication.oauth", err.Error())
	_, err = NewOAuth(settings.OAuth{TokenEndpoint: e.URL}, OAuthFiles{ca: "no certificate"})
	var invalid *problem.Problem
	require.ErrorAs(t, err, &invalid)
	require.Equal(t, problem.CredentialsInvalid, invalid.Code)
	require.Equal(t, []string{problem.DetailTokenCA, problem.DetailNoCertificate}, invalid.Details)
	require.Zero(t, e.Requests())
}

// A token response yields a token without control characters, or a short error.
func FuzzToken(f *testing.F) {
	for _, response := range []string{
		`{"access_token":"a.b-c","token_type":"Bearer","expires_in":3600}`, `{"access_token":"a\u0001auth=x"}`, `{"error":"invalid_client","error_description":"hunter2"}`,
		`{"access_token":"a","expires_in":"1e999"}`, `{"access_token":"a","expires_in":-1}`, `[]`,
	} {
		f.Add([]byte(response), 400)
	}
	f.Fuzz(func(t *testing.T, body []byte, status int) {
		require.LessOrEqual(t, len(statusProblem(status, body).Error()), 120)
		token, life, err := readToken(body)
		if err != nil {
			require.LessOrEqual(t, len(err.Error()), 120)
			return
		}
		require.Regexp(t, `^[!-~]+$`, token)
		require.True(t, life >= 0 && life <= maxTokenLife, life)
	})
}
