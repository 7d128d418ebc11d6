//go:build verify

//verify:check publishing/edits

package tables

import (
	"testing"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestManyHistoriesOfEdits(t *testing.T) { runEditHistories(t, effort.Seed(), 50, 16) }
