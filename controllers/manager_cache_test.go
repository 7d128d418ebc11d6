package controllers

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// However many pods, ConfigMaps and Deployments of others a cluster has, the cache
// holds none of them.
func TestOnlyOwnObjectsAreCached(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox())
	w.startOperator()
	w.waitFor(v1alpha1.ConditionReady, "False", reasonRelaysNotReady)
	w.requests.mu.Lock()
	defer w.requests.mu.Unlock()
	require.Contains(t, w.requests.watches, "/api/v1/namespaces/"+w.namespace+"/pods")
	for path, selector := range w.requests.watches {
		if !strings.Contains(path, "/outbox.relayfleet.io/") {
			require.Equal(t, resources.LabelManagedBy+"="+resources.FieldOwner, selector, path)
		}
	}
}
