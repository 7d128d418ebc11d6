//go:build verify

//verify:check cluster/views

package e2e

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// onePoll is the operator's interval, and a relay's time between two samples.
const onePoll = 15*time.Second + 5*time.Second

// TestViews follows a real fleet through blocked events, their repair, an outage and the loss of
// the operator. -artifacts keeps its screenshots.
func TestViews(t *testing.T) {
	needCluster(t)
	kubectlOutput(t, "delete", "namespace", "views", "--ignore-not-found")
	f := startExampleFleet(t, "views", "parcels")
	kubectlOutput(t, "patch", "outboxrelay/parcels", "-n", "views", "--type=merge", "-p", `{"spec": {"backlog": {"limitRows": 12000}}}`)
	f.await(t, "summary.state", "Publishing")
	p := openPage(t, servePage(t)+"?fleet=views/parcels")
	p.await(time.Minute, "Publishing", "public.outbox", "the URI in Secret parcels-db", "parcels.events", "AtLeastOnce", "v0.0.0")
	get := func() string { return kubectlOutput(t, "get", "outboxrelay/parcels", "-n", "views", "-o", "wide") }
	look := func(name string) {
		p.save(filepath.Join(t.ArtifactDir(), name+".png"))
		t.Log("\n" + get() + f.plugin(t, "status"))
	}

	f.exec(t, `INSERT INTO outbox (key, payload, topic) SELECT n, '{}', 'no such topic' FROM generate_series(1, 9) AS n;
		INSERT INTO outbox (key, payload) SELECT CASE WHEN n <= 7000 THEN 3 ELSE n % 8 + 1 END, '{}' FROM generate_series(1, 15000) AS n`)
	p.await(2*time.Minute, "10,000+ blocked", "Backlog\n≈ 15,000", "wait behind FAILED 3,", "invalid name")
	f.await(t, `conditions[?(@.type=="BacklogOverLimit")].reason`, "TooManyRows")
	require.Regexp(t, `True +Blocked .* EventsFailed +10000 +\d+ +Key +\d+s .*\["3",`, get())
	require.Regexp(t, `Blocked +10,000\+ \(oldest unsent \w+\), behind FAILED 3,`, f.plugin(t, "status"))
	f.await(t, "backlog.eligible", 0)
	require.Len(t, strings.Fields(kubectlOutput(t, "get", "outboxrelay/parcels", "-n", "views", "-o", "jsonpath={.status.backlog.blockedBy[*]}")), 8)
	look("blocked")

	p.click("#blocked-by button")
	p.await(time.Minute, "FAILED event 3", "Events waiting behind it\n8,000")
	look("event")
	repairInPage(p, "#discard-event", "Discard 1 event")
	p.await(2*time.Minute, "1 of 1 discarded")
	p.await(onePoll, "FAILED events: 8")
	p.await(time.Minute, "7,000 blocked")
	f.await(t, "summary.state", "Blocked")
	var kept string
	require.NoError(t, f.pool.QueryRow(t.Context(), "SELECT discarded_row->>'topic' FROM relayfleet_replay").Scan(&kept))
	require.Equal(t, "no such topic", kept)
	require.Contains(t, f.plugin(t, "discard", "--id", "9", "--reason", "not needed", "--execute"), "Discarded, and kept in relayfleet_replay: 1.")

	f.exec(t, "UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
	repairInPage(p, "#replay-all", "Replay 7 events")
	p.await(2*time.Minute, "7 of 7 replayed")
	p.await(onePoll+time.Minute, "Publishing", "Backlog\n0")
	published, err := testStack.Admin().Records("parcels.events")
	require.NoError(t, err)
	require.EqualValues(t, 15_007, published)
	look("repaired")
	p.await(2*time.Minute, "Events/s\n0\n")

	checkViewsOfOutage(t, f, p, get, look)
	kubectlOutput(t, "scale", "deployment", "--all", "-n", "relayfleet-system", "--replicas=0")
	defer kubectlOutput(t, "scale", "deployment", "--all", "-n", "relayfleet-system", "--replicas=2")
	p.await(100*time.Second, "OperatorGone", "Backlog\n–")
	require.Contains(t, f.plugin(t, "status"), "OperatorGone")
	look("operator-gone")
	output, err := pluginCommand(t, "suspend", "parcels", "-n", "views").CombinedOutput()
	require.Error(t, err)
	kubectlOutput(t, strings.Fields(regexp.MustCompile("`kubectl (scale [^`]*)").FindStringSubmatch(string(output))[1])...)
	require.Contains(t, f.plugin(t, "suspend"), "its relays have stopped")
}

func repairInPage(p page, button, confirmation string) {
	p.t.Helper()
	p.click(button)
	p.typeIn("input[name=reason]", "decided in the page")
	p.click("#confirm")
	p.await(2*time.Minute, confirmation)
	p.click("#confirm")
}

func checkViewsOfOutage(t *testing.T, f *exampleFleet, p page, get func() string, look func(string)) {
	t.Helper()
	require.NoError(t, testStack.Database().Stop(t.Context()))
	p.await(onePoll+10*time.Second, "Outage", "DatabaseUnreachable", "Backlog\n–")
	require.Regexp(t, `parcels +True +Outage +\d +30 +DatabaseUnreachable +Key +\d+s `, get(), "no lag and no counts, and the sample's age")
	f.await(t, `conditions[?(@.type=="BacklogKnown")].status`, "False")
	require.NotContains(t, f.plugin(t, "status"), "Also", "one cause is one problem")
	look("outage")
	require.NoError(t, testStack.Database().Resume(t.Context()))
	p.await(time.Minute, "Publishing")
}
