//go:build verify

//verify:check publishing/relays

package integration

import (
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/authority"
)

func TestCloudProblemsAreReported(t *testing.T) {
	t.Parallel()
	forEachCloud(t, func(t *testing.T, provider string) {
		t.Helper()
		f := newFleet(t).useCloud(provider, time.Hour)
		expect := func(code problem.Code) *relay {
			r := f.start()
			r.await(string(code), func(c report.Report) bool { return c.Database.Code == code })
			require.Equal(t, []string{problem.DetailIdentity}, r.report().Database.Details)
			return r
		}
		require.NoError(t, os.Remove(f.cloud.TokenFile))
		expect(problem.CredentialsMissing).kill()
		f.cloud.RotatePodToken()

		other, err := authority.New("other")
		require.NoError(t, err)
		f.write("cloud-ca.crt", string(other.PEM()))
		expect(problem.TLSFailed).kill()
		f.write("cloud-ca.crt", string(trusted.PEM()))

		f.cloud.Fail(http.StatusServiceUnavailable)
		expect(problem.Unreachable).kill()
		f.cloud.Fail(http.StatusUnauthorized)
		r := expect(problem.AuthenticationFailed)
		f.cloud.Fail(0)
		r.awaitRunning()
		require.Contains(t, r.log(), "answers 401, invalid_client, AADSTS700213")
		f.requireLogins(1)
	})
}
