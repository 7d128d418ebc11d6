package secret

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	azureEndpoint      = "https://login.microsoftonline.com"
	azureDatabaseScope = "https://ossrdbms-aad.database.windows.net/.default"
)

// fetchFromAzure gets a token for Azure Database for PostgreSQL from Microsoft Entra. The pod's
// token takes the place of a client secret (RFC 7523). The instance metadata service is not asked,
// because it gives out the node's identities.
func fetchFromAzure(ctx context.Context, identity settings.AzureIdentity, caFile string, service Service) (CloudCredentials, error) {
	exchange, err := newTokenExchange(service, "azure", identity.TokenFile, caFile)
	if err != nil {
		return CloudCredentials{}, err
	}
	endpoint := strings.TrimSuffix(cmp.Or(identity.Endpoint, azureEndpoint), "/") + "/" + identity.TenantID + "/oauth2/v2.0/token"
	return exchange.postForm(ctx, "Microsoft Entra", endpoint, url.Values{
		"grant_type":            {"client_credentials"},
		"client_id":             {identity.ClientID},
		"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
		"client_assertion":      {exchange.podToken},
		"scope":                 {azureDatabaseScope},
	})
}
