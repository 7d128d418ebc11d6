package relay

import (
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Limits returns the capabilities that the table lacks, for the report.
func Limits(s settings.Settings) []string {
	m := s.TableMapping()
	var limits []string
	table := outbox.Capabilities(m)
	for _, capability := range []struct {
		name    string
		present bool
	}{
		{report.LimitAttempts, table.HasAttempts},
		{report.LimitFailed, table.HasFailedStatus},
		{report.LimitAge, table.HasCreatedAt},
		{report.LimitToken, table.HasClaimToken || m.ByShard()},
	} {
		if !capability.present {
			limits = append(limits, capability.name)
		}
	}
	return limits
}
