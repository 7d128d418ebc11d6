package controllers

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/decoding"
)

// storeWith sets a field as the CRD of another version would have allowed.
func (w *world) storeWith(resource client.Object, value any, path ...string) {
	w.Helper()
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(metadataOf(resource).GroupVersionKind())
	require.NoError(w, admin.Get(w.Context(), client.ObjectKeyFromObject(resource), stored))
	require.NoError(w, unstructured.SetNestedField(stored.Object, value, path...))
	stored.SetResourceVersion("")
	key := fmt.Sprintf("%s/%ss/%s", v1alpha1.GroupVersion.Group, strings.ToLower(kindOf(resource)), client.ObjectKeyFromObject(resource))
	putInEtcd(w.T, key, must(stored.MarshalJSON()))
}

// waitUntilUndecodable waits for the condition with that text, without decoding the resource.
func (w *world) waitUntilUndecodable(resource client.Object, text string) {
	w.Helper()
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(metadataOf(resource).GroupVersionKind())
	require.Eventually(w, func() bool {
		err := admin.Get(w.Context(), client.ObjectKeyFromObject(resource), stored)
		status := fmt.Sprint(stored.Object["status"])
		return err == nil && strings.Contains(status, reasonUndecodable) && strings.Contains(status, text)
	}, patience, pause, text)
}

func probe(address, path string) (code int, text string) {
	response, err := http.Get("http://" + address + path)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	return response.StatusCode, string(must(io.ReadAll(response.Body)))
}

func TestUndecodableObjectDoesNotStopOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	broken := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name = "broken" })
	w.create(broken)
	w.storeWith(broken, "many", "spec", "batchSize")
	w.create(w.outbox())
	address, registry := freeAddress(t), prometheus.NewRegistry()
	w.startOperator(func(o *Options) { o.ProbeAddress, o.Metrics = address, registry })
	series := func() string {
		families, err := registry.Gather()
		require.NoError(t, err)
		for _, family := range families {
			if family.GetName() == "relayfleet_undecodable_object" {
				return family.String()
			}
		}
		return ""
	}

	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonRelaysNotReady)
	w.waitUntilUndecodable(broken, "spec.batchSize cannot hold the stored string")
	require.Positive(t, w.events(reasonUndecodable))
	require.Contains(t, series(), `"broken"`)
	_, text := probe(address, "/readyz/decoding")
	require.Contains(t, text, "OutboxRelay "+w.namespace+"/broken")
	code, _ := probe(address, "/readyz")
	require.Equal(t, http.StatusInternalServerError, code)
	code, _ = probe(address, managerTemplate(t).Spec.Containers[0].ReadinessProbe.HTTPGet.Path)
	require.Equal(t, http.StatusOK, code, "the manager can still be rolled out")

	require.NoError(t, admin.Patch(t.Context(), broken, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"batchSize":7}}`))))
	w.every("recovered", patience, func(o *v1alpha1.OutboxRelay) bool { return w.conditionOf(o, v1alpha1.ConditionStalled) == nil })
	code, _ = probe(address, "/readyz")
	require.Equal(t, http.StatusOK, code)
	require.Empty(t, series())
}

func TestObjectBecomesUndecodableWhileWatched(t *testing.T) {
	t.Parallel()
	w := newReplays(t, func(r *v1alpha1.OutboxReplay) { r.Spec.Suspend = true })
	o, r := w.outbox(), w.get()
	w.create(o)
	w.startOperator()
	w.world.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonRelaysNotReady)
	before := w.deployment()

	w.storeWith(o, "yesterday", "status", "backlog", "sampledAt")
	require.Eventually(t, func() bool {
		return admin.Get(t.Context(), client.ObjectKeyFromObject(o), o) == nil && w.conditionOf(o, v1alpha1.ConditionStalled) == nil
	}, patience, pause, "the operator rewrites an undecodable status")

	w.storeWith(o, "1e-100000000", "spec", "pod", "resources", "limits", "cpu")
	w.waitUntilUndecodable(o, "spec.pod.resources.limits.cpu")
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Suspend = false })
	w.waitUntilUndecodable(r, "OutboxRelay "+w.namespace+"/orders")
	w.storeWith(r, "soon", "spec", "selection", "failedBefore")
	require.Eventually(t, func() bool {
		var list eventsv1.EventList
		return admin.List(t.Context(), &list, client.InNamespace(w.namespace)) == nil && slices.ContainsFunc(list.Items, func(e eventsv1.Event) bool {
			return e.Regarding.UID == r.UID && strings.Contains(e.Note, `"soon" must be a time`)
		})
	}, patience, pause, "the event comes although the API server refuses the status")
	require.Equal(t, before.Generation, w.deployment().Generation, "a placeholder's empty spec is never applied")
}

// An informer fills itself by a list or by a watch, depending on the API server.
func TestListWithAnUndecodableObject(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox())
	w.storeWith(w.outbox(), int64(1)<<40, "spec", "replicas")
	config := rest.CopyConfig(adminConfig)
	config.Wrap(decoding.Transport)
	tolerant, err := client.New(config, client.Options{Scheme: admin.Scheme(), Mapper: admin.RESTMapper()})
	require.NoError(t, err)
	var list v1alpha1.OutboxRelayList
	require.Error(t, admin.List(t.Context(), &list, client.InNamespace(w.namespace)))
	require.NoError(t, tolerant.List(t.Context(), &list, client.InNamespace(w.namespace)))
	require.NotEmpty(t, list.ResourceVersion)
	require.Contains(t, decoding.Problem(&list.Items[0]), "spec.replicas")
}
