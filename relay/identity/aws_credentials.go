package identity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	"github.com/relayfleet/relayfleet/relay/report"
)

var (
	errNoIdentity = errors.New("the process has no AWS identity: IRSA sets AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN when a pod is created, " +
		"and EKS Pod Identity sets AWS_CONTAINER_CREDENTIALS_FULL_URI; the node's role is never used")
	errExpired       = errors.New("the credentials have expired on arrival: check this machine's clock")
	errAgentAddress  = errors.New("AWS_CONTAINER_CREDENTIALS_FULL_URI must be https, or name loopback or the Pod Identity agent")
	errNoCredentials = errors.New("the response has no credentials")
)

// fetchFromAWS takes the first provider that the environment names, in the order of the SDK's default chain. It does not use
// that chain, whose last resort is the node's role: every fleet on the node would get it.
func fetchFromAWS(ctx context.Context, region string) (Credentials, error) {
	var provider aws.CredentialsProvider
	var err error
	switch key, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"); {
	case key != "" && secret != "":
		return Credentials{region: region, accessKeyID: key, secretAccessKey: secret, sessionToken: os.Getenv("AWS_SESSION_TOKEN")}, nil
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" && os.Getenv("AWS_ROLE_ARN") != "":
		provider, err = webIdentityProvider(region)
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		provider, err = agentProvider()
	default:
		err = errNoIdentity
	}
	if err != nil {
		return Credentials{}, problem(report.CredentialsMissing, err)
	}
	found, err := provider.Retrieve(ctx)
	if err != nil {
		return Credentials{}, classify(err)
	}
	if !found.HasKeys() {
		return Credentials{}, problem(report.AuthenticationFailed, errNoCredentials)
	}
	return Credentials{region, found.AccessKeyID, found.SecretAccessKey, found.SessionToken, found.Expires.UTC()}, nil
}

// webIdentityProvider is IRSA.
func webIdentityProvider(region string) (aws.CredentialsProvider, error) {
	token, err := readToken("AWS_WEB_IDENTITY_TOKEN_FILE")
	options := sts.Options{Region: cmp.Or(os.Getenv("AWS_REGION"), region), HTTPClient: newHTTPClient(), Retryer: aws.NopRetryer{}}
	if endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), os.Getenv("AWS_ENDPOINT_URL")); endpoint != "" {
		options.BaseEndpoint = &endpoint
	}
	return stscreds.NewWebIdentityRoleProvider(sts.New(options), os.Getenv("AWS_ROLE_ARN"), token, func(o *stscreds.WebIdentityRoleOptions) {
		const maxSessionName = 64
		name := cmp.Or(os.Getenv("AWS_ROLE_SESSION_NAME"), os.Getenv("POD_NAME"), "relayfleet")
		o.RoleSessionName = name[max(0, len(name)-maxSessionName):] // A pod's name ends in its unique part.
	}), err
}

// agentAddresses are those of the Pod Identity agent.
var agentAddresses = []string{"169.254.170.23", "fd00:ec2::23"}

// agentProvider is EKS Pod Identity.
func agentProvider() (aws.CredentialsProvider, error) {
	endpoint := os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if !isAgentAddress(endpoint) {
		return nil, errAgentAddress
	}
	token, err := token(os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN")), error(nil)
	if os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") != "" {
		token, err = readToken("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
	}
	return endpointcreds.New(endpoint, func(o *endpointcreds.Options) {
		o.HTTPClient, o.Retryer, o.AuthorizationToken = newHTTPClient(), aws.NopRetryer{}, string(token)
	}), err
}

// isAgentAddress keeps the pod's token from crossing a network in cleartext.
func isAgentAddress(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || ip.IsLoopback() || u.Hostname() == "localhost" || slices.Contains(agentAddresses, u.Hostname())
}

// token proves the pod's service account. The kubelet rotates its file, so each request reads it.
type token string

func (t token) GetIdentityToken() ([]byte, error) { return []byte(t), nil }

func readToken(variable string) (token, error) {
	data, err := os.ReadFile(os.Getenv(variable)) //nolint:gosec // The platform chooses the path.
	if err != nil {
		return "", fmt.Errorf("read %s: %w", variable, err)
	}
	return token(strings.TrimSpace(string(data))), nil
}

// newHTTPClient ignores proxy variables, like all connections of a relay.
func newHTTPClient() *http.Client {
	return &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

var errorCode = regexp.MustCompile(`^[A-Za-z]+$`)

// classify never passes on the server's message, which may quote the token.
func classify(err error) error {
	if transport, ok := errors.AsType[*url.Error](err); ok {
		return problem(report.Unreachable, transport.Err)
	}
	if canceled, ok := errors.AsType[*smithy.CanceledError](err); ok {
		return problem(report.Unreachable, canceled.Err)
	}
	code, text := report.AuthenticationFailed, "the provider gives none"
	if response, ok := errors.AsType[interface {
		error
		HTTPStatusCode() int
	}](err); ok {
		text = fmt.Sprint("the provider answers ", response.HTTPStatusCode())
		if status := response.HTTPStatusCode(); status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
			code = report.Unreachable
		}
	}
	if refusal, ok := errors.AsType[smithy.APIError](err); ok && errorCode.MatchString(refusal.ErrorCode()) {
		text += fmt.Sprintf(", %.50s", refusal.ErrorCode())
		if refusal.ErrorFault() == smithy.FaultServer || slices.Contains([]string{"Throttling", "IDPCommunicationError"}, refusal.ErrorCode()) {
			code = report.Unreachable
		}
	}
	return problem(code, errors.New(text))
}
