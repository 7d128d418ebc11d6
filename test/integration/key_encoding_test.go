package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestKeySubjectBesideBareKeysIsAWarning(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	fake, _ := f.useRegistry()
	fake.SeedSchema(f.Name+"-value", 1, 1, sr.Schema{Schema: `"string"`})
	fake.SeedSchema(f.Name+"-key", 1, 1, sr.Schema{Schema: `"string"`})
	r := f.start()
	r.awaitLog(f.Name + "-key")
	r.await("the warning", func(current report.Report) bool { return slices.Contains(current.Findings, problem.KeySubjectUnused) })
	r.awaitRunning()
}

// A repeat would be dropped with success, and consumers of the new keys would never get the events.
func TestExactlyOnceRepeatsNoPartUnderAnotherKeyEncoding(t *testing.T) {
	t.Parallel()
	f, _, _ := leaveEntryWithRegistry(t)
	f.Settings.Encoding.Key = settings.KeyJSON
	r := f.start()
	f.awaitDrained()
	records := f.records(4)
	require.Equal(t, []string{"00000000010231", "00000000010232"}, valuesOf(records["a"]))
	require.Equal(t, valuesOf(records["a"]), valuesOf(records[`"a"`]))
	require.True(t, f.becomesTrue("SELECT sum(in_doubt) >= 2 FROM relayfleet_journal", 0))
	r.awaitLog("key encoding")
}
