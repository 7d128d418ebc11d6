package integration

import (
	"net"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// cloudFleet is a fleet whose database, and with Google also its broker, take only the tokens of a
// cloud.
type cloudFleet struct {
	*fleet
	cloud    *testnet.Cloud
	database *testnet.FakeServer
	// scopes are those of the tokens that the fleet's servers want.
	scopes []string
}

func forEachCloud(t *testing.T, test func(t *testing.T, provider string)) {
	t.Helper()
	for _, provider := range []string{"Azure", "Google"} {
		t.Run(provider, func(t *testing.T) {
			t.Parallel()
			test(t, provider)
		})
	}
}

func (f *fleet) useCloud(provider string, life time.Duration) cloudFleet {
	config := testnet.ServerTLS(f.t, trusted, authority.Request{Hosts: []string{service.Loopback}})
	c := cloudFleet{fleet: f, cloud: testnet.NewCloud(f.t, config, life), scopes: []string{testnet.AzureDatabaseScope}}
	f.write("cloud-ca.crt", string(trusted.PEM()))
	tls := settings.TLS{CAFile: filepath.Join(f.Dir, "cloud-ca.crt")}
	identity := &settings.Identity{Azure: &settings.AzureIdentity{
		TenantID: testnet.AzureTenant, ClientID: testnet.AzureClient, TokenFile: c.cloud.TokenFile, Endpoint: c.cloud.URL,
	}, CAFile: tls.CAFile}
	f.Settings.Kafka = settings.Kafka{BootstrapServers: broker.Addresses()}
	if provider == "Google" {
		c.scopes = []string{testnet.GoogleDatabaseScope, testnet.GooglePlatformScope}
		identity = &settings.Identity{Google: &settings.GoogleIdentity{
			ServiceAccount: testnet.GoogleAccount, Provider: testnet.GoogleProvider, TokenFile: c.cloud.TokenFile,
			STSEndpoint: c.cloud.URL, IAMEndpoint: c.cloud.URL + "/",
		}, CAFile: tls.CAFile}
		f.Settings.Kafka = settings.Kafka{
			BootstrapServers: []string{c.cloud.ManagedKafka(f.t, config, broker.Addresses()[0]).Address()}, TLS: &tls,
			Authentication: &settings.Authentication{Type: settings.OAuthBearer, Identity: identity},
		}
	}
	c.database = c.cloud.Database(f.t, config, f.server.URL(f.Name, f.Role), c.scopes[0])
	host, port, _ := net.SplitHostPort(c.database.Address())
	number, _ := strconv.Atoi(port)
	f.Settings.Database = settings.Database{Host: host, Port: number, Name: f.Name, Username: f.Role, TLS: tls, Identity: identity}
	return c
}

// requireLogins demands that each server has accepted at least that many different tokens, and
// refused none.
func (c cloudFleet) requireLogins(tokens int) {
	c.t.Helper()
	c.secrets = append(c.secrets, c.cloud.Secrets()...)
	for _, scope := range c.scopes {
		used := map[string]bool{}
		for _, login := range c.cloud.Logins() {
			require.True(c.t, login.IsAccepted, login.Scope)
			if login.Scope == scope {
				used[login.Token] = true
			}
		}
		require.GreaterOrEqual(c.t, len(used), tokens, scope)
	}
}

func TestCloudTokenNeverReachesAnUnverifiedServer(t *testing.T) {
	t.Parallel()
	forEachCloud(t, func(t *testing.T, provider string) {
		t.Helper()
		f := newFleet(t).useCloud(provider, time.Hour)
		other, err := authority.New("other")
		require.NoError(t, err)
		f.write("other-ca.crt", string(other.PEM()))
		f.Settings.Database.TLS.CAFile = filepath.Join(f.Dir, "other-ca.crt")
		if f.Settings.Kafka.TLS != nil {
			f.Settings.Kafka.TLS = &f.Settings.Database.TLS
		}
		f.start().await("the refusal of the certificates", func(c report.Report) bool {
			return c.Database.Code == problem.TLSFailed && (provider == "Azure" || c.Broker.Code == problem.TLSFailed)
		})
		require.Empty(t, f.cloud.Logins())
	})
}
