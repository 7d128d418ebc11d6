package plugin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// labelledFleets creates shop/orders and depot/stock, whose label team has the name of the
// namespace shop, and shop/mails without a label.
func labelledFleets(t *testing.T) (shop, depot string) {
	t.Helper()
	shop, depot = plugintest.Namespace(t), plugintest.Namespace(t)
	label := func(r *v1beta1.OutboxRelay) { r.Labels = map[string]string{"team": shop} }
	plugintest.Fleet(t, shop, "orders", label)
	plugintest.Fleet(t, shop, "mails", nil)
	plugintest.Fleet(t, depot, "stock", label)
	return shop, depot
}

func storedFleet(t *testing.T, namespace, name string) *v1beta1.OutboxRelay {
	t.Helper()
	relay := &v1beta1.OutboxRelay{}
	require.NoError(t, plugintest.Admin.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, relay))
	return relay
}

func TestFormsOfAName(t *testing.T) {
	for _, prefix := range []string{
		"", "outboxrelay/", "outboxrelays/", "obr/", "OutboxRelay/", "outboxrelay.outbox.relayfleet.io/", "outboxrelays.v1beta1.outbox.relayfleet.io/",
	} {
		key, err := parseFleetName(prefix + "orders")
		require.NoError(t, err)
		assert.Equal(t, client.ObjectKey{Name: "orders"}, key, prefix)
	}
	key, err := parseFleetName("outboxrelay-system/orders")
	require.NoError(t, err)
	assert.Equal(t, client.ObjectKey{Namespace: "outboxrelay-system", Name: "orders"}, key)
	for _, name := range []string{"", "/orders", "shop/", "obr/", "shop/obr/orders", "deployment.apps/orders", "outboxreplay.outbox.relayfleet.io/orders"} {
		_, err := parseFleetName(name)
		assert.ErrorContains(t, err, "is not the name of a fleet", name)
	}
}

func TestEveryCommandReadsTheFormsOfAName(t *testing.T) {
	shop, kubeconfig := plugintest.Namespace(t), plugintest.Kubeconfig(t, "admin", "system:masters")
	for _, command := range []string{
		"status NAME", "status NAME -w", "suspend NAME", "resume NAME", "scale NAME --min=1", "logs NAME", "bundle NAME", "failed list NAME",
		"failed show NAME 7", "replay NAME --reason=x", "discard NAME --reason=x", "failed mark NAME --reason=x --for-topic=x",
	} {
		missing := `there is no fleet "absent" in namespace "` + shop + `"`
		for name, want := range map[string]string{
			shop + "/absent": missing, shop + "/absent -n " + shop: missing, "obr/absent -n " + shop: missing,
			shop + "/absent -n other": `but --namespace is "other"`,
		} {
			_, _, err := runWith(t, kubeconfig, strings.Fields(strings.Replace(command, "NAME", name, 1))...)
			assert.ErrorContains(t, err, want, command)
		}
	}
}

func TestNamespaceInANameIsUsedThroughout(t *testing.T) {
	shop := plugintest.Namespace(t)
	createRelayPod(t, plugintest.Fleet(t, shop, "parcels", nil), "relay", nil)
	_, err := run(t, "logs", shop+"/parcels")
	require.NoError(t, err, "the pod is sought in the same namespace")
	_, err = run(t, "status", "default/parcels")
	require.ErrorContains(t, err, "elsewhere, write "+shop+"/parcels")
}

func TestContradictionsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"status orders -A":                 "cannot be combined with --all-namespaces",
		"status orders -l a=b":             "cannot be combined with --selector",
		"suspend shop/orders -A":           "cannot be combined with --all-namespaces",
		"scale orders -l a=b --replicas=1": "cannot be combined with --selector",
		"suspend -A":                       "name one fleet",
		"resume -A --selector=":            "name one fleet",
		"status -w -l a=(":                 "is not a label selector",
		"suspend -l a=b":                   "there are no fleets in namespace default that match a=b",
		"check a.yaml -f b.yaml":           "name one file",
		"check -f a.yaml -f b.yaml":        "name one file",
		"check -f absent.yaml --dry-run":   "open absent.yaml",
		"check a.yaml --dry-run=none":      "always a dry run",
		"get":                              "Did you mean this?\n\tstatus",
	} {
		_, err := run(t, strings.Fields(args)...)
		assert.ErrorContains(t, err, want, args)
	}
}

func TestChangesBySelector(t *testing.T) {
	shop, depot := labelledFleets(t)
	suspendedAfter := func(args string) []bool {
		_, err := run(t, strings.Fields(args+" -l team="+shop+" -n "+shop)...)
		require.NoError(t, err)
		return []bool{storedFleet(t, shop, "orders").Spec.Suspend, storedFleet(t, shop, "mails").Spec.Suspend, storedFleet(t, depot, "stock").Spec.Suspend}
	}
	assert.Equal(t, []bool{true, false, true}, suspendedAfter("suspend -A"))
	assert.Equal(t, []bool{false, false, true}, suspendedAfter("resume"))

	_, err := run(t, "scale", "--replicas=3", "-l", "team="+shop)
	require.ErrorContains(t, err, "no fleets in namespace default", "only -A leaves the current namespace")
	_, err = run(t, "scale", "--replicas=3", "-A", "-l", "team="+shop)
	require.NoError(t, err)
	assert.Equal(t, new(int32(3)), storedFleet(t, depot, "stock").Spec.Replicas)
	assert.Nil(t, storedFleet(t, shop, "mails").Spec.Replicas)
}

func TestRepeatedSelectorsMustAllMatch(t *testing.T) {
	shop, _ := labelledFleets(t)
	for _, selectors := range [][]string{{"team", "!absent"}, {"!absent", "team"}, {"team in (x," + shop + ")", "!absent"}} {
		stdout, err := run(t, "suspend", "--dry-run", "-n", shop, "-l", selectors[0], "-l", selectors[1])
		require.NoError(t, err)
		assert.Equal(t, shop+"/orders would be suspended (dry run).\n", stdout, selectors)
	}
	for _, flags := range []string{"--selector= -l !absent", "-l !absent --selector="} {
		_, err := run(t, strings.Fields("suspend --dry-run -n "+shop+" "+flags)...)
		assert.ErrorContains(t, err, "is not a label selector", flags)
	}
}

func TestRefusedFleetDoesNotStopTheOthers(t *testing.T) {
	shop, _ := labelledFleets(t)
	stubborn := storedFleet(t, shop, "mails")
	stubborn.Spec.Scaling.MinReplicas = 5
	require.NoError(t, plugintest.Admin.Update(t.Context(), stubborn))
	stdout, err := run(t, "scale", "--max=3", "-l", "!absent", "-n", shop)
	require.ErrorContains(t, err, shop+"/mails: ")
	assert.Contains(t, stdout, shop+"/orders is in mode Auto")
}
