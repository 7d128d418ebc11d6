package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// At the default of maxReplicas, a fleet can need more connections than PostgreSQL allows by
// default. Users copy examples, so each of them must follow the advice of the guide to sizing.
func TestEveryExampleOfAFleetLimitsItsSize(t *testing.T) {
	examples := map[string]string{}
	for file, manifest := range files(t, ".yaml") {
		isExample := strings.HasPrefix(file, "config/samples/") || strings.HasPrefix(file, "config/examples/")
		if isExample && !strings.Contains(file, "/templates/") {
			examples[file] = manifest
		}
	}
	for _, page := range pages(t) {
		for _, block := range page.Blocks {
			examples[page.Path+" "+block.Marker] = block.Code
		}
	}
	limitsItsSize, fleets := regexp.MustCompile(`maxReplicas: \d|mode: Manual`), 0
	for name, example := range examples {
		if strings.Contains(example, "\nkind: OutboxRelay\n") {
			fleets++
			assert.True(t, limitsItsSize.MatchString(example), "%s does not set maxReplicas", name)
		}
	}
	require.Greater(t, fleets, 20)
}
