package plugin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestDryRunOnlyCountsEvents(t *testing.T) {
	o := newPlayedOperator(t)
	for args, done := range map[string]string{
		"replay --dry-run": "replayed", "discard --dry-run=client": "discarded", "failed mark --for-topic=x --dry-run=server": "marked",
	} {
		c := startLive(t, nil, strings.Fields(args+" "+o.namespace+"/orders")...)
		o.count(3)
		require.NoError(t, c.wait())
		assert.Regexp(t, `(?s)Selected: 3.*No event was `+done+` \(dry run\)`, c.text())
		require.Empty(t, o.replays())
	}
}

func TestDryRunNoneIsARealRun(t *testing.T) {
	o := newPlayedOperator(t)
	c := startLive(t, nil, o.args("--dry-run=none", "--execute")...)
	o.count(3)
	o.report(true, "Replayed", v1beta1.OutboxReplayStatus{Replayed: new(int64(3))})
	require.NoError(t, c.wait())
}

func TestDoubtfulDryRunIsRefused(t *testing.T) {
	o := newPlayedOperator(t)
	for flags, want := range map[string]string{
		"--dry-run":                      "cannot be combined with --execute",
		"--dry-run=client":               "cannot be combined with --execute",
		"--dry-run=":                     "must be client, server or none",
		"--dry-run=sever":                "must be client, server or none",
		"--dry-run --dry-run=none":       "contradicts an earlier --dry-run",
		"--dry-run none":                 "name one fleet",
		"--reason --dry-run":             "has no value",
		"--key a --key --dry-run=server": "has no value",
		"--as ada --as-group --dry-run":  "has no value",
	} {
		_, err := run(t, o.args(strings.Fields("--execute --timeout=1s "+flags)...)...)
		require.ErrorContains(t, err, want, flags)
	}
	assert.Empty(t, o.replays())
}

// With -A, nothing else looks at the namespace, so the command would change every selected fleet.
func TestDryRunTakenForANamespaceIsRefused(t *testing.T) {
	shop, _ := labelledFleets(t)
	for _, command := range []string{"suspend --timeout=0", "resume", "scale --replicas=3"} {
		before := storedFleet(t, shop, "orders")
		_, err := run(t, strings.Fields(command+" -A -l team="+shop+" -n --dry-run")...)
		require.ErrorContains(t, err, "has no value", command)
		assert.Equal(t, before.ResourceVersion, storedFleet(t, shop, "orders").ResourceVersion, command)
	}
}

func TestDryRunLeavesAFleetAlone(t *testing.T) {
	shop := plugintest.Namespace(t)
	before := plugintest.Fleet(t, shop, "orders", nil)
	suspended := plugintest.Fleet(t, shop, "mails", func(r *v1beta1.OutboxRelay) { r.Spec.Suspend = true })
	for args, want := range map[string]string{
		"suspend orders --dry-run":                   "/orders would be suspended (dry run).\n",
		"resume mails --dry-run=client":              "/mails would be resumed (dry run).\n",
		"scale orders --replicas=3 --dry-run=server": "/orders would be in mode Manual, with size 3 (dry run).\n",
		"scale orders --max=4 --dry-run":             "/orders would be in mode Auto, with 1 to 4 relays (dry run).\n",
	} {
		stdout, err := run(t, strings.Fields(args+" -n "+shop)...)
		require.NoError(t, err)
		assert.Equal(t, shop+want, stdout)
	}
	_, err := run(t, "scale", shop+"/orders", "--replicas=0", "--dry-run")
	require.ErrorContains(t, err, "a fleet has at least one relay")
	assert.Equal(t, before.ResourceVersion, storedFleet(t, shop, "orders").ResourceVersion)
	assert.Equal(t, suspended.ResourceVersion, storedFleet(t, shop, "mails").ResourceVersion)
}
