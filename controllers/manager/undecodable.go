package manager

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// undecodableObjects reports the resources that cannot be decoded, in a readiness check and a
// metric.
type undecodableObjects struct{ cache client.Reader }

var undecodableMetric = prometheus.NewDesc("relayfleet_undecodable_object",
	"A stored resource that this version of the operator cannot decode.", []string{"namespace", "name", "kind"}, nil)

func addUndecodableObjects(ctx context.Context, m manager.Manager, o Options) error {
	// Start the informer here, because a standby manager does not run the controller that watches
	// replays.
	if _, err := m.GetCache().GetInformer(ctx, &v1beta1.OutboxReplay{}, cache.BlockUntilSynced(false)); err != nil {
		return fmt.Errorf("watch replays: %w", err)
	}
	objects := undecodableObjects{m.GetCache()}
	return errors.Join(m.AddReadyzCheck("decoding", objects.check), o.Metrics.Register(objects))
}

func (u undecodableObjects) each(ctx context.Context, visit func(client.Object)) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // A cache that is not filled blocks.
	defer cancel()
	for _, list := range []client.ObjectList{&v1beta1.OutboxRelayList{}, &v1beta1.OutboxReplayList{}} {
		if err := u.cache.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return fmt.Errorf("list resources: %w", err)
		}
		items, err := meta.ExtractList(list)
		if err != nil {
			return fmt.Errorf("list resources: %w", err)
		}
		for _, item := range items {
			if object, ok := item.(client.Object); ok && decoding.Problem(object) != "" {
				visit(object)
			}
		}
	}
	return nil
}

// check fails /readyz/decoding while a resource cannot be decoded. The pod's readiness probe
// excludes this check. The error leaves the cause out, because probes are served without
// authentication.
func (u undecodableObjects) check(request *http.Request) error {
	var found []error
	err := u.each(request.Context(), func(object client.Object) {
		found = append(found, fmt.Errorf("%s %s cannot be decoded", resources.KindOf(object), client.ObjectKeyFromObject(object)))
	})
	return errors.Join(append(found, err)...)
}

// Describe implements prometheus.Collector.
func (undecodableObjects) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- undecodableMetric
}

// Collect implements prometheus.Collector. There is no series until the cache is filled.
func (u undecodableObjects) Collect(metrics chan<- prometheus.Metric) {
	_ = u.each(context.Background(), func(object client.Object) {
		metrics <- prometheus.MustNewConstMetric(undecodableMetric, prometheus.GaugeValue, 1,
			object.GetNamespace(), object.GetName(), resources.KindOf(object))
	})
}
