package identity

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/feature/rds/auth"
)

// Credentials are immutable and comparable. The tokens that they sign last 15 minutes, or until the credentials expire.
type Credentials struct {
	region, accessKeyID, secretAccessKey, sessionToken string
	// expires is zero for credentials that do not.
	expires time.Time
}

// HasExpired is false for the zero value.
func (c Credentials) HasExpired() bool { return !c.expires.IsZero() && !time.Now().Before(c.expires) }

func (c Credentials) forSDK() aws.Credentials {
	return aws.Credentials{AccessKeyID: c.accessKeyID, SecretAccessKey: c.secretAccessKey, SessionToken: c.sessionToken}
}

// DatabasePassword signs a token for one user of the RDS server at host:port.
func (c Credentials) DatabasePassword(ctx context.Context, address, user string) (string, error) {
	token, err := auth.BuildAuthToken(ctx, address, c.region, user,
		aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return c.forSDK(), nil }))
	if err != nil {
		return "", fmt.Errorf("sign a token for the database: %w", err)
	}
	return token, nil
}

// KafkaToken signs an OAUTHBEARER token for MSK: a presigned URL, which no request ever goes to. AWS's own signer is not used,
// because it links the SDK's default chain.
func (c Credentials) KafkaToken(ctx context.Context) (string, error) {
	address := "https://kafka." + c.region + ".amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Expires=900"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err == nil {
		emptyBody := fmt.Sprintf("%x", sha256.Sum256(nil))
		address, _, err = v4.NewSigner().PresignHTTP(ctx, c.forSDK(), request, emptyBody, "kafka-cluster", c.region, time.Now())
	}
	if err != nil {
		return "", fmt.Errorf("sign a token for the broker: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString([]byte(address + "&User-Agent=relayfleet")), nil
}
