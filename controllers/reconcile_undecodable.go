package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/decoding"
)

// reasonUndecodable: the stored resource does not fit the types of this version.
const reasonUndecodable = "Undecodable"

// undecodable returns nil unless the cache holds a placeholder for the resource.
func undecodable(object client.Object) *blockedError {
	problem := decoding.Problem(object)
	if problem == "" {
		return nil
	}
	return &blockedError{reasonUndecodable, fmt.Sprintf(
		"%s %s cannot be decoded: %s; correct or remove the value, since the whole spec is ignored until then",
		kindOf(object), client.ObjectKeyFromObject(object), shortened(problem, maxCauseLength))}
}

// newTolerantCache returns a cache that holds placeholders for undecodable resources.
func newTolerantCache(config *rest.Config, options cache.Options) (cache.Cache, error) {
	tolerant := *options.HTTPClient
	tolerant.Transport = decoding.Transport(cmp.Or(tolerant.Transport, http.DefaultTransport))
	options.HTTPClient = &tolerant
	return cache.New(config, options)
}

// specChanged also passes a resource that becomes decodable or undecodable through its status.
func specChanged() predicate.Predicate {
	return predicate.Or(predicate.GenerationChangedPredicate{}, predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return decoding.Problem(e.ObjectOld) != decoding.Problem(e.ObjectNew)
	}})
}

// undecodableObjects names the cache's placeholders in a readiness check and a metric.
type undecodableObjects struct{ cache client.Reader }

var undecodableMetric = prometheus.NewDesc("relayfleet_undecodable_object",
	"A stored resource that this version of the operator cannot decode.", []string{"namespace", "name", "kind"}, nil)

func addUndecodableObjects(ctx context.Context, m manager.Manager, o Options) error {
	// A standby manager has not started the controller that watches replays.
	if _, err := m.GetCache().GetInformer(ctx, &v1alpha1.OutboxReplay{}, cache.BlockUntilSynced(false)); err != nil {
		return fmt.Errorf("watch replays: %w", err)
	}
	objects := undecodableObjects{m.GetCache()}
	return errors.Join(m.AddReadyzCheck("decoding", objects.check), o.Metrics.Register(objects))
}

func (u undecodableObjects) each(ctx context.Context, visit func(client.Object)) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // A cache that is not filled blocks.
	defer cancel()
	for _, list := range []client.ObjectList{&v1alpha1.OutboxRelayList{}, &v1alpha1.OutboxReplayList{}} {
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

// check leaves the cause out, because probes are served without authentication.
func (u undecodableObjects) check(request *http.Request) error {
	var found []error
	err := u.each(request.Context(), func(object client.Object) {
		found = append(found, fmt.Errorf("%s %s cannot be decoded", kindOf(object), client.ObjectKeyFromObject(object)))
	})
	return errors.Join(append(found, err)...)
}

// Describe is for prometheus.Collector.
func (undecodableObjects) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- undecodableMetric
}

// Collect is for prometheus.Collector. There is no series until the cache is filled.
func (u undecodableObjects) Collect(metrics chan<- prometheus.Metric) {
	_ = u.each(context.Background(), func(object client.Object) {
		metrics <- prometheus.MustNewConstMetric(undecodableMetric, prometheus.GaugeValue, 1, object.GetNamespace(), object.GetName(), kindOf(object))
	})
}
