package outbox

import (
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Mapping names the columns and statuses of an outbox table.
type Mapping = settings.TableMapping

// Capabilities returns the optional features that a table with this mapping supports.
func Capabilities(m Mapping) event.Capabilities {
	return event.Capabilities{HasAttempts: m.Attempts != "", HasFailedStatus: m.RecordsFailed(), HasCreatedAt: m.CreatedAt != "", HasClaimToken: m.ClaimToken != ""}
}
