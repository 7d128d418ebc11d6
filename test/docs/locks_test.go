package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A statement that waits for a lock on the outbox blocks every insert behind it.
func TestDDLOnTheOutboxSetsALockTimeout(t *testing.T) {
	blocks, err := NamedBlocks("../..")
	require.NoError(t, err)
	locks := regexp.MustCompile(`ALTER TABLE \S+\s+(ADD|ALTER|DROP|RENAME)|(CREATE|DROP) TRIGGER|DROP .*CASCADE|` +
		`(DROP TABLE|LOCK TABLE|TRUNCATE|VACUUM FULL|INDEX ON) outbox\b`)
	checked := 0
	for name, block := range blocks {
		if locks.MatchString(block.Code) && !strings.Contains(block.Code, "CREATE TABLE") {
			assert.Contains(t, block.Code, "lock_timeout", name)
			checked++
		}
	}
	require.Positive(t, checked, "the pattern matches no block")
}
