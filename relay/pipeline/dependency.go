package pipeline

import (
	"slices"

	"github.com/relayfleet/relayfleet/relay/report"
)

// Dependency is something that claiming needs. Each has a circuit breaker.
type Dependency string

const (
	Database Dependency = "database"
	Broker   Dependency = "broker"
	// SchemaRegistry stops claims until its first successful check, and later only while no schema is cached.
	SchemaRegistry Dependency = "registry"
	// TableOwnership is the fleet's ownership of the table.
	TableOwnership Dependency = "table"
)

// Cause describes the error of a dependency without the types of its driver.
type Cause struct {
	// Code and Details are those of report.Health.
	Code    report.Code
	Details []string
	// Overload is set if the database ran out of time or resources.
	Overload bool
	// Outage is set if the broker itself says that it cannot replicate, whatever its health check finds.
	Outage bool
	// Splittable is set if the statement may succeed with fewer rows.
	Splittable bool
}

// Same reports whether both causes look the same in a report.
func (c Cause) Same(other Cause) bool {
	return c.Code == other.Code && slices.Equal(c.Details, other.Details)
}
