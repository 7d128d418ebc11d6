package outbox

import (
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Mapping names the columns and statuses of an outbox table.
type Mapping = settings.TableMapping

// Abilities returns the optional features that a table with this mapping supports.
func Abilities(m Mapping) event.Abilities {
	return event.Abilities{Attempts: m.Attempts != "", Failed: m.Failed != "", Age: m.CreatedAt != "", Token: m.ClaimToken != ""}
}
