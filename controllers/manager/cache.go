package manager

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/healthz"

	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// stripPod drops fields that the operator does not read. With a thousand fleets, pod specs are most
// of the cache.
func stripPod(object any) (any, error) {
	if pod, ok := object.(*corev1.Pod); ok {
		pod.ManagedFields, pod.Annotations, pod.Spec = nil, nil, corev1.PodSpec{Volumes: resources.CredentialVolumesOf(&pod.Spec)}
	}
	return object, nil
}

// newTolerantCache returns a cache that holds placeholders for undecodable resources.
func newTolerantCache(config *rest.Config, options cache.Options) (cache.Cache, error) {
	tolerant := *options.HTTPClient
	tolerant.Transport = decoding.Transport(cmp.Or(tolerant.Transport, http.DefaultTransport))
	options.HTTPClient = &tolerant
	return cache.New(config, options)
}

func cachedNamespaces(names []string) map[string]cache.Config {
	if len(names) == 0 {
		return nil
	}
	only := make(map[string]cache.Config, len(names))
	for _, name := range names {
		only[name] = cache.Config{}
	}
	return only
}

func cacheSynced(c cache.Cache) healthz.Checker {
	return func(request *http.Request) error {
		ctx, cancel := context.WithTimeout(request.Context(), time.Second)
		defer cancel()
		if !c.WaitForCacheSync(ctx) {
			return fmt.Errorf("the cache is not filled yet")
		}
		return nil
	}
}
