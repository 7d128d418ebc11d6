//go:build verify

//verify:check upgrades/cluster

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

func TestUpgradeFromV1beta1Version(t *testing.T) { upgradeAndGoBack(t, releases.WithV1beta1, "beta") }

func TestUpgradeFromVersionWithTableOrder(t *testing.T) {
	upgradeAndGoBack(t, releases.WithTableOrder, "tableorder")
}

// upgradeAndGoBack upgrades from a release that serves v1beta1, and goes back. Its fleets protect
// their destinations by default, and their tables get no DDL but that release's.
func upgradeAndGoBack(t *testing.T, commit, namespace string) {
	t.Helper()
	needCluster(t)
	previousImage := "localhost/relayfleet:" + commit
	source := buildVersion(t, commit, previousImage, "build -o bin/relayfleet-manager .; build -tags nomanager -o bin/relayfleet .")
	u := installVersion(t, source, previousImage, namespace)
	u.apiVersion = "v1beta1"
	halted, once := u.startHaltedFleet(source, "halted"), newShop(t, namespace+"_once", load.NewQueueTables)
	once.checker.Ordered = true
	once.exec(t, u.bash(fmt.Sprintf("'%s/bin/relayfleet' schema print --preset Queue --delivery ExactlyOnce --own-schema --role %s", source, once.relayRole()), ""))
	u.finishers = append(u.finishers, u.startFleet("once", once, "delivery: ExactlyOnce"))
	u.shops["halted"], u.shops["once"] = halted, once
	u.awaitFleets(previousImage)
	halted.awaitHalted(t, eventsPerKey)
	u.finishers = append(u.finishers, watchStatuses(t, u.namespace, u.shops))

	stored := func() []string {
		const record = "SELECT (fleet_uid, fleet_name, cluster_id, topic) FROM "
		return []string{
			halted.failedRows(t), halted.query(t, record+"relayfleet_destination"), once.query(t, record+"relayfleet.relayfleet_destination"),
			u.kubectl("get", "outboxrelays", "-o", "jsonpath={range .items[*]}{.spec.mapping} {.spec.kafka} {.spec.destination} {end}"),
		}
	}
	before := stored()
	u.expectOneRoll(releasedImage(t), "upgrade/manifest") // These managers need not be stopped.
	require.Equal(t, before, stored())
	u.expectNoRollBy(func() {
		for _, manifest := range u.manifests {
			u.bash("kubectl apply --server-side -f -", manifest)
		}
	})
	u.expectOneRoll(previousImage, "upgrade/back")
	require.Equal(t, before, stored())
	u.expectOneRoll(releasedImage(t), "upgrade/manifest")

	halted.exec(t, "UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
	u.replayAll("halted")
	halted.awaitResult(t, haltedReceipts, fmt.Sprint(haltedKeys*eventsPerKey))
	require.Equal(t, "0", once.query(t, "SELECT sum(in_doubt) FROM relayfleet.relayfleet_journal"))
	u.finish()
}
