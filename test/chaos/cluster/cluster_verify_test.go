//go:build verify

//verify:check cluster/faults

package cluster_test

import (
	"context"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/chaos/cluster"
)

// CHAOS_FAULT selects faults by a regular expression.
func TestNothingIsLostUnderClusterFaults(t *testing.T) {
	ctrllog.SetLogger(logr.Discard()) // controller-runtime warns without a logger.
	wanted := regexp.MustCompile(os.Getenv("CHAOS_FAULT"))
	faults := slices.DeleteFunc(cluster.Faults(), func(f cluster.Fault) bool { return !wanted.MatchString(f.Name) })
	require.NotEmpty(t, faults)
	if !stack.IsUp(t.Context()) { // A cluster that was already running is kept.
		t.Cleanup(func() { require.NoError(t, stack.Down(context.WithoutCancel(t.Context()), t.Output())) })
	}
	s, err := cluster.Start(t.Context(), t.Output())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	table, err := cluster.Run(t.Context(), s, faults, t.Output())
	t.Logf("\n%s", table)
	require.NoError(t, err)
}
