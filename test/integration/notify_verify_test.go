//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"
)

// The relay detects the missing trigger when polling finds rows without a notification.
func TestDroppedNotifyTriggerIsReportedAndFallsBackToPolling(t *testing.T) {
	runParallelWith(t, inRowsOrBoth, testDroppedNotifyTriggerIsReportedAndFallsBackToPolling)
}
