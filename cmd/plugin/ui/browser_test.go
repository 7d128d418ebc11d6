package ui

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestInBrowser(t *testing.T) {
	plugintest.Need(t)
	chromium := startBrowser(t)
	cases := []struct {
		name string
		run  func(*testing.T, browser)
	}{
		{"screens", testScreens},
		{"much older unsent event", testMuchOlderUnsentEvent},
		{"replay with hostile text", testReplay},
		{"suspend and resume", testSuspendAndResume},
		{"outcomes of replays", testReplayOutcomes},
		{"FAILED events stay current", testFailedEventsStayCurrent},
		{"odd events and their dialogs", testOddEvents},
		{"frozen and restarted command", testFrozenCommand},
		{"hidden characters are labelled", testHiddenCharactersAreLabelled},
		{"commands cannot be disguised", testCommandsCannotBeDisguised},
		{"messages and long reasons", testMessages},
		{"dialog of a frozen command", testDialogOfFrozenCommand},
		{"repaired events are not shown as FAILED", testRepairedEvents},
		{"few rights", testFewRights},
		{"the browser's address works once", testBrowserAddress},
		{"read-only below a base path", testReadOnly},
		{"lost connections", testLostConnections},
		{"many fleets", testManyFleets},
	}
	for _, c := range effort.Pick(cases[:15], cases) {
		t.Run(c.name, func(t *testing.T) { c.run(t, chromium) })
	}
}

const (
	fleetNames    = "tbody a"
	fitsTheScreen = "document.documentElement.scrollWidth <= innerWidth"
	focused       = "(document.activeElement.id || document.activeElement.ariaLabel)"
	background    = "getComputedStyle(document.body).backgroundColor"
)

func pageOf(relay *v1beta1.OutboxRelay) string {
	return "/?fleet=" + relay.Namespace + "/" + relay.Name
}

func testScreens(t *testing.T, chromium browser) {
	t.Helper()
	orders, s := createExamples(t), startSite(t, Options{})
	for i, suffix := range []string{"7c9d5-2xkqp", "7c9d5-8hwzt", "7c9d5-m4vrn", "7c9d5-tq6bd"} {
		createPod(t, orders, suffix, fmt.Sprint("worker-", i%3+1), int32(i%3/2))
	}
	createReplay(t, orders, "ada@example.com", "The topic orders.refunds exists now")
	s.failed.Store(new(slices.Concat(failures(3, 90_412, "the event's own topic has an invalid name"), failures(14, 88_203, "headers is not a JSON object"))))

	b := chromium.open(t, s, "/")
	b.equals(textsOf(fleetNames), "returns|shipments|orders|invoices|carts|newsletter|ledger")
	b.equals(textsOf(".tile .figure"), "1|1|2|2")
	b.shows("tbody tr:nth-child(3)", "Behind", "CatchingUp", "about 12:05:05 UTC", "74 s / 30 s", "≈ 110,000", "17", "1,520", "4 / 4")
	b.equals(textsOf("tbody .badge"), "NotReady|Outage|Behind|FailedEvents|Warning|Suspended|Publishing")
	b.shows("tbody tr:nth-child(5)", "carts.evnets")
	b.shows("tbody tr:nth-child(7)", "2 / 2 (1 spare)")
	b.has(6, `.sparkline .line[d^="M"]`)
	b.shows("tbody tr:nth-child(4)", "sampled ")
	b.shows("tbody tr:nth-child(6)", "not sampled while suspended")

	b.click("tbody tr:nth-child(5) a")
	b.shows("#problems", "TopicUnavailable")
	b.has(0, "#problems li .muted") // The condition has been healthy all along, so its time says nothing.
	b.click("nav a")
	b.click("tbody tr:nth-child(6) a")
	b.shows(".tiles", "Backlog\n–\nnot sampled while suspended")
	b.click("nav a")
	b.has(7, fleetNames)

	b.click("#failed")
	b.equals(textsOf(fleetNames), "orders|invoices")
	b.typeIn("[name=namespace]", "shop")
	b.typeIn("[name=state]", "Behind")
	b.typeIn("[name=name]", "shop/ord")
	const filters = "only=failed&namespace=shop&state=Behind&name=shop/ord"
	b.equals("location.search", "?"+filters)
	b.do(chromedp.Reload())
	b.equals(textsOf(fleetNames), "orders")
	b.equals("[...document.querySelectorAll('.filters [name]')].map(e => e.value)", "shop/ord,shop,Behind")
	require.Zero(t, s.execs.Load())

	b.typeIn(fleetNames, kb.Enter)
	b.equals("location.search", "?fleet=shop/orders&"+filters)
	b.equals("document.querySelector('nav a').search", "?"+filters)
	b.shows("#problems", "condition BacklogWithinTarget unhealthy for ")
	b.shows("#problems", "CatchingUp", "about 12:05:05 UTC", "needs no more relays", "EventsFailed", "failed list orders -n shop --context production")
	b.equals("[...document.querySelectorAll('main > :is(.card, .tiles)')].map(e => e.id || e.className)", "problems,tiles,failed,history,replays,identity")
	b.equals(textsOf(".tile .figure"), "74 s / 30 s|≈ 110,000|1,520|4 / 4")
	b.equals(`["74 s", "110,000", "1,520", "about 12:05:05 UTC"].map(text => document.body.innerText.split(text).length - 1)`, "1,1,1,1")
	b.equals("[...document.querySelectorAll('.plot:has(canvas)')].map(e => e.ariaLabel.split(': ')[1])", "between 2 and 150,between 410 and 1,520,between 2 and 4")
	b.shows("#scaling", "3 → 4", "10 min ago")
	b.shows("#relays", "orders-7c9d5-m4vrn\tYes\t1\tworker-3")
	b.shows("#failed tbody tr:first-child", "not a JSON object", "14", "88203")
	b.shows("#replays", "ada@example.com", "exists now", "240 of 240 replayed")
	require.Eventually(t, func() bool { return s.cluster.watches.Load() == 3 }, patience, 20*time.Millisecond)

	b.equals(background, "rgb(245, 246, 248)")
	b.emulate(375, "dark")
	b.equals(background, "rgb(17, 21, 27)")
	b.equals(fitsTheScreen, true)
	b.equals("history.back()", "undefined")
	b.equals(textsOf(fleetNames), "orders")
	b.equals(fitsTheScreen, true)
	require.Eventually(t, func() bool { return s.cluster.watches.Load() == 1 }, patience, 20*time.Millisecond, "pods and replays are no longer watched")
	require.EqualValues(t, 1, s.execs.Load())
}

func testMuchOlderUnsentEvent(t *testing.T, chromium browser) {
	t.Helper()
	namespace := plugintest.Namespace(t)
	create := func(name string, age, unsent, waiting, blocked int64) *v1beta1.OutboxRelay {
		return plugintest.Fleet(t, namespace, name, func(r *v1beta1.OutboxRelay) {
			setStill(r, 0, age, waiting)
			r.Status.Backlog.OldestUnsentAgeSeconds, r.Status.Backlog.Blocked = &unsent, &blocked
		})
	}
	busy, blocked := create("busy", 600, 700, 9000, 0), create("blocked", 0, 600, 0, 5)
	healthy, retrying := create("healthy", 2, 9, 12, 0), create("retrying", 0, 1020, 0, 0)
	const backlogCells, backlogTile = "td[data-label=Backlog]", ".tile:nth-child(2)"

	s := startSite(t, Options{})
	b := chromium.open(t, s, "/")
	b.equals(textsOf(fleetNames), "blocked|busy|healthy|retrying")
	b.equals(textsOf(backlogCells), "5\n5 blocked\noldest unsent 10 min|9,000|12|0\noldest unsent 17 min")
	b.equals(textsOf(backlogCells+" :is(.over, .warn, .bad)"), "5 blocked")
	b.emulate(375, "light")
	b.equals(fitsTheScreen, true)

	for _, c := range []struct {
		relay         *v1beta1.OutboxRelay
		want, warning string
	}{
		{retrying, "0\noldest unsent 17 min", ""},
		{blocked, "5\n5 blocked, oldest unsent 10 min", "5 blocked, oldest unsent 10 min"},
		{busy, "9,000", ""},
		{healthy, "12", ""},
	} {
		b.do(chromedp.Navigate(strings.TrimSuffix(s.url, "/") + pageOf(c.relay)))
		b.shows(backlogTile, "Backlog\n"+c.want+"\nsampled ")
		b.equals(textsOf(backlogTile+" :is(.over, .warn, .bad)"), c.warning)
		b.equals(fitsTheScreen, true)
	}
}

func testSuspendAndResume(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	isSuspended := func() bool {
		var stored v1beta1.OutboxRelay
		require.NoError(t, plugintest.Admin.Get(t.Context(), client.ObjectKeyFromObject(relay), &stored))
		return stored.Spec.Suspend
	}
	b := chromium.open(t, startSite(t, Options{Flags: []string{"--kubeconfig", "my clusters"}}), pageOf(relay))
	b.click("#suspend")
	b.shows("dialog[open] h2", "Suspend "+relay.Namespace+"/orders?")
	b.has(0, "#undo-warning")
	b.do(chromedp.KeyEvent(kb.Escape))
	b.has(0, "dialog")
	require.False(t, isSuspended())
	for _, verb := range []string{"suspend", "resume"} {
		b.click("#" + verb)
		b.showsCommand("kubectl", "relayfleet", verb, "orders", "--namespace", relay.Namespace, "--context", "production", "--kubeconfig", "my clusters")
		b.click("#confirm")
		b.has(0, "dialog")
		require.Equal(t, verb == "suspend", isSuspended())
	}

	b.click("#suspend")
	for _, tool := range [][2]string{{"argocd-controller", "Argo CD will undo this"}, {"kustomize-controller", "Flux will undo this"}} {
		manifest := fmt.Sprintf(`{"apiVersion": %q, "kind": "OutboxRelay", "spec": {"suspend": false}}`, v1beta1.GroupVersion)
		apply := client.RawPatch(types.ApplyPatchType, []byte(manifest))
		require.NoError(t, plugintest.Admin.Patch(t.Context(), relay, apply, client.FieldOwner(tool[0]), client.ForceOwnership))
		b.shows("#undo-warning", tool[1], "Change it in Git")
	}
	b.click("#cancel")
	b.has(0, "dialog")

	plugintest.Deployment(t, relay)
	b.expectsFailedRequests = true
	b.click("#suspend")
	b.click("#confirm")
	b.shows("dialog", "Waiting until the relays have stopped")
	plugintest.AbandonNamespace(t, relay.Namespace)
	b.shows("dialog [role=alert]", "have not stopped: no operator serves", "kubectl scale deployment -n "+relay.Namespace, "--replicas=0 --context production")

	require.NoError(t, plugintest.Admin.Delete(t.Context(), relay))
	b.shows("[role=alert]", "This fleet does not exist")
	b.has(0, "dialog, button")
	b.click("nav a")
	b.shows("main", "There is no fleet yet")
}

// hostile would become an element if it were taken for HTML, and other words if a shell expanded
// it.
const hostile = `<img id=injected src=x> it's "$(echo a)" \ &amp;`

func testReplay(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) {
		r.Status.Backlog.Failed = new(int64(2))
		plugintest.SetCondition(r, v1beta1.ConditionFailedEvents, metav1.ConditionTrue, "EventsFailed", hostile)
		r.Status.Scaling.Recent = []v1beta1.ScaleChange{{Time: metav1.Now(), From: 1, To: 2, Reason: hostile}}
		r.Status.Backlog.Blocked, r.Status.Backlog.OldestUnsentAgeSeconds = new(int64(1500)), new(int64(600))
	})
	s := startSite(t, Options{})
	s.failed.Store(new(failures(2, 1, hostile+" 100%")))
	b := chromium.open(t, s, "/")
	b.shows("tbody", hostile, "1,500 blocked")
	b.has(0, "#injected")
	b.click(fleetNames)
	dryRun := func(button string, flags ...string) *v1beta1.OutboxReplay {
		b.click(button)
		b.has(1, "#confirm:disabled")
		b.typeIn("[name=reason]", hostile)
		command := slices.Concat([]string{"kubectl", "relayfleet", "replay", "orders", "--reason", hostile}, flags)
		where := []string{"--namespace", relay.Namespace, "--context", "production"}
		b.showsCommand(slices.Concat(command, where)...)
		b.click("#confirm")
		b.shows("dialog", "The dry run is counting")
		b.has(1, "#confirm:disabled")
		replays := replaysOf(t, relay)
		require.Len(t, replays, 1)
		require.False(t, replays[0].Spec.Execute)
		before := replays[0].Spec.Selection.Until.UTC().Format(time.RFC3339)
		b.showsCommand(slices.Concat(command, []string{"--failed-before", before, "--execute"}, where)...)
		return &replays[0]
	}

	isDeleted := func() bool { return len(replaysOf(t, relay)) == 0 }
	require.Empty(t, dryRun("#replay-all").Spec.Selection.ErrorPattern)
	b.click("#cancel")
	require.Eventually(t, isDeleted, patience, 20*time.Millisecond)
	dryRun("#replay-all")
	b.do(chromedp.Reload())
	require.Eventually(t, isDeleted, patience, 20*time.Millisecond)

	replay := dryRun("#failed tbody button:not(.link)", "--error", hostile+" 100_")
	require.Equal(t, hostile+" 100_", replay.Spec.Selection.ErrorPattern)
	finishReplay(t, replay, 100_000)
	b.shows("dialog", "more events may match")
	finishReplay(t, replay, 2)
	b.shows("dialog", "The dry run selects 2 events", "4711, 4718")
	b.has(0, "#injected")
	b.click("#confirm")
	b.has(0, "dialog")
	replay = &replaysOf(t, relay)[0]
	require.True(t, replay.Spec.Execute)
	b.shows("#replays .badge", "Started")
	b.equals(focused, "replays")
	b.equals("document.querySelector('#replays .badge').getBoundingClientRect().bottom < innerHeight", true)
	require.EqualValues(t, 2, s.execs.Load(), "once for each load of the page")
	finishReplay(t, replay, 2)
	require.Eventually(t, func() bool { return s.execs.Load() == 3 }, patience, 20*time.Millisecond, "and once after a replay")
	createReplay(t, relay, hostile, "by another user")

	s.failed.Store(new(failures(maxGroupedEvents+5, 1, hostile)))
	relay.Status.Backlog.Failed = new(int64(maxGroupedEvents + 5))
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), relay))
	b.shows("#failed", "Only the oldest 1,000 events are grouped", "FAILED events: 1,005 sampled")
	b.shows(".tiles", "Backlog\n1,512", "1,500 blocked, oldest unsent 10 min", "Backlog age / target")
	b.shows("#replays", "admin\t"+hostile+"\tComplete 2 of 2 replayed", hostile+"\tby another user")
	for _, section := range []string{"#problems", "#scaling", "#failed"} {
		b.shows(section, hostile)
	}
	b.has(0, "#injected")

	b.typeIn("[name=event]", "8\r")
	b.shows("dialog", "FAILED event 8", hostile, "Attempts")
	b.click("#discard-event")
	b.typeIn("[name=reason]", "not needed")
	b.showsCommand("kubectl", "relayfleet", "discard", "orders", "--reason", "not needed", "--id", "8", "--namespace", relay.Namespace, "--context", "production")
	b.click("#confirm")
	b.shows("dialog", "The dry run is counting")
	require.True(t, slices.ContainsFunc(replaysOf(t, relay), func(r v1beta1.OutboxReplay) bool {
		return r.Spec.Discard && slices.Equal(r.Spec.Selection.IDs, []string{"8"})
	}))
	b.has(0, "#injected")
}

func testReplayOutcomes(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	replay := createReplay(t, relay, "ada@example.com", strings.Repeat("The topic exists again, so retry. ", 8))
	b := chromium.open(t, startSite(t, Options{}), pageOf(relay))
	b.emulate(900, "light")
	b.shows("#replays td:has(.good)", "Complete 240 of 240 replayed")
	const linesOfWho = "(r => (r.selectNodeContents(document.querySelector('td.who bdi')), r.getClientRects().length))(new Range())"
	b.equals(linesOfWho, 1)
	for _, c := range []struct {
		failedAgain, pending *int64
		want                 string
	}{
		{new(int64(0)), new(int64(3)), "Requeued 240 of 240 replayed, 3 not published yet"},
		{new(int64(2)), new(int64(0)), "Failed again 240 of 240 replayed, 2 failed again"},
		{nil, nil, "Requeued 240 of 240 replayed"},
	} {
		replay.Status.FailedAgain, replay.Status.Pending = c.failedAgain, c.pending
		require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))
		b.shows("#replays", c.want)
		b.has(0, "#replays .good")
	}
	// Someone else has replayed or discarded some of the events since the dry run.
	for _, c := range []struct {
		selected, replayed int64
		tone, want         string
	}{
		{4, 3, "warn", "Events changed 3 of 4 replayed, 1 skipped because it had changed"},
		{2, 0, "warn", "Events changed 0 of 2 replayed, 2 skipped because they had changed"},
		{0, 0, "badge", "No events 0 of 0 replayed"},
	} {
		replay.Status.Selected, replay.Status.Replayed, replay.Status.Skipped = &c.selected, &c.replayed, new(c.selected-c.replayed)
		replay.Status.FailedAgain, replay.Status.Pending = new(int64(0)), new(int64(0))
		require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))
		b.shows("#replays td:has(."+c.tone+")", c.want)
		b.has(0, "#replays .good")
	}
}

func testFailedEventsStayCurrent(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) {
		setFailed(r, 7)
		r.Spec.Suspend, r.Status.Backlog.SampledAt = true, new(metav1.NewTime(time.Now().Add(-150*time.Minute)))
	})
	s := startSite(t, Options{})
	b := chromium.open(t, s, pageOf(relay))
	b.expectsFailedRequests = true
	b.shows("#failed", "FAILED events: 7 sampled 2 h ago", "is suspended")

	s.failed.Store(new(failures(8, 1, "too large")))
	relay.Spec.Suspend = false
	require.NoError(t, plugintest.Admin.Update(t.Context(), relay))
	b.shows("#failed", "FAILED events: 8 listed", "too large")

	s.failed.Store(new(failures(2, 1, "invalid name")))
	b.elapse(refreshInterval)
	b.shows("#failed", "FAILED events: 2 listed", "invalid name")

	before := s.execs.Load()
	s.cluster.token.Store("second")
	s.cluster.CloseClientConnections()
	b.shows(".banner", "log in again")
	require.Eventually(t, func() bool { return s.execs.Load() > before }, patience, 20*time.Millisecond)
	s.failed.Store(new(failures(3, 1, "invalid name")))
	s.cluster.logIn(t, "production", "second")
	b.has(0, ".banner")
	b.shows("#failed", "FAILED events: 3 listed")

	b.do(chromedp.EmulateViewport(1200, 100))
	b.equals("document.querySelector('#failed').getBoundingClientRect().top > innerHeight", true)
	s.failed.Store(new(failures(0, 1, "")))
	b.elapse(refreshInterval)
	b.awaitHeartbeat()
	b.shows("#failed", "FAILED events: 3 listed") // Out of view, the card asks no relay.
	b.emulate(1200, "light")
	b.shows("#failed", "FAILED events: 0", "No event is FAILED")
}

func testOddEvents(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) { setFailed(r, 6) })
	s := startSite(t, Options{})
	odd := failures(1, 100, strings.Repeat("long error ", 450)+hostile)
	odd[0].Topic, odd[0].Key = new("orders "), new("a b\n\u202e"+hostile)
	s.failed.Store(new(slices.Concat(failures(5, 1, ""), odd)))
	b := chromium.open(t, s, pageOf(relay))
	b.emulate(900, "light")
	b.shows("#failed", "1, 8, 15 and 2 more", "Show all")
	b.equals("document.querySelector('#failed').offsetHeight < 500", true)
	b.click("#failed tr:first-child .fold")
	b.click("#failed tr:last-child .fold")
	b.shows("#failed", "1, 8, 15, 22, 29", hostile)
	b.click("#failed tr:last-child .fold")

	b.click("[aria-label='Open event 100']")
	b.equals(textsOf("dialog mark"), "line break|U+202E|space")
	b.shows("dialog", "a bline breakU+202E"+hostile, "ordersspace", "Show all")
	b.has(0, "#injected")
	b.click("#discard-event")
	b.shows("dialog h2", "Discard FAILED events of "+relay.Namespace+"/orders?")
	b.typeIn("[name=reason]", "not needed\r")
	b.shows("#replays", "Discard, ", "Dry run")
	b.equals(focused, "cancel")
	require.NoError(t, plugintest.Admin.Delete(t.Context(), &replaysOf(t, relay)[0]))
	b.shows("dialog", "The dry run was deleted")
	b.click("#cancel")
	b.equals(focused, "Open event 100")

	b.click("#failed tr:first-child button:not(.link)")
	b.typeIn("[name=reason]", "try again\r")
	b.shows("dialog", "The dry run is counting", "--id 1,8,15,22,29")
	require.Equal(t, []string{"1", "8", "15", "22", "29"}, replaysOf(t, relay)[0].Spec.Selection.IDs)
}

func testFrozenCommand(t *testing.T, chromium browser) {
	t.Helper()
	s := startSite(t, Options{Token: "FIRST"})
	b := chromium.open(t, s, "/")
	b.expectsFailedRequests = true
	b.equals(textsOf("header .badge"), "Live")
	b.awaitHeartbeat()

	s.frozen.Lock()
	thaw := sync.OnceFunc(s.frozen.Unlock)
	defer thaw()
	b.elapse(silenceLimit)
	b.equals(textsOf("header .badge"), "Not live")
	b.shows(".banner", "if it is paused", "retries by itself")
	thaw()
	b.equals(textsOf("header .badge"), "Live")

	s.stop()
	s.serve(t, Options{Token: "SECOND"})
	b.shows(".banner", "kubectl relayfleet ui no longer serves this page", "open its new address")
	b.equals(textsOf(".banner")+".includes('retries')", false)
}

func testDialogOfFrozenCommand(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	plugintest.Deployment(t, relay)
	s := startSite(t, Options{})
	b := chromium.open(t, s, pageOf(relay))
	b.expectsFailedRequests = true
	b.click("#suspend")
	b.awaitHeartbeat()

	s.frozen.Lock()
	defer s.frozen.Unlock()
	b.click("#confirm")
	b.shows("dialog [role=status]", "Waiting for an answer", "may still take effect")
	b.elapse(silenceLimit)
	b.shows("dialog [role=alert]", "connection to kubectl relayfleet ui is lost")
	b.equals(textsOf("dialog")+".includes('Waiting')", false)
	b.click("#cancel")
	b.has(0, "dialog")

	b.click("#suspend")
	b.click("#confirm")
	b.has(1, "#confirm:disabled")
	b.do(chromedp.KeyEvent(kb.Escape))
	b.has(0, "dialog")
}

// testRepairedEvents keeps the status as it was before the repairs.
func testRepairedEvents(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) {
		setFailed(r, 2)
		r.Status.Backlog.Blocked, r.Status.Backlog.BlockedBy, r.Status.Backlog.SampledAt = new(int64(5)), []string{"1", "8"}, new(minutesAgo(5))
	})
	s := startSite(t, Options{})
	s.failed.Store(new(failures(2, 1, "too large")))
	b := chromium.open(t, s, pageOf(relay))
	b.expectsFailedRequests = true
	b.shows("#failed", "FAILED events: 2 listed", "wait behind FAILED 1, 8.")

	s.failed.Store(new(failures(1, 8, "too large")))
	replay := createReplay(t, relay, "ada@example.com", "fixed")
	b.shows("#failed", "FAILED events: 1 listed", "wait behind FAILED 8.")

	startAt := func(at metav1.Time) {
		replay.Status.StartedAt = &at
		require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))
	}
	startAt(minutesAgo(6))
	s.failed.Store(nil)
	relay.Spec.Suspend = true
	require.NoError(t, plugintest.Admin.Update(t.Context(), relay))
	b.shows("#failed", "FAILED events: 2 sampled", "is suspended")
	startAt(metav1.Now())
	b.shows("#failed h2", "FAILED events: – not counted since the last replay or discard")
	b.has(0, "#blocked-by")
}

func testReadOnly(t *testing.T, chromium browser) {
	t.Helper()
	plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) { setFailed(r, 1) })
	s := startSite(t, Options{BasePath: "/tools/fleets", Token: "TOKEN", ReadOnly: true})
	s.failed.Store(new(failures(1, 1, "too large")))
	b := chromium.open(t, s, "") // Without the last slash.
	b.click(fleetNames)
	b.shows("#failed", "too large")
	b.do(chromedp.Reload())
	b.shows("body", "Read-only", "too large")
	b.equals("location.pathname", "/tools/fleets/TOKEN/")
	b.equals(textsOf("button"), "Open|Refresh|1")
	b.click("#failed .link")
	b.shows("dialog", "FAILED event 1", "too large")
	b.equals(textsOf("dialog button"), "Close")
}

func testBrowserAddress(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	s := startSite(t, Options{BasePath: "/tools", Token: "TOKEN"})
	b := chromium.openAt(t, "http://"+s.address, s.browserURL)
	b.expectsFailedRequests = true
	b.shows("tbody", relay.Namespace)
	b.equals("location.href", s.url)
	b.do(chromedp.Reload())
	b.shows("tbody", relay.Namespace)

	b.do(chromedp.Navigate(s.browserURL))
	b.shows("body", "works only once")
	b.equals("location.href", s.browserURL)
	b.do(chromedp.Navigate(s.url))
	b.shows("tbody", relay.Namespace)
}

// testFewRights is a user who may only read the fleets of the context's namespace.
func testFewRights(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, metav1.NamespaceDefault, "orders", func(r *v1beta1.OutboxRelay) { setFailed(r, 1) })
	name := metav1.ObjectMeta{Namespace: relay.Namespace, Name: "viewer"}
	require.NoError(t, client.IgnoreAlreadyExists(plugintest.Admin.Create(t.Context(), &rbacv1.Role{
		ObjectMeta: name,
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{v1beta1.GroupVersion.Group}, Resources: []string{"*"}, Verbs: []string{"get", "list", "watch"}}},
	})))
	require.NoError(t, client.IgnoreAlreadyExists(plugintest.Admin.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: name, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: name.Name}, Subjects: []rbacv1.Subject{{Kind: "User", Name: name.Name}},
	})))
	config := rest.CopyConfig(plugintest.Config)
	config.Impersonate.UserName = name.Name
	s := &site{cluster: startProxy(t, config), address: "127.0.0.1:0"}
	require.Eventually(t, func() bool {
		_, err := New(t.Context(), Options{Connect: s.cluster.connect})
		return err == nil
	}, patience, 50*time.Millisecond, "the role takes effect")
	s.serve(t, Options{})

	b := chromium.open(t, s, pageOf(relay))
	b.expectsFailedRequests = true
	b.shows(".note", "These are the fleets of: default")
	b.shows("#relays [role=alert]", "pods")
	b.shows("#failed [role=alert]", "pods")
	b.has(0, ".banner")
	b.click("#suspend")
	b.click("#confirm")
	b.shows("dialog [role=alert]", "patch")
	b.equals(focused, "cancel")
	b.click("#cancel")
	b.has(0, "dialog")
	b.click("#replay-all")
	b.typeIn("[name=reason]", "not allowed\r")
	b.shows("dialog [role=alert]", "create", "outboxreplays")
	require.Empty(t, replaysOf(t, relay))
}

func testLostConnections(t *testing.T, chromium browser) {
	t.Helper()
	namespace, s := plugintest.Namespace(t), startSite(t, Options{})
	plugintest.Fleet(t, namespace, "first", nil)
	b := chromium.open(t, s, "/?state=Publishing")
	b.expectsFailedRequests = true
	b.equals(textsOf(fleetNames), "first")

	before := s.cluster.requests.Load()
	s.cluster.token.Store("second")
	s.cluster.CloseClientConnections()
	b.shows(".banner", "not live", "log in again")
	b.has(1, "main.stale")
	s.cluster.logIn(t, "production", "second")
	second := plugintest.Fleet(t, namespace, "second", nil)
	b.equals(textsOf(fleetNames), "first|second")
	b.has(0, ".banner, .stale")
	require.Less(t, s.cluster.requests.Load()-before, int64(10))

	s.stop()
	b.shows(".banner", "connection to kubectl relayfleet ui is lost")
	require.NoError(t, plugintest.Admin.Delete(t.Context(), second))
	s.serve(t, Options{})
	b.equals(textsOf(fleetNames), "first")
	b.has(0, ".banner, .stale")

	require.NoError(t, s.cluster.Listener.Close())
	s.cluster.CloseClientConnections()
	b.shows(".banner", "cannot be reached")
}

func testManyFleets(t *testing.T, chromium browser) {
	t.Helper()
	namespace, fleets := plugintest.Namespace(t), make([]*v1beta1.OutboxRelay, 1000)
	t.Cleanup(func() {
		require.NoError(t, plugintest.Admin.DeleteAllOf(context.WithoutCancel(t.Context()), &v1beta1.OutboxRelay{}, client.InNamespace(namespace)))
	})
	var creating errgroup.Group
	creating.SetLimit(8)
	for i := range fleets {
		fleets[i] = plugintest.HealthyFleet(namespace, fmt.Sprintf("fleet-%04d", i))
		creating.Go(func() error { return plugintest.Admin.Create(t.Context(), fleets[i]) })
	}
	require.NoError(t, creating.Wait())

	s, began := startSite(t, Options{}), time.Now()
	b := chromium.open(t, s, "/")
	b.has(100, fleetNames)
	t.Logf("%d fleets are shown after %s and %d requests", len(fleets), time.Since(began), s.cluster.requests.Load())
	b.click("#show-all")
	b.has(len(fleets), fleetNames)

	const changed = 20
	for _, relay := range fleets[len(fleets)-changed:] {
		relay.Status = plugintest.HealthyFleet(namespace, relay.Name).Status
		plugintest.SetCondition(relay, v1beta1.ConditionReady, metav1.ConditionFalse, "RelaysNotReady", "no relay is ready yet")
		require.NoError(t, plugintest.Admin.Status().Update(t.Context(), relay))
	}
	b.equals(textsOf("#not-ready .figure"), changed)
	b.equals(textsOf("tbody tr:first-child a"), fleets[len(fleets)-changed].Name)
	chromium.open(t, s, "/?state=NotReady").has(changed, fleetNames)
	require.EqualValues(t, 3, s.cluster.requests.Load(), "one check at the start, one list and one watch, apart from the Leases")
}
