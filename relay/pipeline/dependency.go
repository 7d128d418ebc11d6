package pipeline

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
