//go:build verify

package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

// page is a tab of Chromium.
type page struct {
	t   *testing.T
	tab context.Context
}

func openPage(t *testing.T, address string) page {
	t.Helper()
	allocator, stopAllocator := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.DisableGPU, chromedp.WSURLReadTimeout(time.Minute), chromedp.Flag("no-sandbox", os.Geteuid() == 0),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))...)
	t.Cleanup(stopAllocator)
	tab, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	require.NoError(t, chromedp.Do(tab, chromedp.EmulateViewport(1200, 560), chromedp.Navigate(address)))
	return page{t, tab}
}

// await waits until the page shows all texts together.
func (p page) await(limit time.Duration, texts ...string) {
	p.t.Helper()
	started := time.Now()
	require.NoError(p.t, stack.AwaitEvery(p.tab, 200*time.Millisecond, limit, fmt.Sprintf("the page shows %q", texts), func(ctx context.Context) (bool, string, error) {
		shown, err := chromedp.Run(ctx, chromedp.Evaluate[string]("document.body.innerText"))
		for _, text := range texts {
			if !strings.Contains(shown, text) {
				return false, shown, err
			}
		}
		return true, "", err
	}))
	p.t.Logf("%q after %s", texts, time.Since(started).Round(time.Second))
}

func (p page) do(step chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.tab, time.Minute)
	defer cancel()
	require.NoError(p.t, chromedp.Do(ctx, step))
}

func (p page) click(selector string) { p.t.Helper(); p.do(chromedp.Click(chromedp.CSS(selector))) }

func (p page) typeIn(selector, keys string) {
	p.t.Helper()
	p.do(chromedp.SendKeys(chromedp.CSS(selector), keys))
}

func (p page) save(file string) {
	p.t.Helper()
	image, err := chromedp.Run(p.tab, chromedp.FullScreenshot(100))
	require.NoError(p.t, err)
	require.NoError(p.t, os.WriteFile(file, image, 0o644))
}
