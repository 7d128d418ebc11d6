package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func describeBacklogKnown(status v1beta1.OutboxRelayStatus) string {
	c := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBacklogKnown)
	return string(c.Status) + " " + c.Reason + ": " + c.Message
}

func TestMissingSampleIsAProblemOnlyAfterTheStart(t *testing.T) {
	t.Parallel()
	unsampled := func(database, schema problem.Code, seconds int64) report.Report {
		return reporting(func(r *report.Report) {
			r.Database, r.Schema = report.Health{Code: database, ForSeconds: seconds}, report.Health{Code: schema, ForSeconds: seconds}
			r.Backlog = nil
		})
	}
	const waits, warns = "^Unknown WaitingForRelays", "^False TableNotSampled"
	connecting, connected := unsampled(problem.Unchecked, problem.Unchecked, 1), unsampled(problem.OK, problem.OK, 29)
	cutOff, refusing := unsampled(problem.Unreachable, problem.Unchecked, 0), connecting
	refusing.State = report.Refusing
	o := outbox()
	for name, tc := range map[string]struct {
		reports []report.Report
		want    string
	}{
		"new relays":               {[]report.Report{connecting, connected}, waits},
		"no sample after 30 s":     {[]report.Report{unsampled(problem.OK, problem.OK, 30)}, warns},
		"no check after 30 s":      {[]report.Report{unsampled(problem.Unchecked, problem.Unchecked, 30)}, warns},
		"no table":                 {[]report.Report{unsampled(problem.OK, problem.TableMissing, 0)}, warns},
		"a new relay in an outage": {[]report.Report{connecting, cutOff}, warns},
		"an image that is too old": {[]report.Report{refusing}, warns},
	} {
		assert.Regexp(t, tc.want, describeBacklogKnown(scopeWith(o, tc.reports...).status(o.Status)), name)
	}
	inOutage := scopeWith(o, cutOff).status(o.Status)
	assert.Regexp(t, warns, describeBacklogKnown(scopeWith(o, connected).status(inOutage)), "only a sample ends the warning")
}

func TestNetworkIsBlamedOnlyIfARelayIsReady(t *testing.T) {
	t.Parallel()
	for want, observation := range map[string]backlog.Observation{
		"^Unknown WaitingForRelays: the relays are starting or restarting": {Running: 2, Starting: 2},
		"^False NoRelayAnswers: no relay is ready, .* events and logs;":    {Running: 2, Starting: 1},
		"^False NoRelayAnswers: relays are ready, .* network policies":     {Running: 2, Starting: 1, Ready: 1},
	} {
		s := scopeWith(outbox())
		s.observation = observation
		s.observation.Failure = backlog.ErrUnreachable
		assert.Regexp(t, want, describeBacklogKnown(s.status(s.relay.Status)))
	}
}
