//go:build verify

//verify:check manual/cluster

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

// TestDocsOfCharts follows the pages on Helm from an empty cluster, with both major versions.
// TestUpgradeAndGoBack runs the adoption.
func TestDocsOfCharts(t *testing.T) {
	needCluster(t)
	for _, helm := range []string{"helm", "helm3"} {
		t.Run(helm, func(t *testing.T) { checkChartDocs(t, helm) })
	}
}

func checkChartDocs(t *testing.T, helm string) {
	t.Helper()
	s := newReleaseShell(t)
	defer s.removeEverything()
	s.useHelm(helm)
	s.run("install/helm")
	s.awaitManagers(releasedImage(t))

	application := newShop(t, "application", load.NewQueueTables)
	application.checker.Tables = application.checker.Tables.WithJSONPayload() // As the chart makes it.
	s.bash("kubectl delete --ignore-not-found namespace shop", "")
	application.createChartSecrets(t, "shop")
	s.env = append(s.env, "IMAGE="+testStack.Image)
	s.replace("kafka-bootstrap:9092}", fmt.Sprintf("%s},topic=%s,database.relayRole=%s", testStack.PodBrokers[0], application.name, application.relayRole()))
	s.run("application-chart/install")
	finishLoad := application.startLoad(t)
	s.run("application-chart/install") // The same command upgrades.

	_, tag, _ := strings.Cut(testStack.Image, ":")
	// The upgrade must keep the user's values.
	s.bash("helm upgrade relayfleet config/chart -n relayfleet-system --wait --set-string image.tag="+tag, "")
	s.run("upgrade/helm")
	s.awaitManagers(testStack.Image)
	s.bash("helm upgrade relayfleet config/chart -n relayfleet-system --wait --reset-values", "")
	s.awaitManagers(releasedImage(t))
	s.run("upgrade/helm-back")
	s.awaitManagers(testStack.Image)

	s.run("remove/helm")
	requireFleetIsKept(t, "shop", "shop")
	application.awaitPublishing(t)
	finishLoad()
}
