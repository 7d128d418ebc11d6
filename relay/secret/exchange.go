package secret

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// tokenExchange trades the token of a pod's service account for an access token of Azure or Google.
// Its errors are of type *problem.Problem.
//
// The providers' SDKs are not used: an exchange is one or two plain requests, and their default
// credentials ask the metadata server, which gives out the node's identity.
type tokenExchange struct {
	podToken string
	client   *http.Client
}

// newTokenExchange reads the token and CA files. Each exchange reads them again, because the
// kubelet rotates them.
func newTokenExchange(service Service, provider, tokenFile, caFile string) (tokenExchange, error) {
	token, err := ReadFile(string(service)+"."+provider+".tokenFile", tokenFile, strings.TrimSpace)
	var ca string
	if err == nil && caFile != "" {
		ca, err = ReadFile(string(service)+".caFile", caFile, strings.TrimSpace)
	}
	if err != nil {
		return tokenExchange{}, identityProblem(problem.CredentialsMissing, err)
	}
	tlsConfig, err := trusting(problem.DetailIdentity, pemFile{caFile, ca})
	if err != nil {
		return tokenExchange{}, err
	}
	return tokenExchange{token, newClientForTokens(tlsConfig, httpSettings{url: "the endpoints of identity", tls: "identity"})}, nil
}

// postForm requests an access token from an OAuth endpoint. server names the endpoint in errors.
func (e tokenExchange) postForm(ctx context.Context, server, endpoint string, form url.Values) (CloudCredentials, error) {
	askedAt := time.Now()
	body, err := e.post(ctx, server, endpoint, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, form.Encode())
	if err != nil {
		return CloudCredentials{}, err
	}
	token, life, err := readToken(body)
	if err != nil {
		return CloudCredentials{}, noTokenFrom(server)
	}
	return CloudCredentials{accessToken: token, expires: askedAt.Add(life).UTC()}, nil
}

// post returns the body of a successful response.
func (e tokenExchange) post(ctx context.Context, server, endpoint string, header http.Header, content string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(content))
	if err != nil {
		return nil, noResponseFrom(server, err)
	}
	request.Header = header
	status, body, err := requestToken(e.client, request)
	if err != nil {
		return nil, noResponseFrom(server, err)
	}
	if status == http.StatusOK {
		return body, nil
	}
	code := problem.AuthenticationFailed
	if isTemporary(status) {
		code = problem.Unreachable
	}
	return nil, identityProblem(code, fmt.Errorf("%s answers %d%s", server, status, errorCodes(body)))
}

func noResponseFrom(server string, err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	code := problem.Unreachable
	if IsTLSError(err) {
		code = problem.TLSFailed
	}
	return identityProblem(code, fmt.Errorf("%s: %w", server, err))
}

func noTokenFrom(server string) error {
	return identityProblem(problem.AuthenticationFailed, fmt.Errorf("the response of %s contains no bearer token", server))
}

// googleErrors are the statuses and reasons by which Google's APIs tell the usual refusals apart.
var googleErrors = []string{
	"PERMISSION_DENIED", "NOT_FOUND", "UNAUTHENTICATED", "INVALID_ARGUMENT", "SERVICE_DISABLED", "IAM_PERMISSION_DENIED",
}

// errorCodes returns the known error codes in a provider's response, as text to append to a
// message. The error's description is left out, because it may quote the pod's token.
func errorCodes(body []byte) (text string) {
	var oauth struct {
		Error string `json:"error"`
		// EntraCodes tell the causes apart: for example, 700213 means that no federated credential has
		// the token's subject.
		EntraCodes []int `json:"error_codes"`
	}
	var google struct {
		Error struct {
			Status  string `json:"status"`
			Details []struct {
				Reason string `json:"reason"`
			} `json:"details"`
		} `json:"error"`
	}
	_, _ = json.Unmarshal(body, &oauth), json.Unmarshal(body, &google) // A body has at most one of the two forms.
	codes := []string{oauth.Error, google.Error.Status}
	for _, detail := range google.Error.Details {
		codes = append(codes, detail.Reason)
	}
	for _, known := range slices.Concat(tokenErrors, googleErrors) {
		if slices.Contains(codes, known) {
			text += ", " + known
		}
	}
	if len(oauth.EntraCodes) > 0 {
		text += fmt.Sprint(", AADSTS", oauth.EntraCodes[0])
	}
	return text
}
