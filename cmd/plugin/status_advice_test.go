package plugin

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// fleetWith takes a type, a status and a reason for each condition.
func fleetWith(words ...string) *v1beta1.OutboxRelay {
	relay := plugintest.HealthyFleet("shop", "orders")
	for i := 0; i < len(words); i += 3 {
		plugintest.SetCondition(relay, words[i], metav1.ConditionStatus(words[i+1]), words[i+2], "")
	}
	return relay
}

func TestHeadlineNamesTheCause(t *testing.T) {
	suspended := func(generation int64, relay *v1beta1.OutboxRelay) *v1beta1.OutboxRelay {
		relay.Spec.Suspend, relay.Generation = true, generation
		return relay
	}
	starting := fleetWith()
	starting.Status.Conditions = []metav1.Condition{
		{Type: "DatabaseReachable", Status: "False", Reason: "CredentialsMissing"},
		{Type: "Available", Status: "False", Reason: "RelaysNotReady"},
		{Type: "Ready", Status: "False", Reason: "CredentialsMissing"},
	}
	for want, relay := range map[string]*v1beta1.OutboxRelay{
		"NotReady CredentialsMissing": starting,
		"Outage TableNotOwned":        fleetWith("TableOwned", "Unknown", "TableNotOwned"),
		"Publishing RelaysRunning":    fleetWith("TableOwned", "Unknown", "NotProven"),
		"Updating ChangeNotSeen":      suspended(2, fleetWith()),
		"Updating Suspending":         suspended(1, fleetWith("Reconciling", "True", "Suspending")),
		"NotReady UnmanagedRelays":    suspended(1, fleetWith("Available", "Unknown", "UnmanagedRelays")),
		"Suspended Suspended":         suspended(1, fleetWith("BacklogKnown", "Unknown", "Suspended")),
	} {
		summary := fleet.Summarize(relay, time.Now())
		assert.Equal(t, want, string(summary.State)+" "+summary.Reason)
	}
}

func TestStatusNamesTheCausesOfFailedEvents(t *testing.T) {
	message := remedies.FailedEvents("some events are FAILED", []string{problem.FailedTooLarge, problem.FailedIllegalTopic})
	for _, relay := range []*v1beta1.OutboxRelay{fleetWith(), fleetWith("Publishing", "False", "EventsFailed")} {
		plugintest.SetCondition(relay, "FailedEvents", "True", "EventsFailed", message)
		lines := fleetScreen(statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0], time.Now(), 80, false)
		screen := strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
		assert.Regexp(t, "among the oldest: too large for the topic, an illegal topic name Fleet .* "+
			"Next Too large for the topic: set kafka.compression .* correct the topic .* OutboxReplay.*relayfleet replay", screen)
	}
}

func TestAdviceNamesMissingRelaysAndIndexesFirst(t *testing.T) {
	behind := []string{"BacklogWithinTarget", "False", "BacklogOverTarget"}
	short := fleetWith(behind...)
	plugintest.SetCondition(short, "Available", "True", "RelaysMissing", "only 1 of 2 relays are ready: exceeded quota")
	assert.Regexp(t, "^First .* exceeded quota", fleet.Summarize(short, time.Now()).Next)
	for _, symptom := range [][]string{nil, behind, {"DatabaseReachable", "False", "DatabaseFailed"}} {
		relay := fleetWith(append(symptom, "SchemaValid", "True", "IndexesMissing")...)
		assert.Regexp(t, "indexes.*schema check", fleet.Summarize(relay, time.Now()).Next, symptom)
		relay.Spec.Provision.Table = &v1beta1.ProvisionTable{}
		assert.Contains(t, fleet.Summarize(relay, time.Now()).Next, "remove `spec.provision`", symptom)
	}
}

// The status cannot tell a full link from too few relays.
func TestAdviceForABacklogNamesTheLink(t *testing.T) {
	for want, decision := range map[string]v1beta1.ScalingStatus{
		"^More relays may help, .* link .* --max N":   {LimitedBy: "MaxReplicas", Reason: "BacklogOverTarget"},
		"^The last scale-up did not help. .* link ":   {LimitedBy: "MaxReplicas", Reason: "ScaleUpIneffective"},
		"^Wait if the fleet is growing. .* full link": {Reason: "BacklogOverTarget"},
	} {
		relay := fleetWith("BacklogWithinTarget", "False", "BacklogOverTarget")
		relay.Status.Scaling = &decision
		assert.Regexp(t, want, fleet.Summarize(relay, time.Now()).Next)
	}
	slowSends := fleetWith("LeaseSafe", "False", "LeaseTooShort")
	assert.Regexp(t, "link .* a longer lease does not help", fleet.Summarize(slowSends, time.Now()).Next)
}

func TestAdviceForAMissingColumnLeadsToTheRecoveryPage(t *testing.T) {
	relay := fleetWith("SchemaValid", "False", "ColumnsMissing", "Ready", "False", "ColumnsMissing")
	assert.Contains(t, fleet.Summarize(relay, time.Now()).Next, "leave the mapping alone and follow docs/guides/migrations-recovery.md")
}

func TestOldSampleIsNotShownAsCurrent(t *testing.T) {
	outdated := fleetWith()
	outdated.Status.Backlog.SampledAt.Time = time.Now().Add(-time.Hour)
	for _, relay := range []*v1beta1.OutboxRelay{outdated, fleetWith("BacklogKnown", "Unknown", "Suspended"), fleetWith("BacklogKnown", "False", "TableNotSampled")} {
		row := new(fleetTable).row(statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0])
		assert.Equal(t, []string{"-/30s", "-", "-", "-"}, row[3:7])
	}
}

func TestStatusSaysThatReplicasAreIgnored(t *testing.T) {
	const note = "spec.replicas is ignored in mode Auto"
	relay := fleetWith()
	screen := func() string {
		status := statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0]
		return strings.Join(fleetScreen(status, time.Now(), maxScreenWidth, false), "\n")
	}
	assert.NotContains(t, screen(), note)
	relay.Spec.Replicas = new(int32(5))
	assert.Contains(t, screen(), note)
	relay.Spec.Scaling.Mode = v1beta1.ScalingManual
	assert.NotContains(t, screen(), note)
}

func TestOutageIsNoReasonForMoreRelays(t *testing.T) {
	relay := fleetWith("BrokerReachable", "False", "BrokerUnreachable", "BacklogWithinTarget", "False", "BacklogOverTarget")
	relay.Spec.Scaling.Mode = v1beta1.ScalingManual
	summary := fleet.Summarize(relay, time.Now())
	assert.Len(t, summary.Problems, 1)
	assert.NotContains(t, summary.Next, "scale")
}

func TestOneCauseIsOneProblemWithItsCommand(t *testing.T) {
	effects := []string{
		"Available", "False", "RelaysNotReady", "Reconciling", "True", "RolloutInProgress", "BacklogKnown", "False", "TableNotSampled",
		"ScalingActive", "False", "DatabaseUnavailable", "Publishing", "False", "CauseUnknown",
	}
	for cause, command := range map[[2]string]string{
		{"SchemaValid", "ColumnsMissing"}:            "`kubectl relayfleet logs orders -n shop --context c`",
		{"BrokerReachable", "TopicMissing"}:          "`kafka-topics.sh --bootstrap-server kafka.invalid:9092 --create --topic events`",
		{"DatabaseReachable", "CredentialsMissing"}:  "`kubectl describe secrets -n shop --context c`",
		{"DatabaseReachable", "DatabaseUnreachable"}: "`kubectl relayfleet logs orders -n shop --context c`",
	} {
		summary := fleet.Summarize(fleetWith(append([]string{cause[0], "False", cause[1], "Ready", "False", cause[1]}, effects...)...), time.Now()).WithFlags([]string{"--context", "c"})
		assert.Len(t, summary.Problems, 1, cause)
		assert.Equal(t, cause[1], summary.Reason)
		assert.Contains(t, summary.Next, command)
	}
}

func TestNextStepRunsInThePodThatTheOperatorNames(t *testing.T) {
	nextFor := func(pod string) string {
		relay := fleetWith("Ready", "False", "PermissionDenied")
		plugintest.SetCondition(relay, "SchemaValid", metav1.ConditionFalse, "PermissionDenied", "run "+resources.ExecCommand("shop", pod, "schema check"))
		return fleet.Summarize(relay, time.Now()).WithFlags([]string{"--context", "c"}).Next
	}
	assert.Contains(t, nextFor("orders-relay-5d8-x2"),
		"`kubectl exec -n shop orders-relay-5d8-x2 -c relay --context c -- /relayfleet schema check --config /etc/relayfleet/settings/settings.yaml`")
	assert.NotContains(t, nextFor("$(date)"), "kubectl exec")
}

func TestNextStepNamesTheContainerEvenIfTheOperatorDoesNot(t *testing.T) {
	relay := fleetWith("Ready", "False", "PermissionDenied")
	plugintest.SetCondition(relay, "SchemaValid", metav1.ConditionFalse, "PermissionDenied",
		"run `kubectl exec -n shop pod -c relay -- /relayfleet schema check --config settings.yaml`")
	assert.Contains(t, fleet.Summarize(relay, time.Now()).Next, "`kubectl exec -n shop pod -c relay -- /relayfleet schema check --config settings.yaml`")

	relay = fleetWith("Ready", "False", "ProvisionFailed", "Provisioned", "False", "ProvisionFailed")
	assert.Contains(t, fleet.Summarize(relay, time.Now()).Next, "`kubectl logs -n shop job/orders-provision -c provision`")
}

func TestNextStepNamesTheColumnThatMarksRows(t *testing.T) {
	for condition, reason := range map[string]string{"Provisioned": "ExistingRows", "SchemaValid": "StatusUnmapped"} {
		nextFor := func(details ...string) string {
			relay := fleetWith()
			message := remedies.Message(problem.Schema.Row(problem.StatusUnmapped), &relay.Spec, details)
			plugintest.SetCondition(relay, condition, metav1.ConditionFalse, reason, message)
			plugintest.SetCondition(relay, "Ready", metav1.ConditionFalse, reason, message)
			return fleet.Summarize(relay, time.Now()).Next
		}
		next := nextFor("candidate_done", "candidate_processed_at")
		assert.Contains(t, next, `"done" or "processed_at" may mark published rows. Copy the suggested fields`)
		assert.NotContains(t, next, "Publish")

		next = nextFor("candidate_done", problem.DetailServed)
		assert.Contains(t, next, `"done" may mark published rows.`)
		assert.NotRegexp(t, "Publish|suggest", next)
	}
}

func TestStatusSaysWhenTheOperatorIsGone(t *testing.T) {
	namespace, operators := plugintest.Namespace(t), plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", nil)
	statusAfter := func(namespaceRenewed, leaderRenewed time.Duration) string {
		for key, ago := range map[client.ObjectKey]time.Duration{{Namespace: namespace, Name: "relayfleet"}: namespaceRenewed, {Namespace: operators, Name: "relayfleet-controller"}: leaderRenewed} {
			lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}, Spec: coordinationv1.LeaseSpec{
				HolderIdentity: &operators, LeaseDurationSeconds: new(int32(900)), RenewTime: new(metav1.NewMicroTime(time.Now().Add(-ago))),
			}}
			require.NoError(t, client.IgnoreNotFound(plugintest.Admin.Delete(t.Context(), lease)))
			require.NoError(t, plugintest.Admin.Create(t.Context(), lease))
		}
		out, err := run(t, "status", "-n", namespace)
		require.NoError(t, err)
		return out
	}
	assert.Contains(t, statusAfter(4*time.Minute, 0), "Publishing")
	assert.Contains(t, statusAfter(time.Minute, time.Hour), "Publishing", "an operator without leader election")
	assert.Regexp(t, `Unknown +-/30s +- .*OperatorGone`, statusAfter(4*time.Minute, time.Minute))
	assert.Contains(t, statusAfter(8*time.Minute, 0), "OperatorGone", "it no longer serves this namespace")
}

func TestRateLimitIsNoReasonForMoreRelays(t *testing.T) {
	summary := fleet.Summarize(fleetWith("BacklogWithinTarget", "False", "RateLimited"), time.Now())
	assert.Equal(t, "Behind RateLimited", string(summary.State)+" "+summary.Reason)
	assert.Contains(t, summary.Next, "raise `maxEventsPerSecond`")
}

func TestAdviceStaysInTheChosenContext(t *testing.T) {
	namespace, path := plugintest.Namespace(t), plugintest.Kubeconfig(t, "admin", "system:masters")
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) { r.Spec.Suspend = true })
	config, err := clientcmd.LoadFromFile(path)
	require.NoError(t, err)
	config.Contexts["Ada's $1"] = config.Contexts[config.CurrentContext]
	require.NoError(t, clientcmd.WriteToFile(*config, path))
	for _, format := range []string{"text", "json"} {
		out, _, err := runWith(t, path, "status", "orders", "-n", namespace, "--context", "Ada's $1", "-o", format)
		require.NoError(t, err)
		assert.Contains(t, strings.ReplaceAll(out, `\\`, `\`), "resume orders -n "+namespace+` --context 'Ada'\''s $1' --kubeconfig `+path+"`")
	}
}
