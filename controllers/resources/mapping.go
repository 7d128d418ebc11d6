package resources

import (
	"cmp"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// MappedColumns returns the columns that the spec's preset and mapping expect in the table.
func MappedColumns(spec *v1alpha1.OutboxRelaySpec) []settings.MappedColumn {
	s, err := settingsOf(&v1alpha1.OutboxRelay{Spec: *spec})
	if err != nil {
		return nil
	}
	s.Mapping.Preset = cmp.Or(s.Mapping.Preset, settings.PresetRelayfleet)
	return s.TableMapping().MappedColumns()
}
