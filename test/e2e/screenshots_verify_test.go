//go:build verify

//verify:check manual/screenshots

package e2e

import (
	"bufio"
	"flag"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

var rewriteScreenshots = flag.Bool("rewrite", false, "write the screenshots to docs/images")

// TestScreenshots takes the pictures of docs/images from real fleets, and logs the sample of
// docs/operations/kubectl-plugin.md.
func TestScreenshots(t *testing.T) {
	needCluster(t)
	orders := runExampleFleets(t)
	page := servePage(t)
	takeScreenshot(t, page, "ui-fleets.png", "Behind", "EventsFailed", "Suspended", "Publishing", "≈ ")
	takeScreenshot(t, page+"?fleet=shop/orders", "ui-fleet.png", "BacklogOverTarget", "invalid name", "24 of 24 replayed")
	status := orders.plugin(t, "status")
	t.Log("\n" + status)
	require.Contains(t, status, "10,000+")
}

// runExampleFleets returns the fleet that is behind.
func runExampleFleets(t *testing.T) *exampleFleet {
	t.Helper()
	orders, carts, newsletter := startExampleFleet(t, "shop", "orders"), startExampleFleet(t, "shop", "carts"), startExampleFleet(t, "shop", "newsletter")
	ledger, invoices := startExampleFleet(t, "payments", "ledger"), startExampleFleet(t, "payments", "invoices")
	orders.exec(t, slowDeletes)
	for f, perSecond := range map[*exampleFleet]int64{orders: 250, carts: 95, newsletter: 10, ledger: 310, invoices: 25} {
		f.await(t, "readyReplicas", 1)
		f.perSecond.Store(perSecond)
	}
	invoices.commitOversized(t, 2)
	orders.commitWithInvalidTopic(t, 24)
	orders.await(t, "backlog.failed", 24)
	orders.exec(t, "UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
	orders.plugin(t, "replay", "--reason", "The topic is corrected", "--execute")
	time.Sleep(time.Minute) // The charts show a quiet time before the peak.

	orders.commitWithInvalidTopic(t, 14)
	orders.commitOversized(t, 3)
	orders.perSecond.Store(1600)
	orders.await(t, "readyReplicas", 2)
	newsletter.plugin(t, "suspend")
	orders.perSecond.Store(1000)
	orders.await(t, `conditions[?(@.type=="BacklogWithinTarget")].status`, "False")
	orders.await(t, "scaling.limitedBy", "MaxReplicas")
	orders.await(t, "backlog.failed", 17)
	invoices.await(t, "backlog.failed", 2)
	return orders
}

func pluginCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testStack.Plugin(), args...)
	cmd.Env = testStack.Kubectl.Environ()
	return cmd
}

// servePage returns the page's address.
func servePage(t *testing.T) string {
	t.Helper()
	cmd := pluginCommand(t, "ui", "--no-browser", "--listen", "127.0.0.1:0")
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // The test's context kills it.
	address, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	return strings.TrimSpace(address)
}

// takeScreenshot waits until the page shows all texts.
func takeScreenshot(t *testing.T, address, name string, texts ...string) {
	t.Helper()
	page := openPage(t, address)
	page.await(time.Minute, texts...)
	if *rewriteScreenshots {
		page.save(filepath.Join(stack.Root(), "docs", "images", name))
	}
}
