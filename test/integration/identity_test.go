package integration

import (
	"net"
	"net/http"
	"os/exec"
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

// useIAM puts fronts that verify IAM tokens before PostgreSQL and Kafka. The relays get no
// password.
func (f *fleet) useIAM(aws *testnet.AWS) (rds *testnet.FakeServer) {
	config := testnet.ServerTLS(f.t, trusted, authority.Request{Hosts: []string{service.Loopback}})
	rds = aws.RDS(f.t, config, f.server.URL(f.Name, f.Role))
	host, port, _ := net.SplitHostPort(rds.Address())
	number, _ := strconv.Atoi(port)
	f.write("aws-ca.crt", string(trusted.PEM()))
	tls, identity := settings.TLS{CAFile: filepath.Join(f.Dir, "aws-ca.crt")}, &settings.Identity{AWS: &settings.AWSIdentity{Region: testnet.AWSRegion}}
	f.Settings.Database = settings.Database{Host: host, Port: number, Name: f.Name, Username: f.Role, TLS: tls, Identity: identity}
	f.Settings.Kafka = settings.Kafka{
		BootstrapServers: []string{aws.MSK(f.t, config, broker.Addresses()[0]).Address()}, TLS: &tls,
		Authentication: &settings.Authentication{Type: settings.OAuthBearer, Identity: identity},
	}
	return rds
}

func (f *fleet) useIRSA(aws *testnet.AWS)        { f.environment = aws.IRSA() }
func (f *fleet) usePodIdentity(aws *testnet.AWS) { f.environment = aws.PodIdentity() }

func keysUsed(aws *testnet.AWS, service string) map[string]bool {
	keys := map[string]bool{}
	for _, login := range aws.Logins() {
		if login.Service == service {
			keys[login.AccessKeyID] = true
		}
	}
	return keys
}

func TestIAMProblemsAreReported(t *testing.T) {
	t.Parallel()
	f, aws := newFleet(t), testnet.NewAWS(t, time.Hour)
	f.useIAM(aws)
	awaitBoth := func(r *relay, code problem.Code, details ...string) {
		r.await(string(code), func(c report.Report) bool { return c.Database.Code == code && c.Broker.Code == code })
		require.Equal(t, [][]string{details, details}, [][]string{r.report().Database.Details, r.report().Broker.Details})
	}
	r := f.start()
	awaitBoth(r, problem.CredentialsMissing, problem.DetailIdentity)
	r.kill()

	f.useIRSA(aws)
	aws.Fail(http.StatusForbidden)
	r = f.start()
	awaitBoth(r, problem.AuthenticationFailed, problem.DetailIdentity)
	aws.Fail(0)
	r.awaitRunning()
	r.kill()

	f.Settings.Database.Identity.AWS.Region = "us-east-1"
	awaitBoth(f.start(), problem.AuthenticationFailed)
	f.secrets = append(f.secrets, aws.Secrets()...)
}

// runJob runs a command as the pod of a Job does, with the fleet's variables and no others.
func (f *fleet) runJob(cloud interface{ Secrets() []string }, config []byte, args ...string) {
	f.t.Helper()
	f.write("job.yaml", string(config))
	command := exec.CommandContext(f.t.Context(), f.Binary, append(args, "--config", filepath.Join(f.Dir, "job.yaml"), "--result", filepath.Join(f.Dir, "result"))...)
	command.Env = f.environment
	output, err := command.CombinedOutput()
	f.secrets = append(f.secrets, cloud.Secrets()...)
	f.requireNoSecret(string(output))
	require.NoError(f.t, err, string(output))
}
