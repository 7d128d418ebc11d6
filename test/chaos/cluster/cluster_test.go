//go:build verify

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

// CHAOS_FAULT, a regular expression, has only those faults whose name it matches.
func TestNothingIsLostWhateverHappensToPodsAndNodes(t *testing.T) {
	ctrllog.SetLogger(logr.Discard()) // The client asks for one.
	wanted := regexp.MustCompile(os.Getenv("CHAOS_FAULT"))
	faults := slices.DeleteFunc(cluster.Faults(), func(f cluster.Fault) bool { return !wanted.MatchString(f.Name) })
	require.NotEmpty(t, faults)
	if !stage.IsUp(t.Context()) { // One that was up stays up.
		t.Cleanup(func() { require.NoError(t, stage.Down(context.WithoutCancel(t.Context()), t.Output())) })
	}
	s, err := cluster.Start(t.Context(), t.Output())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	table, err := cluster.Play(t.Context(), s, faults, t.Output())
	t.Logf("\n%s", table)
	require.NoError(t, err)
}
