//go:build verify

//verify:check publishing/relays

package integration

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// A settings file without a preset has got version 2. Its table is empty, so no row gives the
// preset away.
func TestTableOfAnotherPresetIsNeitherServedNorAltered(t *testing.T) {
	t.Parallel()
	f := newBareFleet(t, false)
	f.configure(publicOutbox, "mapping: {preset: Relayfleet}", "ordering: {mode: None}")
	f.run("provision --create-table --create-topic")
	before := f.catalog()

	f.configure(publicOutbox)
	result := filepath.Join(f.Dir, "result.json")
	for command, flags := range map[string][]string{
		createAndExit: nil, "schema apply": {"--uri-file", f.ownerURIFile()},
		"provision --create-table": {"--result", result}, "provision --create-table --existing-rows publish": nil,
	} {
		_, err := f.try(command, flags...)
		require.ErrorContains(t, err, "set mapping.preset to Relayfleet")
	}
	require.Regexp(t, `"PresetMismatch".*\["Relayfleet"\]`, read(t, result))
	r := f.startWith(f.config)
	r.await("the finding", func(c report.Report) bool { return c.Schema.Code == problem.PresetMismatch })
	require.Equal(t, []string{"Relayfleet"}, r.report().Schema.Details)
	require.Equal(t, before, f.catalog())
}
