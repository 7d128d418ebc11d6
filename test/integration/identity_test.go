package integration

import (
	"net"
	"net/http"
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

// credentialLife is above the five seconds between a relay's renewals.
const credentialLife = 12 * time.Second

// useIAM puts fronts that verify IAM tokens before PostgreSQL and Kafka. The relays get no password.
func (f *fleet) useIAM(aws *testnet.AWS) (rds *testnet.FakeServer) {
	config := testnet.ServerTLS(f.t, trusted, authority.Request{Hosts: []string{service.Loopback}})
	rds = aws.RDS(f.t, config, f.server.URL(f.name, f.role))
	host, port, _ := net.SplitHostPort(rds.Address())
	number, _ := strconv.Atoi(port)
	f.write("aws-ca.crt", string(trusted.PEM()))
	tls, identity := settings.TLS{CAFile: filepath.Join(f.dir, "aws-ca.crt")}, &settings.Identity{AWS: &settings.AWSIdentity{Region: testnet.AWSRegion}}
	f.settings.Database = settings.Database{Host: host, Port: number, Name: f.name, Username: f.role, TLS: tls, Identity: identity}
	f.settings.Kafka = settings.Kafka{
		BootstrapServers: []string{aws.MSK(f.t, config, broker.Addresses()[0]).Address()}, TLS: &tls,
		Authentication: &settings.Authentication{Type: settings.OAuthBearer, Identity: identity},
	}
	return rds
}

func keysUsed(aws *testnet.AWS, service string) map[string]bool {
	keys := map[string]bool{}
	for _, login := range aws.Logins() {
		if login.Service == service {
			keys[login.AccessKeyID] = true
		}
	}
	return keys
}

func TestIAMLoginsOutliveTheirCredentials(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fleet       func(*testing.T) *fleet
		environment func(*testnet.AWS) []string
	}{
		"IRSA in rows":               {newFleet, (*testnet.AWS).IRSA},
		"Pod Identity, exactly once": {func(t *testing.T) *fleet { t.Helper(); return newOnceFleet(t).fleet }, (*testnet.AWS).PodIdentity},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, aws := c.fleet(t), testnet.NewAWS(t, credentialLife)
			rds := f.useIAM(aws)
			f.environment = c.environment(aws)
			f.consume()
			r := f.start()
			r.awaitRunning()
			aws.RotatePodToken()
			stop := f.produceSteadily(20)
			time.Sleep(credentialLife)
			stop()
			f.requireDelivered()
			require.NotContains(t, r.log(), `"dependency":"broker","code"`, "a renewal has caused an outage")
			rds.CloseConnections()
			f.produce(20)
			f.requireDelivered()
			for _, login := range aws.Logins() {
				require.NoError(t, login.Err, "%+v", login)
			}
			require.Greater(t, len(keysUsed(aws, "rds-db")), 1)
			require.Greater(t, len(keysUsed(aws, "kafka-cluster")), 1)
			f.secrets = append(f.secrets, aws.Secrets()...)
		})
	}
}

func TestIAMProblemsAreReported(t *testing.T) {
	t.Parallel()
	f, aws := newQueueFleet(t), testnet.NewAWS(t, time.Hour)
	f.useIAM(aws)
	awaitBoth := func(r *relay, code problem.Code, details ...string) {
		r.await(string(code), func(c report.Report) bool { return c.Database.Code == code && c.Broker.Code == code })
		require.Equal(t, [][]string{details, details}, [][]string{r.report().Database.Details, r.report().Broker.Details})
	}
	r := f.start()
	awaitBoth(r, problem.CredentialsMissing, problem.DetailIdentity)
	r.kill()

	f.environment = aws.IRSA()
	aws.Fail(http.StatusForbidden)
	r = f.start()
	awaitBoth(r, problem.AuthenticationFailed, problem.DetailIdentity)
	aws.Fail(0)
	r.awaitRunning()
	r.kill()

	f.settings.Database.Identity.AWS.Region = "us-east-1"
	awaitBoth(f.start(), problem.AuthenticationFailed)
	f.secrets = append(f.secrets, aws.Secrets()...)
}
