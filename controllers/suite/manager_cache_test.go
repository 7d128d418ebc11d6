package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func TestOnlyOwnObjectsAreCached(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.waitFor(v1beta1.ConditionReady, "False", conditions.ReasonRelaysNotReady)
	f.requests.mu.Lock()
	defer f.requests.mu.Unlock()
	require.Contains(t, f.requests.watches, "/api/v1/namespaces/"+f.namespace+"/pods")
	for path, selector := range f.requests.watches {
		if !strings.Contains(path, "/outbox.relayfleet.io/") {
			require.Equal(t, resources.LabelManagedBy+"="+resources.FieldOwner, selector, path)
		}
	}
}
