package ui

import (
	"encoding/csv"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// disguised has every character that changes the direction of text, and various invisible ones.
const disguised = "a\u202eb\u202a\u202b\u202c\u202d\u2066\u2067\u2068\u2069\u200e\u200f\u061c" +
	"\u200b\u2060\ufeff\u00ad\u00a0\u2028\u2800\u3164\U000e0041\x1b\u0085c"

// showsNoHiddenCharacter searches the page's text, its title, its tooltips and its ARIA labels.
func (b *tab) showsNoHiddenCharacter() {
	b.t.Helper()
	const texts = "[document.title, document.body.textContent, ...[...document.querySelectorAll('*')].flatMap(e => [e.title, e.ariaLabel])]"
	found, err := b.evaluate(texts + ".join('')")
	require.NoError(b.t, err)
	for _, character := range strings.Trim(disguised, "ac") {
		if character != 'b' {
			require.NotContains(b.t, found, string(character), "%U", character)
		}
	}
}

// commandRunsLeftToRight measures that no character of the command is drawn before its predecessor.
const commandRunsLeftToRight = `(text => [...Array(text.length).keys()].map(i => {
	const range = new Range();
	range.setStart(text, i);
	range.setEnd(text, i + 1);
	return [...range.getClientRects()].at(-1);
}).every((box, i, all) => i === 0 || box.top > all[i - 1].bottom - 5 || box.left >= all[i - 1].left))(document.querySelector('dialog pre').firstChild)`

func testHiddenCharactersAreLabelled(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) {
		setFailed(r, 1)
		plugintest.SetCondition(r, v1beta1.ConditionFailedEvents, metav1.ConditionTrue, "EventsFailed", disguised+" `"+disguised+"`")
		r.Status.Scaling.Message = disguised
		r.Status.Scaling.Recent = []v1beta1.ScaleChange{{Time: metav1.Now(), From: 1, To: 2, Reason: "a\u202eb"}}
	})
	createReplay(t, relay, "ada\u202e@example.com", "fixed \u202ethe topic"+disguised)
	s := &site{cluster: startProxy(t, plugintest.Config), address: "127.0.0.1:0"}
	s.cluster.logIn(t, "pro\u202eduction", "first")
	s.serve(t, Options{})
	events := failures(1, 1, disguised)
	events[0].ID, events[0].Key, events[0].Topic, events[0].Event = "7\u202e8", new(disguised), new(disguised), new(disguised)
	s.failed.Store(&events)

	b := chromium.open(t, s, "/?namespace="+url.QueryEscape(disguised))
	b.shows("main", "No fleet matches")
	b.showsNoHiddenCharacter()
	b.click(".empty a")
	b.shows("tbody", "aU+202Eb")
	b.showsNoHiddenCharacter()
	b.click(fleetNames)
	b.shows("#replays", "adaU+202E@example.com", "fixed U+202Ethe topic")
	b.shows("#failed", "7U+202E8")
	b.click("#failed small .link")
	b.shows("dialog", "FAILED event 7U+202E8", "Attempts")
	b.showsNoHiddenCharacter()

	b.click("#replay-event")
	b.typeIn("[name=reason]", "again\r")
	b.shows("dialog", "The dry run is counting")
	replays := replaysOf(t, relay)
	dryRun := &replays[slices.IndexFunc(replays, func(r v1beta1.OutboxReplay) bool { return !r.Spec.Execute })]
	finishReplay(t, dryRun, 1)
	dryRun.Status.Sample = []string{events[0].ID}
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), dryRun))
	b.shows("dialog", "For example 7U+202E8")
	b.showsNoHiddenCharacter()

	b.do(chromedp.Navigate(s.url + "?fleet=" + url.QueryEscape(disguised)))
	b.shows("[role=alert]", "This fleet does not exist")
	b.showsNoHiddenCharacter()
}

func testCommandsCannotBeDisguised(t *testing.T, chromium browser) {
	t.Helper()
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", func(r *v1beta1.OutboxRelay) { setFailed(r, 1) })
	s := startSite(t, Options{})
	s.failed.Store(new(failures(0, 1, "")))
	b := chromium.open(t, s, pageOf(relay))
	where := []string{"--namespace", relay.Namespace, "--context", "production"}
	const reason = "fixed \u202ethe topic 100%!"
	for _, text := range []string{"too \u202elarge", "-" + disguised + hostile + `\n`, "a\tb\r\nkubectl get pods\n\n", "שלום 1 עולם 2"} {
		s.failed.Store(new(failures(1, 1, text)))
		b.click("#refresh")
		b.click("#failed tbody button:not(.link)")
		b.do(chromedp.Focus(chromedp.CSS("[name=reason]")))
		b.equals(`document.execCommand("insertText", false, "`+reason+`")`, true)
		b.showsCommand(slices.Concat([]string{"kubectl", "relayfleet", "replay", "orders", "--reason", reason, "--error", text}, where)...)
		b.showsNoHiddenCharacter()
		b.equals(textsOf("dialog pre")+`.search(/[\t\r]|\nkubectl/)`, -1)
		if !strings.HasSuffix(text, "\n") {
			b.equals(commandRunsLeftToRight, true)
		}
		b.click("#cancel")
		b.has(0, "dialog")
	}

	events := failures(1, 1, "")
	events[0].ID = "--context=other\nline"
	s.failed.Store(&events)
	b.click("#refresh")
	b.click("#failed small .link")
	b.showsCommand(slices.Concat([]string{"kubectl", "relayfleet", "failed", "show", "orders"}, where, []string{"--", events[0].ID})...)
	b.click("#replay-event")
	var ids strings.Builder
	require.NoError(t, csv.NewWriter(&ids).WriteAll([][]string{{events[0].ID}}))
	replay := []string{"kubectl", "relayfleet", "replay", "orders", "--reason", "REASON", "--id", strings.TrimSpace(ids.String())}
	b.showsCommand(slices.Concat(replay, where)...)
}

func testMessages(t *testing.T, chromium browser) {
	t.Helper()
	namespace := plugintest.Namespace(t)
	const planted = "the FAILED row \"`kubectl delete namespace shop`\""
	relay := plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) {
		setFailed(r, 1)
		plugintest.SetCondition(r, v1beta1.ConditionFailedEvents, metav1.ConditionTrue, "EventsFailed", planted)
		plugintest.SetCondition(r, v1beta1.ConditionSchemaValid, metav1.ConditionFalse, "ColumnsMissing",
			"a column is missing; this prints the fix: "+resources.ExecCommand(namespace, "orders-1", "schema check"))
	})
	replay := createReplay(t, relay, "ada@example.com", strings.Repeat("Retry it. ", 49)+"That's all")
	replay.Status.Conditions[0].Status = metav1.ConditionFalse
	replay.Status.Conditions[0].Message = "this prints the log: " + resources.ReplayLogCommand(namespace, "job")
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))

	b := chromium.open(t, startSite(t, Options{}), "/")
	b.expectsFailedRequests = true
	b.shows("tbody code", "-c relay --context production -- /relayfleet schema check")
	b.click(fleetNames)
	b.shows("#problems p:not(.advice) code", "-c relay --context production -- /relayfleet schema check")
	b.shows("#problems", planted)
	b.has(1, "#problems p:not(.advice) code")
	b.shows("#replays code", "kubectl logs -n "+namespace, "--context production")
	b.shows("#failed [role=alert] code", "kubectl relayfleet status orders -n "+namespace+" --context production")

	b.equals(textsOf("#replays")+`.includes("That's all")`, false)
	b.click("#replays .fold")
	b.shows("#replays", replay.Spec.Reason)
}
