package suite

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// previousFile holds the objects of the previous version, as etcd stores them. At a release,
// rewrite it with
//
//	RELAYFLEET_TEST_SERVERS=1 go test -tags record ./controllers/suite -run TestWritePrevious
const previousFile = "testdata/previous.yaml"

// previousImage is the image of the relays in previousFile.
const previousImage = "relayfleet:previous"

// restored puts objects into etcd as they were stored, identities and owners of fields
// included: the API server would give them new ones.
func restored(t *testing.T, file string) (deployments []appsv1.Deployment) {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	for document := range strings.SplitSeq(strings.TrimPrefix(string(data), "---\n"), "\n---\n") {
		stored, err := yaml.YAMLToJSON([]byte(document))
		require.NoError(t, err)
		var object metav1.PartialObjectMetadata
		require.NoError(t, json.Unmarshal(stored, &object))
		folder := strings.ToLower(object.Kind) + "s"
		switch object.Kind {
		case "OutboxRelay":
			folder = v1alpha1.SchemeGroupVersion.Group + "/" + folder
		case "NetworkPolicy":
			folder = "networkpolicies"
		case "Deployment":
			var d appsv1.Deployment
			require.NoError(t, json.Unmarshal(stored, &d))
			deployments = append(deployments, d)
		}
		putInEtcd(t, folder+"/"+object.Namespace+"/"+object.Name, stored)
	}
	return deployments
}

// Each fleet gets this version's pod template in one rollout and keeps its size, although no relay
// answers.
func TestFleetsOfPreviousVersionAreUpgraded(t *testing.T) {
	t.Parallel()
	f := newFixtureIn(t, "previous")
	before := restored(t, previousFile)
	require.Len(t, before, 4)
	f.startOperator()
	seen := f.rollOut(everyFleetStarts)

	// These fleets claim in rows and name no order. They keep their relays, and take edits, until
	// their owner has chosen one.
	f.waitForText(v1alpha1.ConditionStalled, conditions.ReasonSettingsInvalid, "ordering.mode: is required with claims in rows")
	f.edit("orders", func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.CatchUpSeconds = 200 })
	require.Equal(t, previousImage, image(f.deployment().Spec))
	for _, name := range []string{"asleep", "orders", "pinned"} {
		f.edit(name, func(s *v1alpha1.OutboxRelaySpec) { s.Ordering.Mode = v1alpha1.OrderingNone })
	}

	for _, old := range before {
		wanted := image(old.Spec) // It is pinned.
		if wanted == previousImage {
			wanted = "relayfleet:test"
		}
		var d appsv1.Deployment
		require.Eventually(t, func() bool {
			return admin.Get(t.Context(), client.ObjectKeyFromObject(&old), &d) == nil && image(d.Spec) == wanted &&
				d.Annotations[resources.AnnotationTemplate] != old.Annotations[resources.AnnotationTemplate]
		}, waitTimeout, waitInterval, old.Name)
		require.Equal(t, old.UID, d.UID)
		require.Equal(t, old.Spec.Strategy, d.Spec.Strategy)
		f.requireRestorable(d.Spec.Template)
	}
	require.Eventually(t, func() bool { return f.get().Status.Image == "relayfleet:test" && f.kstatus() == status.CurrentStatus }, waitTimeout, waitInterval)
	for _, old := range before {
		require.Equal(t, []int32{*old.Spec.Replicas}, seen.sizes(old.Name), old.Name)
		require.LessOrEqual(t, len(seen.templates(old.Name)), 2, "%s: the previous template and the new one", old.Name)
	}
}
