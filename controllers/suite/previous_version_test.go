package suite

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// previousFile holds the objects of an earlier version, as etcd stores them. Never rewrite it: it
// has our only recorded v1alpha1 fleets, whose status and managed fields also have the removed
// status.history. To record another version, point previousFile at a new file while you run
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
			folder = v1beta1.SchemeGroupVersion.Group + "/" + folder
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

// ownerVersions returns the versions by which the children in the namespace name their owners.
func (f *fixture) ownerVersions() map[string]int {
	output := f.kubectl(nil, "get", "deployments,jobs,configmaps,serviceaccounts,poddisruptionbudgets,networkpolicies",
		"-o", "jsonpath={.items[*].metadata.ownerReferences[*].apiVersion}")
	versions := map[string]int{}
	for version := range strings.FieldsSeq(output) {
		versions[version]++
	}
	return versions
}

// Each fleet gets this version's pod template in one rollout and keeps its size, although no relay
// answers.
func TestFleetsOfPreviousVersionAreUpgraded(t *testing.T) {
	t.Parallel()
	f := newFixtureIn(t, "previous")
	before := restored(t, previousFile)
	require.Len(t, before, 5)
	f.createChildrenOfADeletedReplay()
	var mayStart atomic.Bool
	seen := f.rollOut(func(d appsv1.Deployment) bool { return mayStart.Load() || image(d.Spec) != "relayfleet:test" })
	f.startOperator(func(o *manager.Options) { o.Upgrades = 1 })

	// The first upgrade is stuck. The garbage collector must find the owners of the other fleets too.
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		require.Equal(t, []string{v1beta1.GroupVersion.String()}, slices.Collect(maps.Keys(f.ownerVersions())))
	}, waitTimeout, waitInterval)
	upgraded := 0
	for _, name := range []string{"by-hand", "orders", "queue"} {
		f.edit(name, func(s *v1beta1.OutboxRelaySpec) { s.Scaling.CatchUpSeconds = 200 })
		upgraded += strings.Count(f.kubectl(nil, "get", "deployment", name+"-relay", "-o", "jsonpath={..image}"), "relayfleet:test")
	}
	require.LessOrEqual(t, upgraded, 1, "the stored hashes must still match, or fleets bypass the queue")
	require.Equal(t, "Relayfleet LZ4 false, Queue LZ4 true, ", f.kubectl(nil, "get", "outboxrelays", "orders", "queue", "-o",
		"jsonpath={range .items[*]}{.spec.mapping.preset} {.spec.kafka.compression} {.spec.destination.protect}, {end}"))

	// This fleet claims in rows and names no order. It keeps its relays, and takes edits, until its
	// owner has chosen one.
	f.edit("pinned", func(s *v1beta1.OutboxRelaySpec) { s.Scaling.CatchUpSeconds = 200 })
	require.Contains(t, f.kubectl(nil, "get", "outboxrelay", "pinned", "-o", `jsonpath={.status.conditions[?(@.type=="Stalled")].message}`),
		"ordering.mode: is required with claims in rows")
	require.Len(t, seen.templates("pinned-relay"), 1)
	f.edit("pinned", func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingNone })
	mayStart.Store(true)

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
		f.requireHistoryReplaced(strings.TrimSuffix(old.Name, "-relay"))
	}
}

// requireHistoryReplaced checks a fleet that was stored with status.history. If the API server
// cannot match an object with its managed fields, it silently stops updating them.
func (f *fixture) requireHistoryReplaced(name string) {
	require.EventuallyWithT(f, func(t *assert.CollectT) { require.NotEmpty(t, chartdata.Decode(f.named(name).Status.ChartData), name) },
		waitTimeout, waitInterval)
	require.Empty(f, f.kubectl(nil, "get", "outboxrelay", name, "-o", "jsonpath={.status.history}"))
	require.True(f, slices.ContainsFunc(f.named(name).ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == resources.FieldOwner && strings.Contains(string(must(json.Marshal(e.FieldsV1))), `"f:chartData"`)
	}), name)
	labelled := &unstructured.Unstructured{}
	labelled.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind("OutboxRelay"))
	labelled.SetName(name)
	labelled.SetLabels(map[string]string{"applied": "true"})
	f.kubectl(labelled, "apply", "--server-side", "--field-manager=labeller", "-f", "-")
}

func (f *fixture) createChildrenOfADeletedReplay() {
	meta := metav1.ObjectMeta{
		Namespace: f.namespace, Name: "gone", Labels: map[string]string{resources.LabelManagedBy: resources.FieldOwner},
		OwnerReferences: []metav1.OwnerReference{
			{APIVersion: v1beta1.GroupVersion.Group + "/v1alpha1", Kind: "OutboxReplay", Name: "gone", UID: "gone", Controller: new(true)},
		},
	}
	pod := corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "replay", Image: previousImage}}}
	require.NoError(f, admin.Create(f.Context(), &corev1.ConfigMap{ObjectMeta: meta}))
	require.NoError(f, admin.Create(f.Context(), &batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: pod}}}))
}
