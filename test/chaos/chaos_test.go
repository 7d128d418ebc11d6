package chaos_test

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/service"
	"github.com/relayfleet/relayfleet/test/chaos"
	"github.com/relayfleet/relayfleet/test/effort"
)

func start(t *testing.T) *chaos.Stage {
	t.Helper()
	stage, err := chaos.Start(t.Context(), chaos.Options{})
	if err != nil {
		var why strings.Builder
		service.Explain(&why, err)
		t.Fatal(why.String())
	}
	t.Cleanup(func() { require.NoError(t, stage.Close()) })
	return stage
}

// Every cheap fault once; at full size every fault. CHAOS_SEED repeats a run, CHAOS_FAULT has those faults alone whose
// names match it.
func TestNothingIsLostWhateverBreaks(t *testing.T) {
	seed := effort.Seed()
	if given, err := strconv.ParseUint(os.Getenv("CHAOS_SEED"), 10, 64); err == nil {
		seed = given
	}
	only, err := regexp.Compile(os.Getenv("CHAOS_FAULT"))
	require.NoError(t, err)
	faults := slices.DeleteFunc(chaos.Faults(), func(f chaos.Fault) bool {
		return !only.MatchString(f.Name) || only.String() == "" && f.Expensive != "" && !effort.Full()
	})
	require.NotEmpty(t, faults)
	stage := start(t)
	t.Logf("CHAOS_SEED=%d", seed)
	table, err := chaos.Play(t.Context(), stage, chaos.Plan{Seed: seed, Faults: faults, Progress: t.Output()})
	t.Logf("\n%s", table)
	require.NoError(t, err)
}
