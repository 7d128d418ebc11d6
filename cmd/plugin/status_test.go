package plugin

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func makeBehind(relay *v1beta1.OutboxRelay) {
	relay.Status.Backlog.OldestEligibleAgeSeconds, relay.Status.Backlog.Eligible = new(int64(125)), new(int64(10_000))
	plugintest.SetCondition(relay, v1beta1.ConditionBacklogWithinTarget, "False", "BacklogOverTarget", "the oldest row is too old")
}

func makeFailed(relay *v1beta1.OutboxRelay) {
	relay.Status.Backlog.Failed = new(int64(1234))
	plugintest.SetCondition(relay, v1beta1.ConditionFailedEvents, "True", "EventsFailed", "rows are FAILED")
}

// squeezedLines drops the padding between columns.
func squeezedLines(output string) (lines []string) {
	for line := range strings.Lines(output) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func TestStatusListsWorstFirst(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "a", nil)
	plugintest.Fleet(t, namespace, "b", makeFailed)
	plugintest.Fleet(t, namespace, "c", makeBehind)
	plugintest.Fleet(t, namespace, "d", func(r *v1beta1.OutboxRelay) { r.Status = v1beta1.OutboxRelayStatus{} })

	out, err := run(t, "status", "-n", namespace)
	require.NoError(t, err)
	assert.Equal(t, []string{
		"NAMESPACE NAME STATE LAG/TARGET WAITING FAILED BLOCKED EVENTS/S RELAYS REASON",
		namespace + " d Unknown -/30s - - - - 0/- NoStatus",
		namespace + " c Behind 2m5s/30s 10,000+ 0 - 10 2/2 BacklogOverTarget",
		namespace + " b FailedEvents 2s/30s 12 1,234 - 10 2/2 EventsFailed",
		namespace + " a Publishing 2s/30s 12 0 - 10 2/2 RelaysRunning",
	}, squeezedLines(out))

	out, err = run(t, "status")
	require.NoError(t, err)
	assert.Contains(t, out, namespace, "without -n, all namespaces count")

	for format, decode := range map[string]func([]byte, any) error{"json": json.Unmarshal, "yaml": func(data []byte, v any) error { return yaml.Unmarshal(data, v) }} {
		out, err = run(t, "status", "-n", namespace, "-o", format)
		require.NoError(t, err)
		var fleets []fleet.Summary
		require.NoError(t, decode([]byte(out), &fleets))
		require.Len(t, fleets, 4)
		assert.Equal(t, fleet.Behind, fleets[1].State)
	}
}

func TestStatusWithoutFleets(t *testing.T) {
	namespace := plugintest.Namespace(t)
	out, notes, err := runWith(t, plugintest.Kubeconfig(t, "admin", "system:masters"), "status", "-n", namespace)
	require.NoError(t, err)
	assert.Empty(t, out)
	assert.Equal(t, "There are no fleets in namespace "+namespace+".\n", notes)
	out, err = run(t, "status", "-n", namespace, "-o", "json")
	require.NoError(t, err)
	assert.Equal(t, "[]\n", out)
}

func TestStatusOfOneFleet(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) {
		makeBehind(r)
		makeFailed(r)
		r.Spec.Scaling.MaxReplicas = 2
		r.Status.Backlog.SampledAt = new(metav1.NewTime(time.Now().Add(-11 * time.Minute)))
		r.Status.Scaling.Reason, r.Status.Scaling.Message, r.Status.Scaling.LimitedBy = "BacklogOverTarget", "5 relays are needed", "MaxReplicas"
		r.Status.Scaling.Recent = []v1beta1.ScaleChange{{Time: metav1.NewTime(time.Now().Add(-time.Hour)), From: 1, To: 2, Reason: "BacklogOverTarget"}}
	})
	kubeconfig := plugintest.Kubeconfig(t, "admin", "system:masters")
	out, _, err := runWith(t, kubeconfig, "status", "orders", "-n", namespace)
	require.NoError(t, err)
	assert.Equal(t, namespace+`/orders: Behind (BacklogOverTarget): the oldest row is too old

Fleet         table public.outbox at the URI in Secret database, topic events, version -
Delivery      AtLeastOnce, in any order
Backlog age   2m5s (target 30s)
Waiting       10,000+
FAILED        1,234
Events/s      10
Measured      11m ago
Relays        2 ready, 2 desired; mode Auto, 1 to 2; limited by MaxReplicas
Scaling       BacklogOverTarget: 5 relays are needed
              60m ago: from 1 to 2 (BacklogOverTarget)
Also          EventsFailed: rows are FAILED
Next          More relays may help, unless the database, the broker or the link to it is the limit.
              Allow them with
              `+"`kubectl relayfleet scale orders -n "+namespace+" --max N --kubeconfig "+kubeconfig+"`.\n", out)
}

func TestStatusShowsSpares(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) { r.Status.SpareReplicas = 1 })
	for want, args := range map[string][]string{
		"2/2 (1 spare)  RelaysRunning":  {},
		"2 ready (1 spare), 2 desired;": {"orders"},
		`"spareRelays": 1`:              {"orders", "-o", "json"},
	} {
		out, err := run(t, append([]string{"status", "-n", namespace}, args...)...)
		require.NoError(t, err)
		assert.Contains(t, out, want)
	}
}

func TestStatusShowsBlockedEvents(t *testing.T) {
	namespace := plugintest.Namespace(t)
	blockedFor := func(seconds int64) func(*v1beta1.OutboxRelay) {
		return func(r *v1beta1.OutboxRelay) {
			r.Status.Backlog.Blocked, r.Status.Backlog.OldestUnsentAgeSeconds = new(int64(10_000)), &seconds
		}
	}
	plugintest.Fleet(t, namespace, "brief", blockedFor(3))
	plugintest.Fleet(t, namespace, "retried", blockedFor(600))
	plugintest.Fleet(t, namespace, "halted", func(r *v1beta1.OutboxRelay) {
		makeFailed(r)
		blockedFor(600)(r)
		r.Status.Backlog.BlockedBy = []string{"7"}
	})
	out, err := run(t, "status", "-n", namespace)
	require.NoError(t, err)
	assert.Equal(t, []string{
		namespace + " halted Blocked 2s/30s 12 1,234 10,000+ 10 2/2 EventsFailed (oldest unsent 10m)",
		namespace + " retried Blocked 2s/30s 12 0 10,000+ 10 2/2 BlockedByRetries (oldest unsent 10m)",
		namespace + " brief Publishing 2s/30s 12 0 10,000+ 10 2/2 RelaysRunning",
	}, squeezedLines(out)[1:])
	out, err = run(t, "status", "halted", "-n", namespace)
	require.NoError(t, err)
	assert.Contains(t, out, "\nBlocked       10,000+ (oldest unsent 10m), behind FAILED 7\n")
	assert.Equal(t, 1, strings.Count(out, "oldest unsent"))
	assert.NotContains(t, out, "BlockedByRetries", "one cause is one problem")

	out, err = run(t, "status", "-n", namespace, "-o", "json")
	require.NoError(t, err)
	var fleets []struct {
		State    string
		Problems []struct{ State string }
	}
	require.NoError(t, json.Unmarshal([]byte(out), &fleets))
	assert.Equal(t, "[{Blocked [{Blocked}]} {Blocked [{Blocked}]} {Publishing []}]", fmt.Sprint(fleets))
	assert.Equal(t, 1, strings.Count(out, `"Publishing"`), "a fleet's state has one key")
}

func TestStatusShowsMuchOlderUnsentEvent(t *testing.T) {
	ages := func(backlog, unsent int64) func(*v1beta1.OutboxRelay) {
		return func(r *v1beta1.OutboxRelay) {
			r.Status.Backlog.OldestEligibleAgeSeconds, r.Status.Backlog.OldestUnsentAgeSeconds = &backlog, &unsent
		}
	}
	for name, c := range map[string]struct {
		change func(*v1beta1.OutboxRelay)
		want   string
	}{
		"missing topic":           {ages(0, 1020), "17m"},
		"a minute older":          {ages(2, 62), "62s"},
		"twice as old":            {ages(600, 1200), "20m"},
		"idle":                    {ages(0, 0), ""},
		"less than a minute":      {ages(2, 61), ""},
		"less than twice as old":  {ages(600, 1199), ""},
		"no backlog age":          {func(r *v1beta1.OutboxRelay) { r.Status.Backlog.OldestEligibleAgeSeconds = nil }, ""},
		"no age of unsent events": {func(r *v1beta1.OutboxRelay) { r.Status.Backlog.OldestUnsentAgeSeconds = nil }, ""},
		"old sample":              {func(r *v1beta1.OutboxRelay) { r.Status.Backlog.SampledAt.Time = time.Now().Add(-time.Hour) }, ""},
		"suspended": {func(r *v1beta1.OutboxRelay) {
			r.Spec.Suspend = true
			plugintest.SetCondition(r, v1beta1.ConditionBacklogKnown, "Unknown", "Suspended", "no relay is running to sample the backlog")
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			namespace := plugintest.Namespace(t)
			plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) {
				ages(0, 1020)(r)
				c.change(r)
			})
			list, err := run(t, "status", "-n", namespace)
			require.NoError(t, err)
			screen, err := run(t, "status", "orders", "-n", namespace)
			require.NoError(t, err)
			if c.want == "" {
				assert.NotContains(t, list+screen, "oldest unsent")
				return
			}
			assert.Contains(t, list, " RelaysRunning (oldest unsent "+c.want+")\n")
			assert.Contains(t, screen, "\nWaiting       12 (oldest unsent "+c.want+")\n")
		})
	}
}

func TestStatusShowsEventsInDoubt(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) {
		r.Spec.Mapping.Preset, r.Spec.Delivery, r.Status.EventsInDoubt = v1beta1.PresetQueue, v1beta1.DeliveryExactlyOnce, new(int64(12345))
		r.Spec.Ordering = v1beta1.Ordering{}
	})
	out, err := run(t, "status", "orders", "-n", namespace)
	require.NoError(t, err)
	assert.Contains(t, out, "\nDelivery      ExactlyOnce, in order by key; events in doubt: 12,345\n")
	out, err = run(t, "status", "orders", "-n", namespace, "-o", "yaml")
	require.NoError(t, err)
	assert.Contains(t, out, "\neventsInDoubt: 12345\n")
}

func TestWorstFleetFitsOneScreen(t *testing.T) {
	relay, long := plugintest.HealthyFleet(strings.Repeat("n", 63), strings.Repeat("f", 50)), strings.Repeat("word ", 200)
	relay.Status.Scaling.Reason, relay.Status.Scaling.Message, relay.Status.Scaling.Recent = "Cooldown", long, make([]v1beta1.ScaleChange, 10)
	for _, c := range conditions.Catalog {
		plugintest.SetCondition(relay, c.Name, "False", c.Name+"Broken", long)
	}
	plugintest.SetCondition(relay, v1beta1.ConditionStalled, "True", "ChildRejected", strings.Repeat("ü", 5000))
	lines := fleetScreen(statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0], time.Now(), 100, false)
	assert.Len(t, lines, 23)
	for _, line := range lines {
		assert.LessOrEqual(t, utf8.RuneCountInString(line), 100, line)
	}
	assert.Contains(t, strings.Join(lines, "\n"), "more, which -o yaml shows")
	for _, line := range fleetScreen(statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0], time.Now(), 80, false) {
		assert.LessOrEqual(t, utf8.RuneCountInString(line), 80, line)
	}
}

func TestScreenKeepsBothEndsOfEveryMessage(t *testing.T) {
	for _, words := range []int{0, 40, 200} {
		message := func(name string) string { return name + "-begins " + strings.Repeat("word ", words) + name + "-ends" }
		relay := plugintest.HealthyFleet("shop", "orders")
		makeFailed(relay)
		relay.Status.Scaling.Reason, relay.Status.Scaling.Message, relay.Status.Scaling.Recent = "CatchingUp", message("size"), make([]v1beta1.ScaleChange, 10)
		plugintest.SetCondition(relay, v1beta1.ConditionBacklogWithinTarget, "False", "CatchingUp", message("top"))
		plugintest.SetCondition(relay, v1beta1.ConditionFailedEvents, "True", "EventsFailed", message("also"))
		for _, width := range []int{minScreenWidth, 80, maxScreenWidth} {
			screen := strings.Join(fleetScreen(statusesOf([]*v1beta1.OutboxRelay{relay}, time.Now(), nil)[0], time.Now(), width, false), "\n")
			assert.Regexp(t, "(?s)top-begins.*top-ends.*size-begins.*size-ends.*also-begins.*also-ends.*relays.$", screen)
			if words == 40 && width > minScreenWidth {
				assert.NotContains(t, screen[:strings.Index(screen, "Also")], "…", "a message of the usual length is whole")
			}
		}
	}
}

func TestTextIsShortenedAtAWordBoundary(t *testing.T) {
	const text = "the relays cannot reach their database server"
	for _, c := range []struct {
		text          string
		width, height int
		want          string
	}{
		{text, 17, 1, "the relays…"},
		{text, 18, 1, "the relays cannot…"},
		{text, 15, 2, "the relays\n…server"},
		{text, 16, 2, "the relays\n…database server"},
		{text, len(text), 1, text},
		{strings.Repeat("ü", 20), 5, 1, "üüüü…"},
		{strings.Repeat("ü", 20), 5, 2, "üüüüü\n…üüüü"},
	} {
		assert.Equal(t, c.want, strings.Join(wrapText(c.text, c.width, c.height), "\n"))
	}
}

func TestFleetStates(t *testing.T) {
	set := func(words ...string) func(*v1beta1.OutboxRelay) {
		return func(r *v1beta1.OutboxRelay) {
			for i := 0; i < len(words); i += 3 {
				plugintest.SetCondition(r, words[i], metav1.ConditionStatus(words[i+1]), words[i+2], "")
			}
		}
	}
	for name, c := range map[string]struct {
		change func(*v1beta1.OutboxRelay)
		state  fleet.State
		next   string
	}{
		"failed":    {makeFailed, fleet.FailedEvents, "`kubectl relayfleet failed list orders -n shop`"},
		"suspended": {func(r *v1beta1.OutboxRelay) { r.Spec.Suspend = true }, fleet.Suspended, "`kubectl relayfleet resume orders -n shop`"},
		"manual":    {func(r *v1beta1.OutboxRelay) { makeBehind(r); r.Spec.Scaling.Mode = "Manual" }, fleet.Behind, "--replicas N"},
		"table": {func(r *v1beta1.OutboxRelay) {
			makeBehind(r)
			r.Spec.Scaling.Mode, r.Spec.Ordering.Mode = "Manual", "Table"
		}, fleet.Behind, "Raise batchSize"},
		"halted":      {set("Publishing", "False", "EventsFailed", "FailedEvents", "True", "EventsFailed"), fleet.Outage, "relayfleet discard"},
		"outdated":    {func(r *v1beta1.OutboxRelay) { r.Status.Backlog.SampledAt.Time = time.Now().Add(-time.Hour) }, fleet.Unknown, "operator runs"},
		"unseen":      {func(r *v1beta1.OutboxRelay) { r.Generation = 2 }, fleet.Updating, "operator runs"},
		"unsampled":   {set("BacklogKnown", "Unknown", "WaitingForRelays"), fleet.Unknown, "Wait"},
		"rollout":     {set("Ready", "False", "RolloutInProgress", "Reconciling", "True", "RolloutInProgress"), fleet.Updating, "newest pods"},
		"draining":    {set("BacklogWithinTarget", "False", "CatchingUp"), fleet.Behind, "needs no more relays"},
		"typo":        {set("BrokerReachable", "True", "TopicUnavailable"), fleet.Warning, "`kubectl relayfleet failed mark orders -n shop --for-topic TOPIC --reason TEXT`"},
		"only typos":  {set("BrokerReachable", "False", "TopicUnavailable"), fleet.Outage, "`kubectl relayfleet failed mark orders -n shop --for-topic TOPIC --reason TEXT`"},
		"no FAILED":   {set("BrokerReachable", "True", "TopicUnavailable", "FailedEvents", "False", "NotRecorded"), fleet.Warning, "set mapping.statuses.failed first"},
		"collector":   {set("SpansExported", "False", "CollectorLoginRefused"), fleet.Warning, "tracing.collector.authentication"},
		"no progress": {set("Publishing", "False", "CauseUnknown"), fleet.Outage, "locked rows"},
		"outage":      {set("ScalingActive", "False", "BrokerUnavailable", "BrokerReachable", "False", "TopicMissing"), fleet.Outage, "spec.topic"},
		"stalled":     {set("Ready", "False", "TLSTooWeak", "Stalled", "True", "TLSTooWeak"), fleet.Stalled, "database.tls.mode"},
		"reference":   {set("KeyOrderKept", "False", "SequenceNotRising"), fleet.Warning, "See SchemaValid in docs/reference/conditions.md."},
	} {
		relay := plugintest.HealthyFleet("shop", "orders")
		c.change(relay)
		summary := fleet.Summarize(relay, time.Now())
		assert.Equal(t, c.state, summary.State, name)
		assert.Contains(t, summary.Next, c.next, name)
		assert.LessOrEqual(t, len(summary.Problems), 1, name)
	}
}

func TestStatusKeepsEscapeSequencesOffTheTerminal(t *testing.T) {
	const hostile = "a\x1b[2J\u009b31m\u202e\r\x07\x7f\u2066\U000e0041z"
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) {
		plugintest.SetCondition(r, v1beta1.ConditionBrokerReachable, "False", "BrokerFailed", hostile)
		plugintest.SetCondition(r, v1beta1.ConditionLeaseSafe, "False", "LeaseTooShort", hostile)
		r.Status.Scaling.Reason, r.Status.Scaling.Message, r.Status.Scaling.LimitedBy = hostile, hostile, hostile
		r.Status.Scaling.Recent = []v1beta1.ScaleChange{{Time: metav1.Now(), Reason: hostile}}
	})
	for _, format := range []string{"text", "json", "yaml"} {
		out, err := run(t, "status", "orders", "-n", namespace, "-o", format)
		require.NoError(t, err)
		assert.False(t, strings.ContainsAny(out, "\x1b\u009b\r\x07\x7f\u202e\u2066\U000e0041"), "%q", out)
		if format != "text" {
			var summary fleet.Summary
			if format == "json" {
				require.NoError(t, json.Unmarshal([]byte(out), &summary))
			} else {
				require.NoError(t, yaml.Unmarshal([]byte(out), &summary))
			}
			assert.Equal(t, hostile, summary.Message, "%s escapes the text, and loses none", format)
		}
	}
}

func TestUndecodableFleetHidesNoOther(t *testing.T) {
	namespace := plugintest.Namespace(t)
	plugintest.Fleet(t, namespace, "good", nil)
	broken := plugintest.Fleet(t, namespace, "broken", nil)
	// The API server accepts a time in lower case, and Go does not.
	patch := client.RawPatch(types.MergePatchType, []byte(`{"status": {"backlog": {"sampledAt": "2026-12-01t10:00:00z"}}}`))
	require.ErrorContains(t, plugintest.Admin.Status().Patch(t.Context(), broken.DeepCopy(), patch), "parsing time")

	out, err := run(t, "status", "-n", namespace)
	require.NoError(t, err)
	assert.Regexp(t, `broken +Stalled .* Undecodable\n.* good +Publishing`, out)
	out, err = run(t, "status", "broken", "-n", namespace)
	require.NoError(t, err)
	assert.Contains(t, out, "2026-12-01t10:00:00z")
	_, err = run(t, "suspend", "broken", "-n", namespace)
	require.NoError(t, err)
}
