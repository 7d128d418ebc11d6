//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// credentialLife has a second half that outlasts the five seconds between a relay's renewals, and
// the wait for a turn to log in.
const credentialLife = 16 * time.Second

// useTaskRole sets the variable of ECS only together with a binary that is known to ask the test's
// agent.
func (f *fleet) useTaskRole(aws *testnet.AWS) {
	agent, path := aws.TaskRole()
	built, err := relays.BuildWithECSAgent(f.t.Context(), f.t.TempDir(), agent)
	require.NoError(f.t, err)
	f.Binary, f.environment = built, []string{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=" + path}
}

func TestIAMLoginsOutliveTheirCredentials(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fleet   func(*testing.T) *fleet
		useRole func(*fleet, *testnet.AWS)
	}{
		"IRSA in rows":               {newRowsFleet, (*fleet).useIRSA},
		"Pod Identity, exactly once": {func(t *testing.T) *fleet { t.Helper(); return newOnceFleet(t).fleet }, (*fleet).usePodIdentity},
		"task role of ECS":           {newFleet, (*fleet).useTaskRole},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, aws := c.fleet(t), testnet.NewAWS(t, credentialLife)
			rds := f.useIAM(aws)
			c.useRole(f, aws)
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
			require.Zero(t, aws.TurnedAway(), "logins were too close together")
			require.Greater(t, len(keysUsed(aws, "rds-db")), 1)
			require.Greater(t, len(keysUsed(aws, "kafka-cluster")), 1)
			f.secrets = append(f.secrets, aws.Secrets()...)
		})
	}
}

func TestTooManyConnectsIsAnOutage(t *testing.T) {
	t.Parallel()
	f, aws := newFleet(t).keepingRows(), testnet.NewAWS(t, time.Hour)
	f.useIAM(aws)
	f.useIRSA(aws)
	f.consume()
	r := f.start()
	r.awaitRunning()
	// A relay replaces refused credentials once they are 30 s old, and looks at them every 5 s.
	wouldBeReplaced := time.After(37 * time.Second)
	f.produce(200)
	f.requireDelivered()
	require.Zero(t, aws.TurnedAway(), "the workers have logged in together")

	issued := aws.Issued()
	aws.LimitLogins(0)
	stop := f.produceSteadily(20)
	r.await("the outage", func(c report.Report) bool { return c.Broker.Code == problem.TooManyConnects })
	<-wouldBeReplaced
	stop()
	require.Equal(t, problem.TooManyConnects, r.report().Broker.Code)
	aws.LimitLogins(testnet.MSKLoginLimit)
	f.requireDelivered()
	f.requireAttemptsAtMost(0)
	require.Equal(t, issued, aws.Issued())
	require.Contains(t, r.log(), "Too many connects")
	require.NotContains(t, r.log(), problem.AuthenticationFailed)
	f.secrets = append(f.secrets, aws.Secrets()...)
}

func TestCloudLoginsOutliveTheirTokens(t *testing.T) {
	t.Parallel()
	forEachCloud(t, func(t *testing.T, provider string) {
		t.Helper()
		f := newOnceFleet(t).useCloud(provider, credentialLife)
		f.consume()
		r := f.start()
		r.awaitRunning()
		f.cloud.RotatePodToken()
		stop := f.produceSteadily(20)
		time.Sleep(credentialLife)
		stop()
		f.requireDelivered()
		require.NotContains(t, r.log(), `"dependency":"broker","code"`, "a renewal has caused an outage")
		f.database.CloseConnections()
		f.produce(20)
		f.requireDelivered()
		f.requireLogins(2)
	})
}
