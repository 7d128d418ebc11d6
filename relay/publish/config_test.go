package publish

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const secretWord = "hunter2"

func TestSecurityThatCannotBeConfigured(t *testing.T) {
	oauth := func(endpoint string) *settings.Authentication {
		return &settings.Authentication{Type: settings.OAuthBearer, OAuth: &settings.OAuth{TokenEndpoint: endpoint, ClientID: "c", ClientSecretFile: "f"}}
	}
	for name, c := range map[string]Config{
		"mode":              {Kafka: settings.Kafka{TLS: &settings.TLS{Mode: "Disable"}}},
		"half a pair":       {Kafka: settings.Kafka{TLS: &settings.TLS{CertificateFile: "f"}}},
		"mechanism":         {Kafka: settings.Kafka{Authentication: &settings.Authentication{Type: "GSSAPI"}}},
		"no user":           {Kafka: settings.Kafka{Authentication: &settings.Authentication{Type: settings.Plain, PasswordFile: "f"}}},
		"two users":         {Kafka: settings.Kafka{Authentication: &settings.Authentication{Type: settings.Plain, Username: "u", UsernameFile: "f", PasswordFile: "f"}}},
		"no password":       {Kafka: settings.Kafka{Authentication: &settings.Authentication{Type: settings.ScramSHA256, Username: "u"}}},
		"no endpoint":       {Kafka: settings.Kafka{Authentication: oauth("")}},
		"readable endpoint": {Kafka: settings.Kafka{Authentication: oauth("http://example.com/token")}},
		"user in endpoint":  {Kafka: settings.Kafka{Authentication: oauth("https://u:" + secretWord + "@example.com/token")}},
		"no OAuth":          {Kafka: settings.Kafka{Authentication: &settings.Authentication{Type: settings.OAuthBearer}}},
	} {
		c.BootstrapServers, c.Topic = []string{"127.0.0.1:1"}, "t"
		_, err := New(c)
		require.Error(t, err, name)
		require.NotContains(t, err.Error(), secretWord)
		c.TLS, c.Authentication = nil, oauth("http://127.0.0.1:1/token")
		_, err = New(c)
		require.NoError(t, err)
	}
}

// Read as a length prefix, "HTTP" is more than a gigabyte.
func TestNonKafkaPortIsDetected(t *testing.T) {
	server := httptest.NewServer(nil)
	defer server.Close()
	file := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(file, []byte(secretWord), 0o600))
	for _, login := range []*settings.Authentication{nil, {Type: settings.Plain, Username: "u", PasswordFile: file}} {
		p, err := New(Config{Kafka: settings.Kafka{BootstrapServers: []string{server.Listener.Addr().String()}, Authentication: login}, Topic: "t"})
		require.NoError(t, err)
		err = p.Probe(t.Context())
		var found *problem.Problem
		require.ErrorAs(t, err, &found)
		require.Equal(t, problem.Unreachable, found.Code)
		require.ErrorContains(t, err, "the port does not use the Kafka protocol")
		p.Close()
	}
}
