//go:build verify

//verify:check faults/servers

package postgres_test

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The test is slow, because a refused token is kept until it is 30 s old.
func TestRefusedTokenIsRenewedBesideAHostThatStartsUp(t *testing.T) {
	t.Parallel()
	certificate := certify(t, nil, net.ParseIP(service.Loopback))
	config, caFile := serving(certificate), caFileOf(t, certificate)
	host := func(state, message string) string {
		server := testnet.NewFakeServer(t)
		server.Handle(reply("S", func(conn net.Conn) { refusing(state, message)(tls.Server(conn, config)) }))
		return server.Address()
	}
	starting, strict := host("57P03", "the database system is starting up"), host("28P01", "password authentication failed")
	for name, list := range map[string]string{"starting first": starting + "," + strict, "refusing first": strict + "," + starting} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cloud, uriFile := testnet.NewCloud(t, config.Clone(), time.Hour), t.TempDir()+"/uri"
			write(t, uriFile, []byte("postgres://app@"+list+"/shop"))
			db := database.Open(t, postgres.Config{Database: settings.Database{
				URIFile: uriFile, TLS: settings.TLS{CAFile: caFile},
				Identity: &settings.Identity{CAFile: caFile, Azure: &settings.AzureIdentity{
					TenantID: testnet.AzureTenant, ClientID: testnet.AzureClient, TokenFile: cloud.TokenFile, Endpoint: cloud.URL,
				}},
			}})
			require.ErrorContains(t, db.Refresh(t.Context()), "28P01")
			issued := len(cloud.Secrets())
			require.Eventually(t, func() bool {
				_ = db.Refresh(t.Context()) // The host refuses every token.
				return len(cloud.Secrets()) > issued
			}, 50*time.Second, time.Second)
		})
	}
}
