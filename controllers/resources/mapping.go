package resources

import (
	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// MappedColumns returns the columns that the spec's preset and mapping expect in the table.
func MappedColumns(spec *v1beta1.OutboxRelaySpec) []settings.MappedColumn {
	s, err := settingsOf(&v1beta1.OutboxRelay{Spec: *spec})
	if err != nil {
		return nil
	}
	return s.TableMapping().MappedColumns()
}
