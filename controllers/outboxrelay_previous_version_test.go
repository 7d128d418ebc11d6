package controllers

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// previousFile holds what the version before this one has left in a cluster: whole
// objects, as they are stored. When a version is released, it is written anew with
//
//	go test ./controllers -run TestWritePrevious -write-previous
const previousFile = "testdata/previous.yaml"

var writePrevious = flag.Bool("write-previous", false, "write what this version leaves in a cluster to "+previousFile)

// previousImage is the image of the relays in previousFile.
const previousImage = "relayfleet:previous"

// TestWritePrevious leaves fleets of every kind behind: one that has grown, one of a
// size by hand with most of what a spec can say, one that is suspended, a pinned one.
func TestWritePrevious(t *testing.T) { //nolint:paralleltest // It writes a file.
	if !*writePrevious {
		t.Skip("only with -write-previous")
	}
	w := newWorldIn(t, "previous")
	orders := w.outbox(quick)
	w.create(orders)
	w.pod(orders, aged(90))
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Name, o.Spec.Table = "by-hand", "billing.outbox"
		o.Spec.Scaling.Mode, o.Spec.Replicas = v1alpha1.ScalingManual, new(int32(3))
		o.Spec.NetworkPolicy.Mode = v1alpha1.ModeCreate
		o.Spec.Ordering.Mode = "Key"
		o.Spec.Pod = v1alpha1.PodOverrides{
			Labels:      map[string]v1alpha1.LabelValue{"team": "billing"},
			Annotations: map[string]v1alpha1.AnnotationValue{"example.com/cost": "42"},
			Resources:   v1alpha1.Resources{Requests: resourceList("256Mi")},
		}
	}))
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name, o.Spec.Suspend = "asleep", true }))
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name, o.Spec.Image = "pinned", "relayfleet:pinned" }))
	w.rollOut(everyFleetStarts)
	stop := w.startOperator(func(o *Options) { o.RelayImage = previousImage })
	w.desired(4)
	w.passes(2)
	stop()

	var all bytes.Buffer
	for _, list := range []client.ObjectList{
		&v1alpha1.OutboxRelayList{}, &corev1.ServiceAccountList{}, &corev1.ConfigMapList{}, &appsv1.DeploymentList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{},
	} {
		require.NoError(t, admin.List(t.Context(), list, client.InNamespace(w.namespace)))
		require.NoError(t, meta.EachListItem(list, func(item runtime.Object) error {
			kind, err := apiutil.GVKForObject(item, admin.Scheme())
			require.NoError(t, err)
			item.GetObjectKind().SetGroupVersionKind(kind)
			item.(client.Object).SetResourceVersion("") // It is not stored.
			data, err := yaml.Marshal(item)
			require.NoError(t, err)
			all.WriteString("---\n" + string(data))
			return nil
		}))
	}
	require.NoError(t, os.WriteFile(previousFile, all.Bytes(), 0o644))
}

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

// What the version before has left goes on: each fleet gets this version's pod template
// in one rollout, and every fleet keeps its size although no relay answers.
func TestTheFleetsOfThePreviousVersionAreTakenOver(t *testing.T) {
	t.Parallel()
	w := newWorldIn(t, "previous")
	before := restored(t, previousFile)
	require.Len(t, before, 4)
	w.startOperator()
	seen := w.rollOut(everyFleetStarts)

	for _, old := range before {
		wanted := image(old.Spec) // It is pinned.
		if wanted == previousImage {
			wanted = "relayfleet:test"
		}
		var d appsv1.Deployment
		require.Eventually(t, func() bool {
			return admin.Get(t.Context(), client.ObjectKeyFromObject(&old), &d) == nil && image(d.Spec) == wanted &&
				d.Annotations[annotationTemplate] != old.Annotations[annotationTemplate]
		}, patience, pause, old.Name)
		require.Equal(t, old.UID, d.UID)
		require.Equal(t, old.Spec.Strategy, d.Spec.Strategy)
		w.requireRestorable(d.Spec.Template)
	}
	require.Eventually(t, func() bool { return w.get().Status.Image == "relayfleet:test" && w.kstatus() == status.CurrentStatus }, patience, pause)
	for _, old := range before {
		require.Equal(t, []int32{*old.Spec.Replicas}, seen.sizes(old.Name), old.Name)
		require.LessOrEqual(t, len(seen.templates(old.Name)), 2, "%s: the one of before and one more", old.Name)
	}
}
