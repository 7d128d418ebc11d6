//go:build verify

//verify:check upgrades/cluster

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

const journalImage = "localhost/relayfleet:" + releases.WithJournal

// TestUpgradeFromJournalVersion starts with the last release that lacks v1beta1. Its pod template
// lacks only the variable for the namespace. A default that has become explicit must change nothing
// else in a fleet that pins its image.
func TestUpgradeFromJournalVersion(t *testing.T) {
	needCluster(t)
	source := buildVersion(t, releases.WithJournal, journalImage, "build -o bin/relayfleet-manager .; build -tags nomanager -o bin/relayfleet .")
	u := installVersion(t, source, journalImage, "journal")
	pin := "image: " + journalImage
	for name, spec := range map[string]string{"plain": "", "pinned": pin, "pinned-with-preset": pin + "\n  mapping: {preset: Relayfleet}"} {
		s := newShop(t, "journal_"+strings.ReplaceAll(name, "-", "_"), load.NewTables)
		s.exec(t, u.bash(fmt.Sprintf("'%s/bin/relayfleet' schema print --preset Relayfleet --role %s", source, s.relayRole()), ""))
		u.shops[name], u.finishers = s, append(u.finishers, u.startFleet(name, s, "ordering: {mode: None}\n  "+spec))
	}
	u.awaitFleets(journalImage)

	pinnedTemplates := func() string {
		return u.kubectl("get", "deployment", "pinned-relay", "pinned-with-preset-relay", "-o", "jsonpath={.items[*].spec.template}")
	}
	before := pinnedTemplates()
	u.expectOneRoll(releasedImage(t), "upgrade/stop", "upgrade/manifest")
	namespaceVariable := regexp.MustCompile(`,\{"name":"` + settings.NamespaceVariable + `".*?\}\}\}`)
	require.Equal(t, before, namespaceVariable.ReplaceAllString(pinnedTemplates(), ""))
	u.moveToV1beta1("Relayfleet")

	u.kubectl("patch", "outboxrelay/pinned", "--type=merge", `--patch={"spec": {"destination": {"protect": true}}}`)
	u.awaitFleets(releasedImage(t))
	require.Contains(t, u.kubectl("get", "outboxrelay/pinned", "-o", `jsonpath={.status.conditions[?(@.type=="TableOwned")].message}`), "image is too old")

	// The objects have managed fields of a version that the previous CRD lacks.
	u.run("upgrade/back", "upgrade/discovery")
	u.awaitFleets(journalImage)
	for _, manifest := range u.manifests {
		u.bash("kubectl apply --server-side -f -", manifest)
	}
	u.awaitFleets(journalImage)
	u.finish()
}

// moveToV1beta1 first changes only the apiVersion of each fleet, and then writes the defaults out,
// as the guide says.
func (u *upgradeRun) moveToV1beta1(preset string) {
	u.t.Helper()
	u.replace("-n shop get outboxrelays", "-n "+u.namespace+" get outboxrelays")
	u.expectNoRollBy(func() {
		for _, manifest := range u.manifests {
			manifest = strings.Replace(manifest, "relayfleet.io/v1alpha1", "relayfleet.io/v1beta1", 1)
			u.bash("kubectl apply --server-side -f -", manifest)
			u.bash("kubectl apply -f -", manifest)
		}
		u.kubectl("label", "outboxrelays", "--all", "team=shop")
		listed := u.run("upgrade/defaults")
		for name, manifest := range u.manifests {
			require.Regexp(u.t, `(?m)^`+name+` +`+preset+` +LZ4$`, listed)
			if !strings.Contains(manifest, "mapping:") {
				manifest += "  mapping: {preset: " + preset + "}\n"
			}
			u.bash("kubectl apply --server-side -f -", strings.NewReplacer("relayfleet.io/v1alpha1", "relayfleet.io/v1beta1", "kafka: {", "kafka: {compression: LZ4, ").Replace(manifest))
		}
	})
}
