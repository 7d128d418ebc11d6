package plugin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestStatusFormats(t *testing.T) {
	shop := plugintest.Namespace(t)
	plugintest.Fleet(t, shop, "orders", func(r *v1beta1.OutboxRelay) {
		r.Status.Backlog.OldestUnsentAgeSeconds, r.Status.Version = new(int64(600)), "v1\x1b"
	})
	const header = "NAMESPACE NAME STATE LAG/TARGET WAITING FAILED BLOCKED EVENTS/S RELAYS REASON OLDEST DELIVERY ORDERING TABLE TOPIC VERSION"
	row := shop + " orders Publishing 2s/30s 12 0 - 10 2/2 RelaysRunning"
	wideRow := row + " 10m AtLeastOnce None public.outbox events v1\uFFFD"
	for flags, want := range map[string][]string{
		"--no-headers":         {row + " (oldest unsent 10m)"},
		"-o wide":              {header, wideRow},
		"-o wide --no-headers": {wideRow},
		"-o name":              {"outboxrelay.outbox.relayfleet.io/orders"},
	} {
		for _, mode := range []string{"", "orders", "-w", "orders -w"} {
			c := startLive(t, nil, strings.Fields("status -n "+shop+" "+flags+" "+mode)...)
			c.expect("orders")
			c.interrupt()
			require.NoError(t, c.wait())
			assert.Equal(t, want, squeezedLines(c.text()), "%s %s", flags, mode)
		}
	}
}

func TestStatusSelectsFleets(t *testing.T) {
	shop, _ := labelledFleets(t)
	orders, stock := resourceName("orders"), resourceName("stock")
	for _, test := range []struct {
		flags, note string
		want        []string
	}{
		{"-n " + shop, "^$", []string{orders}},
		{"-A -n " + shop, "^$", []string{orders, stock}},
		{"", "from all namespaces", []string{orders, stock}},
		{"-n default", "^There are no fleets in namespace default that match team=" + shop, nil},
	} {
		stdout, stderr, err := runWith(t, plugintest.Kubeconfig(t, "admin", "system:masters"), strings.Fields("status -o name -l team="+shop+" "+test.flags)...)
		require.NoError(t, err)
		assert.ElementsMatch(t, test.want, squeezedLines(stdout), test.flags)
		assert.Regexp(t, test.note, stderr)
	}
}

func TestWatchFollowsLabels(t *testing.T) {
	shop, depot := labelledFleets(t)
	c := startLive(t, nil, "status", "-w", "-A", "-l", "team="+shop, "-o", "wide")
	c.expect(depot + " +stock")
	assert.NotContains(t, c.text(), "mails")

	mails, orders := storedFleet(t, shop, "mails"), storedFleet(t, shop, "orders")
	mails.Labels, orders.Labels = orders.Labels, nil
	require.NoError(t, plugintest.Admin.Update(t.Context(), mails))
	require.NoError(t, plugintest.Admin.Update(t.Context(), orders))
	c.expect("(?s)mails.*" + shop + "/orders was deleted, or no longer matches the selector")
	assert.Equal(t, 1, strings.Count(c.text(), "NAMESPACE"))
}
