package ui

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

const patience = 45 * time.Second

type browser struct{ ctx context.Context }

func startBrowser(t *testing.T) browser {
	t.Helper()
	service.Need(t)
	path, err := exec.LookPath("chromium")
	require.NoError(t, err, "`hack/test prepare` installs Chromium")
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU, chromedp.WSURLReadTimeout(2*patience),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("hide-scrollbars", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.Flag("no-sandbox", os.Geteuid() == 0))
	allocator, stopAllocator := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stopAllocator)
	ctx, stopBrowser := chromedp.NewContext(allocator)
	t.Cleanup(stopBrowser)
	require.NoError(t, chromedp.Do(ctx))
	return browser{ctx}
}

// tab fails its test for a request that leaves the site, and for an unexpected message in the
// console.
type tab struct {
	t   *testing.T
	ctx context.Context
	// expectsFailedRequests: the browser logs each request that fails.
	expectsFailedRequests bool
}

func (chromium browser) open(t *testing.T, s *site, query string) *tab {
	t.Helper()
	site := strings.TrimSuffix(s.url, "/")
	return chromium.openAt(t, site, site+query)
}

// openAt opens a tab whose requests must all begin with site.
func (chromium browser) openAt(t *testing.T, site, url string) *tab {
	t.Helper()
	ctx, closeTab := chromedp.NewContext(chromium.ctx)
	b := &tab{t: t, ctx: ctx}
	require.NoError(t, chromedp.Do(ctx))
	var console []string
	var listening sync.WaitGroup
	messages, requests := chromedp.Console(ctx), chromedp.Events(ctx, network.RequestWillBeSent)
	listening.Go(func() {
		for message, err := range messages {
			if err == nil {
				console = append(console, message.Text)
			}
		}
	})
	seen := 0
	listening.Go(func() {
		for event, err := range requests {
			if err == nil && !strings.HasPrefix(event.Request.URL, "data:") { // The browser's own controls have such icons.
				seen++
				assert.True(t, strings.HasPrefix(event.Request.URL, site), event.Request.URL)
			}
		}
	})
	t.Cleanup(func() {
		closeTab()
		listening.Wait()
		assert.NotZero(t, seen)
		assert.Empty(t, slices.DeleteFunc(console, func(text string) bool {
			return b.expectsFailedRequests && strings.HasPrefix(text, "Failed to load resource")
		}))
	})
	_, err := chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: holdLongTimers})
	require.NoError(t, err)
	b.emulate(1200, "light")
	b.do(chromedp.Navigate(url))
	return b
}

// holdLongTimers keeps the page's timeouts of 15 s and more from firing until a test calls elapse.
// No test has to wait for them, and a busy machine cannot set them off.
const holdLongTimers = `{
	const set = setTimeout, clear = clearTimeout;
	window.held = new Map();
	window.setTimeout = (run, delay) => {
		if (!(delay >= 15000)) return set(run, delay);
		const id = set(() => {});
		held.set(id, { run, delay });
		return id;
	};
	window.clearTimeout = (id) => held.delete(id) || clear(id);
}`

// The page's timeouts for a message of the stream, and for reading the FAILED events again.
const silenceLimit, refreshInterval = 15 * time.Second, 30 * time.Second

// timer is a script for the id of the held timeout of this length.
func timer(delay time.Duration) string {
	return fmt.Sprintf("[...held.keys()].find(id => held.get(id).delay === %d)", delay.Milliseconds())
}

// elapse waits until the page has set a timeout of this length, and fires it.
func (b *tab) elapse(delay time.Duration) {
	b.t.Helper()
	b.equals("(id => { const due = held.get(id); held.delete(id); due?.run(); return Boolean(due) })("+timer(delay)+")", true)
}

// awaitHeartbeat waits until a message of the stream has restarted the page's timeout.
func (b *tab) awaitHeartbeat() {
	b.t.Helper()
	before, err := b.evaluate(timer(silenceLimit))
	require.NoError(b.t, err)
	b.equals(timer(silenceLimit)+" > "+before, true)
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	require.NoError(b.t, chromedp.Do(ctx, steps...))
}

func (b *tab) emulate(width int64, scheme string) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, 700))
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	})
	require.NoError(b.t, err)
}

func (b *tab) click(selector string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.CSS(selector)))
}

func (b *tab) typeIn(selector, keys string) {
	b.t.Helper()
	b.do(chromedp.SendKeys(chromedp.CSS(selector), keys))
}

func (b *tab) evaluate(script string) (string, error) {
	return chromedp.Run(b.ctx, chromedp.Evaluate[string]("String("+script+")"))
}

func (b *tab) await(script string, check func(c *assert.CollectT, value string)) {
	b.t.Helper()
	require.EventuallyWithT(b.t, func(c *assert.CollectT) {
		value, err := b.evaluate(script)
		require.NoError(c, err)
		check(c, value)
	}, patience, 40*time.Millisecond, script)
}

// equals waits for a script's value.
func (b *tab) equals(script string, want any) {
	b.t.Helper()
	b.await(script, func(c *assert.CollectT, value string) { assert.Equal(c, fmt.Sprint(want), value) })
}

func textsOf(selector string) string {
	return fmt.Sprintf("[...document.querySelectorAll(%q)].map(e => e.innerText).join('|')", selector)
}

// shows waits until the selected elements contain all texts.
func (b *tab) shows(selector string, texts ...string) {
	b.t.Helper()
	b.await(textsOf(selector), func(c *assert.CollectT, value string) {
		for _, text := range texts {
			assert.Contains(c, value, text)
		}
	})
}

func (b *tab) has(count int, selector string) {
	b.t.Helper()
	b.equals(fmt.Sprintf("document.querySelectorAll(%q).length", selector), count)
}

// showsCommand lets a real shell split the dialog's command into words.
func (b *tab) showsCommand(words ...string) {
	b.t.Helper()
	b.await(textsOf("dialog pre"), func(c *assert.CollectT, command string) {
		output, err := exec.Command("sh", "-c", `printf '%s\n' `+command).Output()
		require.NoError(c, err)
		assert.Equal(c, strings.Join(words, "\n")+"\n", string(output))
	})
}
