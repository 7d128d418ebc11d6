package v1beta1

// The condition types of an OutboxRelay. Unless noted, True is healthy, the condition
// is present after the first reconcile, and Unknown means that no relay has reported
// yet.
const (
	// ConditionReady: the spec and credentials are valid and a relay is running. A
	// backlog, or an outage after startup, does not make it False.
	ConditionReady = "Ready"
	// ConditionReconciling: a change is in progress. Present only when True, and never
	// together with Stalled.
	ConditionReconciling = "Reconciling"
	// ConditionStalled: the user must fix a problem first. Present only when True.
	ConditionStalled = "Stalled"
	// ConditionProvisioned: the Job of spec.provision has created what was missing. Present
	// only with spec.provision.
	ConditionProvisioned = "Provisioned"
	// ConditionDatabaseReachable: the relays can use the database.
	ConditionDatabaseReachable = "DatabaseReachable"
	// ConditionSchemaValid: the table exists and passes the schema check.
	ConditionSchemaValid = "SchemaValid"
	// ConditionTableOwned: no other fleet uses the table, or protects it for another
	// destination. When False, one relay waits on standby. Unknown behind a transaction
	// pooler.
	ConditionTableOwned = "TableOwned"
	// ConditionBrokerReachable: the relays can publish to the topic. It stays True, with a
	// warning, while rows name a missing or forbidden topic and other topics flow.
	ConditionBrokerReachable = "BrokerReachable"
	// ConditionSchemaRegistryReachable: the relays can read the schemas that they need. While
	// it is False, cached schemas stay in use. Present only with spec.schemaRegistry.
	ConditionSchemaRegistryReachable = "SchemaRegistryReachable"
	// ConditionPublishing: the relays' probes find nothing that stops publishing. False, with the
	// best known cause, when eligible rows are not served, rows are hidden from the role, or
	// a shard has no working owner. Unknown while the fleet is suspended.
	ConditionPublishing = "Publishing"
	// ConditionBacklogKnown: a relay has reported the backlog recently. When False, the
	// status keeps the last known values and the fleet keeps its size.
	ConditionBacklogKnown = "BacklogKnown"
	// ConditionKeyOrderKept is False for an hour after the topic gains partitions, because
	// keys may move and a lagging consumer may read newer events first. It is also False
	// while the table's sequence is not increasing, and Unknown while relays cannot verify
	// that. Absent in ordering mode None.
	ConditionKeyOrderKept = "KeyOrderKept"
	// ConditionNotificationsHeard: new rows trigger notifications and the relays receive
	// them. When False, relays fall back to polling. Present only in wakeUp mode Notify.
	ConditionNotificationsHeard = "NotificationsHeard"
	// ConditionSpansExported: the collector accepts the relays' spans. When False, only spans
	// are lost. Present only with spec.tracing.collector.
	ConditionSpansExported = "SpansExported"
	// ConditionAvailable: at least one relay is ready, or the fleet is suspended. Unknown
	// until the Deployment exists.
	ConditionAvailable = "Available"
	// ConditionScalingActive: the size follows the backlog, or spec.replicas in mode
	// Manual. False when another cause holds the size. Unknown while the backlog is
	// unknown.
	ConditionScalingActive = "ScalingActive"
	// ConditionScalingLimited: a limit overrides the recommended size. Informational.
	ConditionScalingLimited = "ScalingLimited"
	// ConditionBacklogWithinTarget: the backlog age is within its target.
	// Unknown without a recent sample.
	ConditionBacklogWithinTarget = "BacklogWithinTarget"
	// ConditionBacklogOverLimit: the backlog or table exceeds spec.backlog. True is
	// unhealthy. Present only when a limit is set.
	ConditionBacklogOverLimit = "BacklogOverLimit"
	// ConditionLeaseSafe: the lease covers the measured latencies and process stalls.
	// Unknown until relays have published events.
	ConditionLeaseSafe = "LeaseSafe"
	// ConditionFailedEvents: the table has FAILED rows. True is unhealthy. Unknown without
	// a recent sample.
	ConditionFailedEvents = "FailedEvents"
)

// The condition types of an OutboxReplay are Ready (True after success), Reconciling,
// Stalled and Complete.
const (
	// ConditionComplete: every selected row has been processed.
	ConditionComplete = "Complete"
)
