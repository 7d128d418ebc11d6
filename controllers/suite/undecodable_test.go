package suite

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

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// storeWith sets a field as the CRD of another version would have allowed.
func (f *fixture) storeWith(resource client.Object, value any, path ...string) {
	f.Helper()
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(resources.MetadataOf(resource).GroupVersionKind())
	require.NoError(f, admin.Get(f.Context(), client.ObjectKeyFromObject(resource), stored))
	require.NoError(f, unstructured.SetNestedField(stored.Object, value, path...))
	stored.SetResourceVersion("")
	key := fmt.Sprintf("%s/%ss/%s", v1beta1.GroupVersion.Group, strings.ToLower(resources.KindOf(resource)), client.ObjectKeyFromObject(resource))
	putInEtcd(f.T, key, must(stored.MarshalJSON()))
}

// waitUntilUndecodable waits for the condition with that text, without decoding the resource.
func (f *fixture) waitUntilUndecodable(resource client.Object, text string) {
	f.Helper()
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(resources.MetadataOf(resource).GroupVersionKind())
	require.Eventually(f, func() bool {
		err := admin.Get(f.Context(), client.ObjectKeyFromObject(resource), stored)
		status := fmt.Sprint(stored.Object["status"])
		return err == nil && strings.Contains(status, conditions.ReasonUndecodable) && strings.Contains(status, text)
	}, waitTimeout, waitInterval, text)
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
	f := newFixture(t)
	broken := f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = "broken" })
	f.create(broken)
	f.storeWith(broken, "many", "spec", "batchSize")
	f.create(f.outbox())
	address, registry := testnet.UnusedAddress(t), prometheus.NewRegistry()
	f.startOperator(func(o *manager.Options) { o.ProbeAddress, o.Metrics = address, registry })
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

	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	f.waitUntilUndecodable(broken, "spec.batchSize cannot hold the stored string")
	require.Positive(t, f.countEvents(conditions.ReasonUndecodable))
	require.Contains(t, series(), `"broken"`)
	_, text := probe(address, "/readyz/decoding")
	require.Contains(t, text, "OutboxRelay "+f.namespace+"/broken")
	code, _ := probe(address, "/readyz")
	require.Equal(t, http.StatusInternalServerError, code)
	code, _ = probe(address, managerTemplate(t).Spec.Containers[0].ReadinessProbe.HTTPGet.Path)
	require.Equal(t, http.StatusOK, code, "the manager can still be rolled out")

	require.NoError(t, admin.Patch(t.Context(), broken, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"batchSize":7}}`))))
	f.waitForAll("recovered", waitTimeout, func(o *v1beta1.OutboxRelay) bool { return f.conditionOf(o, v1beta1.ConditionStalled) == nil })
	code, _ = probe(address, "/readyz")
	require.Equal(t, http.StatusOK, code)
	require.Empty(t, series())
}

func TestObjectBecomesUndecodableWhileWatched(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, func(r *v1beta1.OutboxReplay) { r.Spec.Suspend = true })
	o, r := f.outbox(), f.get()
	f.create(o)
	f.startOperator()
	f.fixture.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	before := f.deployment()

	f.storeWith(o, "yesterday", "status", "backlog", "sampledAt")
	require.Eventually(t, func() bool {
		return admin.Get(t.Context(), client.ObjectKeyFromObject(o), o) == nil && f.conditionOf(o, v1beta1.ConditionStalled) == nil
	}, waitTimeout, waitInterval, "the operator rewrites an undecodable status")

	f.storeWith(o, "1e-100000000", "spec", "pod", "resources", "limits", "cpu")
	f.waitUntilUndecodable(o, "spec.pod.resources.limits.cpu")
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Suspend = false })
	f.waitUntilUndecodable(r, "OutboxRelay "+f.namespace+"/orders")
	f.storeWith(r, "soon", "spec", "selection", "failedBefore")
	require.Eventually(t, func() bool {
		var list eventsv1.EventList
		return admin.List(t.Context(), &list, client.InNamespace(f.namespace)) == nil && slices.ContainsFunc(list.Items, func(e eventsv1.Event) bool {
			return e.Regarding.UID == r.UID && strings.Contains(e.Note, `"soon" must be a time`)
		})
	}, waitTimeout, waitInterval, "the event comes although the API server refuses the status")
	require.Equal(t, before.Generation, f.deployment().Generation, "a placeholder's empty spec is never applied")
}

// An informer fills itself by a list or by a watch, depending on the API server.
func TestListWithAnUndecodableObject(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.storeWith(f.outbox(), int64(1)<<40, "spec", "replicas")
	config := rest.CopyConfig(adminConfig)
	config.Wrap(decoding.Transport)
	tolerant, err := client.New(config, client.Options{Scheme: admin.Scheme(), Mapper: admin.RESTMapper()})
	require.NoError(t, err)
	var list v1beta1.OutboxRelayList
	require.Error(t, admin.List(t.Context(), &list, client.InNamespace(f.namespace)))
	require.NoError(t, tolerant.List(t.Context(), &list, client.InNamespace(f.namespace)))
	require.NotEmpty(t, list.ResourceVersion)
	require.Contains(t, decoding.Problem(&list.Items[0]), "spec.replicas")
}
