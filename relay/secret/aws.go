package secret

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/rds/auth"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	"github.com/relayfleet/relayfleet/relay/problem"
)

var (
	errNoAWSIdentity = errors.New("the process has no AWS identity: " +
		"IRSA sets AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN when a pod is created, " +
		"EKS Pod Identity sets AWS_CONTAINER_CREDENTIALS_FULL_URI, " +
		"and ECS sets AWS_CONTAINER_CREDENTIALS_RELATIVE_URI for a task with a task role; " +
		"the node's role is never used")
	errRelativeURI   = errors.New("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must be a path that starts with a slash")
	errAgentAddress  = errors.New("AWS_CONTAINER_CREDENTIALS_FULL_URI must be https, or name loopback or the Pod Identity agent")
	errNoCredentials = errors.New("the response has no credentials")
)

// fetchFromAWS gets temporary or static AWS credentials. It takes the first provider that the
// environment names, in the order of the SDK's default chain. It does not use that chain, whose
// last resort is the node's role: every fleet on the node would get it.
func fetchFromAWS(ctx context.Context, region string) (CloudCredentials, error) {
	var provider aws.CredentialsProvider
	var err error
	switch key, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"); {
	case key != "" && secret != "":
		return CloudCredentials{aws: awsKeys{region, key, secret, os.Getenv("AWS_SESSION_TOKEN")}}, nil
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" && os.Getenv("AWS_ROLE_ARN") != "":
		provider, err = webIdentityProvider(region)
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
		provider, err = taskRoleProvider()
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		provider, err = agentProvider()
	default:
		err = errNoAWSIdentity
	}
	if err != nil {
		return CloudCredentials{}, identityProblem(problem.CredentialsMissing, err)
	}
	found, err := provider.Retrieve(ctx)
	if err != nil {
		return CloudCredentials{}, awsProblem(err)
	}
	if !found.HasKeys() {
		return CloudCredentials{}, identityProblem(problem.AuthenticationFailed, errNoCredentials)
	}
	return CloudCredentials{
		aws:     awsKeys{region, found.AccessKeyID, found.SecretAccessKey, found.SessionToken},
		expires: found.Expires.UTC(),
	}, nil
}

func newAWSClient() *http.Client {
	return newClientForTokens(nil, httpSettings{url: "the AWS_ environment variables", tls: "SSL_CERT_FILE"})
}

// webIdentityProvider returns the credentials provider for IAM Roles for Service Accounts (IRSA).
func webIdentityProvider(region string) (aws.CredentialsProvider, error) {
	token, err := readPodToken("AWS_WEB_IDENTITY_TOKEN_FILE")
	options := sts.Options{Region: cmp.Or(os.Getenv("AWS_REGION"), region), HTTPClient: newAWSClient(), Retryer: aws.NopRetryer{}}
	if endpoint := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), os.Getenv("AWS_ENDPOINT_URL")); endpoint != "" {
		options.BaseEndpoint = &endpoint
	}
	setSessionName := func(o *stscreds.WebIdentityRoleOptions) {
		const maxSessionName = 64
		name := cmp.Or(os.Getenv("AWS_ROLE_SESSION_NAME"), os.Getenv("POD_NAME"), "relayfleet")
		o.RoleSessionName = name[max(0, len(name)-maxSessionName):] // A pod's name ends in its unique part.
	}
	return stscreds.NewWebIdentityRoleProvider(sts.New(options), os.Getenv("AWS_ROLE_ARN"), token, setSessionName), err
}

// ecsAgent is the address at which ECS and Fargate serve the credentials of a task's role, never
// those of the instance. Tests replace it with their server.
var ecsAgent = "http://169.254.170.2"

// taskRoleProvider returns the credentials provider for an ECS task role. The URL's path is all
// that authenticates the task, so no error may quote it.
func taskRoleProvider() (aws.CredentialsProvider, error) {
	endpoint, err := taskRoleURL(os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"))
	if err != nil {
		return nil, err
	}
	return endpointcreds.New(endpoint, func(o *endpointcreds.Options) {
		o.HTTPClient, o.Retryer = newAWSClient(), aws.NopRetryer{}
	}), nil
}

// taskRoleURL appends a path to the ECS agent's address. The path must start with a slash, because
// "@example.com/" or "54/" would change the host.
func taskRoleURL(relative string) (string, error) {
	if _, err := url.Parse(ecsAgent + relative); err != nil || !strings.HasPrefix(relative, "/") {
		return "", errRelativeURI
	}
	return ecsAgent + relative, nil
}

// agentAddresses are the IP addresses of the EKS Pod Identity agent.
var agentAddresses = []string{"169.254.170.23", "fd00:ec2::23"}

// agentProvider returns the credentials provider for EKS Pod Identity.
func agentProvider() (aws.CredentialsProvider, error) {
	endpoint := os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if !isAgentAddress(endpoint) {
		return nil, errAgentAddress
	}
	token, err := podToken(os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN")), error(nil)
	if os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") != "" {
		token, err = readPodToken("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
	}
	return endpointcreds.New(endpoint, func(o *endpointcreds.Options) {
		o.HTTPClient, o.Retryer, o.AuthorizationToken = newAWSClient(), aws.NopRetryer{}, string(token)
	}), err
}

// isAgentAddress reports whether an endpoint uses HTTPS or is on this node. The check keeps the
// pod's token from crossing a network in cleartext.
func isAgentAddress(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	isOnThisNode := ip.IsLoopback() || u.Hostname() == "localhost" || slices.Contains(agentAddresses, u.Hostname())
	return u.Scheme == "https" || isOnThisNode
}

// podToken is the token of the pod's service account. The kubelet rotates its file, so each request
// reads it again.
type podToken string

func (t podToken) GetIdentityToken() ([]byte, error) { return []byte(t), nil }

func readPodToken(variable string) (podToken, error) {
	text, err := readText(variable, os.Getenv(variable))
	return podToken(strings.TrimSpace(text)), err
}

var awsErrorCode = regexp.MustCompile(`^[A-Za-z]+$`)

// awsProblem classifies an error of the AWS SDK. It never passes on the server's message, which may
// quote the token.
func awsProblem(err error) error {
	if transport, ok := errors.AsType[*url.Error](err); ok {
		return identityProblem(problem.Unreachable, transport.Err)
	}
	if canceled, ok := errors.AsType[*smithy.CanceledError](err); ok {
		return identityProblem(problem.Unreachable, canceled.Err)
	}
	code, text := problem.AuthenticationFailed, "the provider gives none"
	if response, ok := errors.AsType[interface {
		error
		HTTPStatusCode() int
	}](err); ok {
		text = fmt.Sprint("the provider answers ", response.HTTPStatusCode())
		if status := response.HTTPStatusCode(); status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
			code = problem.Unreachable
		}
	}
	if refusal, ok := errors.AsType[smithy.APIError](err); ok && awsErrorCode.MatchString(refusal.ErrorCode()) {
		text += fmt.Sprintf(", %.50s", refusal.ErrorCode())
		hasTemporaryCode := slices.Contains([]string{"Throttling", "IDPCommunicationError"}, refusal.ErrorCode())
		if refusal.ErrorFault() == smithy.FaultServer || hasTemporaryCode {
			code = problem.Unreachable
		}
	}
	return identityProblem(code, errors.New(text))
}

// awsKeys are AWS credentials with their region. They sign tokens that last 15 minutes, or until
// the keys expire.
type awsKeys struct{ region, accessKeyID, secretAccessKey, sessionToken string }

func (k awsKeys) forSDK() aws.Credentials {
	return aws.Credentials{AccessKeyID: k.accessKeyID, SecretAccessKey: k.secretAccessKey, SessionToken: k.sessionToken}
}

// signForRDS signs a token for one user of the RDS server at host:port.
func (k awsKeys) signForRDS(ctx context.Context, address, user string) (string, error) {
	token, err := auth.BuildAuthToken(ctx, address, k.region, user,
		aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return k.forSDK(), nil }))
	if err != nil {
		return "", fmt.Errorf("sign a token for the database: %w", err)
	}
	return token, nil
}

// signForMSK creates an OAUTHBEARER token for Amazon MSK. The token is a presigned URL, which the
// relay never requests. AWS's MSK signer is not used, because it would link in the SDK's default
// credential chain (see fetchFromAWS).
func (k awsKeys) signForMSK(ctx context.Context) (string, error) {
	address := "https://kafka." + k.region + ".amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Expires=900"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err == nil {
		emptyBody := fmt.Sprintf("%x", sha256.Sum256(nil))
		address, _, err = v4.NewSigner().PresignHTTP(ctx, k.forSDK(), request, emptyBody, "kafka-cluster", k.region, time.Now())
	}
	if err != nil {
		return "", fmt.Errorf("sign a token for the broker: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString([]byte(address + "&User-Agent=relayfleet")), nil
}
