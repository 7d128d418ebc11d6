package secret

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	googleSTSEndpoint = "https://sts.googleapis.com"
	googleIAMEndpoint = "https://iamcredentials.googleapis.com"

	googlePlatformScope = "https://www.googleapis.com/auth/cloud-platform"
	// googleDatabaseScope allows nothing but a login to Cloud SQL. Managed Kafka has no such scope of
	// its own.
	googleDatabaseScope = "https://www.googleapis.com/auth/sqlservice.login"
)

// fetchFromGoogle exchanges the pod's token for a federated one (RFC 8693), and that for a token of
// the Google service account. The metadata server is not asked, because on a node pool without
// workload identity it gives out the node's token.
func fetchFromGoogle(ctx context.Context, identity settings.GoogleIdentity, caFile string, service Service) (CloudCredentials, error) {
	exchange, err := newTokenExchange(service, "google", identity.TokenFile, caFile)
	if err != nil {
		return CloudCredentials{}, err
	}
	sts := strings.TrimSuffix(cmp.Or(identity.STSEndpoint, googleSTSEndpoint), "/")
	federated, err := exchange.postForm(ctx, "Google's Security Token Service", sts+"/v1/token", url.Values{
		"grant_type":           {"urn:ietf:params:oauth:grant-type:token-exchange"},
		"audience":             {identity.Provider},
		"scope":                {googlePlatformScope},
		"requested_token_type": {"urn:ietf:params:oauth:token-type:access_token"},
		"subject_token_type":   {"urn:ietf:params:oauth:token-type:jwt"},
		"subject_token":        {exchange.podToken},
	})
	if err != nil {
		return CloudCredentials{}, err
	}
	scope := googlePlatformScope
	if service == ForDatabase {
		scope = googleDatabaseScope
	}
	return impersonate(ctx, exchange, identity, federated.accessToken, scope)
}

// impersonate gets a token of the Google service account, whose address is the user in Cloud SQL
// and in Managed Kafka.
func impersonate(
	ctx context.Context, exchange tokenExchange, identity settings.GoogleIdentity, federatedToken, scope string,
) (CloudCredentials, error) {
	const server = "Google's IAM"
	iam := strings.TrimSuffix(cmp.Or(identity.IAMEndpoint, googleIAMEndpoint), "/")
	header := http.Header{"Authorization": {"Bearer " + federatedToken}, "Content-Type": {"application/json"}}
	endpoint := iam + "/v1/projects/-/serviceAccounts/" + identity.ServiceAccount + ":generateAccessToken"
	body, err := exchange.post(ctx, server, endpoint, header, `{"scope":["`+scope+`"]}`)
	if err != nil {
		return CloudCredentials{}, err
	}
	var response struct {
		AccessToken string    `json:"accessToken"`
		ExpireTime  time.Time `json:"expireTime"`
	}
	if json.Unmarshal(body, &response) != nil || !IsBearerToken(response.AccessToken) || response.ExpireTime.IsZero() {
		return CloudCredentials{}, noTokenFrom(server)
	}
	return CloudCredentials{
		accessToken:   response.AccessToken,
		googleAccount: identity.ServiceAccount,
		expires:       response.ExpireTime.UTC(),
	}, nil
}

// managedKafkaToken returns the login token for Google's Managed Kafka. It has the form of a JWT,
// as OAUTHBEARER demands. The access token stands in place of the signature.
func (c CloudCredentials) managedKafkaToken() string {
	claims, _ := json.Marshal(map[string]any{ // Strings and numbers always encode.
		"iss": "Google", "scope": "kafka", "sub": c.googleAccount, "iat": time.Now().Unix(), "exp": c.expires.Unix(),
	})
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"typ":"JWT","alg":"GOOG_OAUTH2_TOKEN"}`)) + "." + encode(claims) + "." + encode([]byte(c.accessToken))
}
