package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The values of OutboxRelaySpec.LogLevel.
const (
	// LogInfo logs problems, recoveries, starts and stops.
	LogInfo = "Info"
	// LogDebug also logs each batch.
	LogDebug = "Debug"
)

// OutboxRelay is a fleet of relays that publish the rows of one PostgreSQL outbox table to
// Kafka. Its name can have at most 50 characters and no dot, because pods and labels are
// named after it.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:resource:shortName=obr,categories=relayfleet
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:metadata:annotations="kustomize.toolkit.fluxcd.io/prune=disabled"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="State",type=string,JSONPath=`.status.summary.state`
// +kubebuilder:printcolumn:name="Relays",type=integer,JSONPath=`.status.readyReplicas`,description="relays that are ready"
// +kubebuilder:printcolumn:name="Lag",type=integer,JSONPath=`.status.summary.lagSeconds`,description="backlog age in seconds, without blocked rows"
// +kubebuilder:printcolumn:name="Target",type=integer,JSONPath=`.status.scaling.effective.targetBacklogAgeSeconds`,description="the backlog age in seconds above which the fleet grows"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.summary.reason`
// +kubebuilder:printcolumn:name="Blocked",type=integer,JSONPath=`.status.summary.blocked`,description="rows that wait for an earlier event"
// +kubebuilder:printcolumn:name="Oldest",type=integer,JSONPath=`.status.summary.oldestUnsentSeconds`,description="age in seconds of the oldest unpublished row, also of a blocked one"
// +kubebuilder:printcolumn:name="Ordering",type=string,JSONPath=`.status.summary.ordering`,description="the ordering mode"
// +kubebuilder:printcolumn:name="Sampled",type=date,JSONPath=`.status.backlog.sampledAt`,description="age of the numbers"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Desired",type=integer,JSONPath=`.status.scaling.desiredReplicas`,priority=1
// +kubebuilder:printcolumn:name="Min",type=integer,JSONPath=`.status.scaling.effective.minReplicas`,priority=1
// +kubebuilder:printcolumn:name="Max",type=integer,JSONPath=`.status.scaling.effective.maxReplicas`,priority=1
// +kubebuilder:printcolumn:name="Limited-By",type=string,JSONPath=`.status.scaling.limitedBy`,priority=1
// +kubebuilder:printcolumn:name="Decision",type=string,JSONPath=`.status.scaling.reason`,priority=1
// +kubebuilder:printcolumn:name="Last-Scale",type=date,JSONPath=`.status.scaling.lastScaleTime`,priority=1
// +kubebuilder:printcolumn:name="Failed",type=integer,JSONPath=`.status.backlog.failed`,priority=1
// +kubebuilder:printcolumn:name="Topic",type=string,JSONPath=`.spec.topic`,priority=1
// +kubebuilder:printcolumn:name="Blocked-By",type=string,JSONPath=`.status.backlog.blockedBy`,priority=1
// +kubebuilder:printcolumn:name="Drain",type=integer,JSONPath=`.status.summary.drainSeconds`,priority=1,description="seconds left while the fleet is catching up"
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 50 && !self.metadata.name.contains('.')",message="metadata.name: use at most 50 characters and '-' in place of '.', because pods and labels are named after it"
type OutboxRelay struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata. The name is at most 50
	// characters long and has no dot.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec is the desired state. You can change every field, and the operator never writes to
	// it.
	//
	// Changes to scaling, replicas, suspend, backlog, provision, podMonitor and networkPolicy
	// take effect without a restart. Any other change starts a rolling update, which removes an
	// old relay only after a new one is ready. If you change the delivery, the ordering or the
	// mapping that claims use, the new relays become ready but do not claim rows until the last
	// old one has stopped.
	//
	// The API server accepts fields that contradict the mapping or its preset. The fleet then
	// becomes Stalled with the reason SettingsInvalid, and running relays keep their previous
	// settings. Run "relayfleet validate" to catch such mistakes beforehand.
	//
	// Secrets and ConfigMaps must be in the same namespace. If one is missing, the relays report
	// that and wait for it. When its content changes, they test it on a separate connection and
	// switch to it within two minutes, without a restart. Invalid or deleted content does not
	// affect running relays. To replace an immutable Secret or ConfigMap, use a new name,
	// because Kubernetes keeps serving the old content to pods.
	//
	// The length of PostgreSQL names and status values is counted in bytes.
	// +required
	Spec OutboxRelaySpec `json:"spec,omitzero"`

	// status is the observed state, in which a missing value means unknown rather than zero. The
	// operator updates it when a condition or the number of relays changes, when events become
	// blocked or are repaired, and when a number doubles or halves (at most every 30 s).
	// Otherwise it does so every ten minutes, so the numbers can be that old.
	// +kubebuilder:default={"observedGeneration":-1}
	// +optional
	Status OutboxRelayStatus `json:"status,omitzero"`
}

// OutboxRelayList is a list of OutboxRelays.
//
// +kubebuilder:object:root=true
type OutboxRelayList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`
	Items           []OutboxRelay `json:"items"`
}

// OutboxRelaySpec is the desired state of a fleet.
//
// +kubebuilder:validation:XValidation:rule="has(self.table) != has(self.tableRef)",message="write exactly one of table (\"schema.table\" in lower case) and tableRef (exact schema and name)"
// +kubebuilder:validation:XValidation:rule="has(self.topic) || (has(self.topicFrom) && has(self.topicFrom.template)) || (has(self.mapping) && has(self.mapping.preset) && self.mapping.preset == 'Debezium' && !has(self.topicFrom))",message="write topic: the default topic is required (optional only with topicFrom.template or preset Debezium)"
// +kubebuilder:validation:XValidation:rule="!has(self.maxClaimSeconds) || self.maxClaimSeconds >= (has(self.leaseDurationSeconds) ? self.leaseDurationSeconds : 30)",message="maxClaimSeconds must not be less than leaseDurationSeconds (30 when unset)"
// +kubebuilder:validation:XValidation:rule="!(has(self.ordering) && has(self.ordering.mode) && self.ordering.mode == 'Key' && has(self.priority) && has(self.priority.enabled) && self.priority.enabled)",message="priority cannot be combined with ordering mode Key, because an urgent event would overtake earlier ones of its key: write one of them"
// +kubebuilder:validation:XValidation:rule="self.?ordering.?mode.orValue('None') != 'Key' || !self.?mapping.?columns.?key.hasValue() || size(self.mapping.columns.key) > 0",message="ordering mode Key needs a key: map mapping.columns.key"
// +kubebuilder:validation:XValidation:rule="!(has(self.wakeUp) && has(self.wakeUp.mode) && self.wakeUp.mode == 'Notify' && has(self.database.pooling) && self.database.pooling == 'Transaction')",message="wakeUp mode Notify cannot be combined with database.pooling Transaction: a transaction pooler does not forward notifications; write mode Poll"
// +kubebuilder:validation:XValidation:rule="self.?scaling.?mode.orValue('Auto') != 'Manual' || !has(self.replicas) || self.replicas >= 1",message="a fleet has at least one relay: write replicas 1 or more, or suspend: true to stop all relays"
// +kubebuilder:validation:XValidation:rule="!has(self.maxEventsPerSecond) || self.?database.?pooling.orValue('Session') != 'Transaction'",message="relays share the rate limit through session locks, which database.pooling Transaction cannot hold: connect directly or through a pooler in session mode",fieldPath=".maxEventsPerSecond"
// +kubebuilder:validation:XValidation:rule="has(self.schemaRegistry) || (self.?encoding.?key.orValue('Plain') != 'Avro' && self.?encoding.?value.orValue('Plain') != 'AvroString')",message="Avro and AvroString need a schema registry: write schemaRegistry",fieldPath=".encoding"
// +kubebuilder:validation:XValidation:rule="!self.?provision.?topic.hasValue() || has(self.topic)",message="only the topic of spec.topic can be created: write topic, or leave provision.topic out",fieldPath=".provision"
// +kubebuilder:validation:XValidation:rule="!self.?provision.?table.hasValue() || has(self.provision.table.ownerURIFrom) || self.?database.?pooling.orValue('Session') != 'Transaction'",message="a table cannot be created through a pooler in transaction mode: write provision.table.ownerURIFrom, with a direct URI",fieldPath=".provision"
// +kubebuilder:validation:XValidation:rule="self.?provision.?table.?existingRows.orValue('Publish') != 'Skip' || self.?mapping.?preset.orValue('Queue') == 'Queue' || size(self.?mapping.?columns.?status.orValue('status')) == 0",message="existingRows Skip is for claims by shard: with a status column, relays publish the rows that have the status ready",fieldPath=".provision"
// +kubebuilder:validation:XValidation:rule="self.?ordering.?mode.orValue('None') != 'Table' || self.?mapping.?preset.orValue('Queue') == 'Queue' || size(self.?mapping.?columns.?status.orValue('status')) == 0",message="ordering mode Table needs claims by shard, because one relay must own all rows: use preset Queue"
// +kubebuilder:validation:XValidation:rule="self.?ordering.?mode.hasValue() || self.?priority.?enabled.orValue(false) || self.?mapping.?preset.orValue('Queue') == 'Queue' || size(self.?mapping.?columns.?status.orValue('status')) == 0 || size(self.?mapping.?columns.?key.orValue('key')) == 0 || (oldSelf.hasValue() && !(oldSelf.value().?ordering.?mode.hasValue() || oldSelf.value().?priority.?enabled.orValue(false) || oldSelf.value().?mapping.?preset.orValue('Queue') == 'Queue' || size(oldSelf.value().?mapping.?columns.?status.orValue('status')) == 0 || size(oldSelf.value().?mapping.?columns.?key.orValue('key')) == 0))",optionalOldSelf=true,message="is required with claims in rows: write Key to keep each key's events in order, although a scheduled, retried or FAILED event then holds up its key, or None to let them overtake each other",fieldPath=".ordering.mode"
// +kubebuilder:validation:XValidation:rule="!oldSelf.?mapping.?filter.hasValue() || self.?mapping.?filter.hasValue() || self.?suspend.orValue(false) || oldSelf.?suspend.orValue(false) || (has(self.tableRef) ? self.tableRef.schema + '.' + self.tableRef.name : self.table.contains('.') ? self.table : 'public.' + self.table) != (has(oldSelf.tableRef) ? oldSelf.tableRef.schema + '.' + oldSelf.tableRef.name : oldSelf.table.contains('.') ? oldSelf.table : 'public.' + oldSelf.table)",message="without mapping.filter, relays would publish all other rows of the table too: restore the filter, or write suspend: true in the edit that removes it",fieldPath=".mapping"
type OutboxRelaySpec struct {
	// table is the outbox table, as "schema.table", or as "table" in the schema public. Each
	// part can have up to 63 lower-case letters, digits and underscores. Set either table or
	// tableRef. Drain the old table before you change this, because unpublished rows are left
	// behind.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=127
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z_][a-z0-9_]{0,62}[.])?[a-z_][a-z0-9_]{0,62}$')",message="write schema.table or table in lower case letters, digits and '_', each at most 63 long; any other name goes into tableRef"
	// +optional
	Table string `json:"table,omitempty"`

	// tableRef names a table whose name has upper-case or special characters. Set either table
	// or tableRef.
	// +optional
	TableRef *TableReference `json:"tableRef,omitempty"`

	// topic is the topic for rows that do not specify their own. It can contain letters, digits,
	// dots, underscores and hyphens, and is required unless topicFrom.template or the Debezium
	// preset gives every row a topic.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._-]+$') && self != '.' && self != '..'",message="write a Kafka topic name: letters, digits, '.', '_' and '-', and not just dots"
	// +optional
	Topic string `json:"topic,omitempty"`

	// topicFrom derives the topic from each row. Default: the mapping's topic column.
	// +optional
	TopicFrom *TopicFrom `json:"topicFrom,omitempty"`

	// destination guards against publishing the table to another Kafka cluster or topic by
	// accident. Because published rows are deleted, such a mistake would lose events.
	// +kubebuilder:default={"protect":true}
	// +optional
	Destination Destination `json:"destination,omitzero"`

	// leaseDurationSeconds is how long a frozen or disconnected relay keeps its shards. A relay
	// that crashes frees them at once. With claims in rows, it is how long a claim is valid
	// before another relay can publish the rows. Default: 30.
	// +kubebuilder:validation:Minimum=5
	// +kubebuilder:validation:Maximum=3600
	// +optional
	LeaseDurationSeconds int32 `json:"leaseDurationSeconds,omitempty"`

	// batchSize is the maximum number of rows per claim. Default: 1000; 500 with claims in rows.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	// +optional
	BatchSize int32 `json:"batchSize,omitempty"`

	// maxClaimSeconds limits how long a claim is renewed during slow sends. After that, the
	// sends are canceled and the claim expires. Must be at least leaseDurationSeconds. Default:
	// four times leaseDurationSeconds.
	// +kubebuilder:validation:Minimum=5
	// +kubebuilder:validation:Maximum=7200
	// +optional
	MaxClaimSeconds int32 `json:"maxClaimSeconds,omitempty"`

	// maxBytesInFlight limits the bytes of payloads, keys and headers that a relay holds. Each
	// of its four batches gets a quarter, or a single larger row. A relay needs about three
	// times this much memory plus 64 MiB, and more with schemaRegistry, so the default memory
	// limit supports up to 134217728. Default: 33554432.
	// +kubebuilder:validation:Minimum=1048576
	// +kubebuilder:validation:Maximum=1073741824
	// +optional
	MaxBytesInFlight int64 `json:"maxBytesInFlight,omitempty"`

	// maxEventsPerSecond is the rate limit of the whole fleet, whatever its size. Excess events
	// wait in the table, and do not cause a scale-up. Cannot be combined with database.pooling
	// Transaction. Default: no limit.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000000
	// +optional
	MaxEventsPerSecond int32 `json:"maxEventsPerSecond,omitempty"`

	// database configures the PostgreSQL connection.
	// +required
	Database Database `json:"database,omitzero"`

	// kafka configures the Kafka connection.
	// +required
	Kafka Kafka `json:"kafka,omitzero"`

	// provision runs a Job that creates the table and the topic, and never drops anything. It
	// runs before the relays start, before a change that needs new objects, and when relays find
	// the table or topic missing. The Provisioned condition reports the result. Default: nothing
	// is created.
	// +optional
	Provision Provision `json:"provision,omitzero"`

	// mapping describes the table's columns and status values. Default: the Queue preset.
	// +kubebuilder:default={"preset":"Queue"}
	// +optional
	Mapping Mapping `json:"mapping,omitzero"`

	// schemaRegistry enables Confluent's wire format for values. Depending on the registered
	// schema, relays encode JSON as Avro, validate it against a JSON Schema, or frame Protobuf.
	// They never register a schema. Default: payloads are sent unchanged.
	// +optional
	SchemaRegistry *SchemaRegistry `json:"schemaRegistry,omitempty"`

	// encoding writes keys and values the way a Kafka Connect converter does behind Debezium's
	// outbox event router. Default: keys are sent unchanged, and values follow schemaRegistry.
	// +optional
	Encoding Encoding `json:"encoding,omitzero"`

	// cloudEvents adds CloudEvents headers in binary mode. Default: none.
	// +optional
	CloudEvents *CloudEvents `json:"cloudEvents,omitempty"`

	// tracing reads trace contexts from a column, and exports OpenTelemetry spans. Default: off.
	// +optional
	Tracing *Tracing `json:"tracing,omitempty"`

	// delivery is AtLeastOnce (a crash can cause duplicates) or ExactlyOnce (each event is
	// appended to its topic once, or counted in status.eventsInDoubt). ExactlyOnce requires
	// claims by shard and the table relayfleet_journal, which "relayfleet schema apply
	// --delivery ExactlyOnce" creates. Default: AtLeastOnce.
	// +kubebuilder:validation:Enum=AtLeastOnce;ExactlyOnce
	// +optional
	Delivery string `json:"delivery,omitempty"`

	// ordering configures the order in which events are published. Default: by key; your choice
	// with claims in rows.
	// +optional
	Ordering Ordering `json:"ordering,omitzero"`

	// priority publishes events with a higher priority first. It cannot be combined with
	// ordering mode Key or claims by shard. Default: rows are claimed by due time.
	// +optional
	Priority Priority `json:"priority,omitzero"`

	// retention configures the deletion of published rows. Default: deleted at once; kept with
	// claims in rows.
	// +optional
	Retention Retention `json:"retention,omitzero"`

	// wakeUp configures how relays detect new rows. Default: mode Auto.
	// +optional
	WakeUp WakeUp `json:"wakeUp,omitzero"`

	// retry configures retries of events that the broker rejects. An outage of the broker or the
	// database does not use up attempts.
	// +optional
	Retry Retry `json:"retry,omitzero"`

	// scaling configures how the number of relays follows the backlog. Changes to mode,
	// minReplicas and maxReplicas apply immediately, and the others when the relays next report.
	// +optional
	Scaling Scaling `json:"scaling,omitzero"`

	// replicas is the number of relays in scaling mode Manual, where it must be at least 1. Both
	// kubectl scale and a HorizontalPodAutoscaler write this field. In mode Auto it is ignored,
	// and the status says so. With claims by shard, at most 32 relays run. Default: the current
	// size.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// suspend stops all relays. They release their claims, and nothing is published until you
	// set it back to false. Default: false.
	// +optional
	Suspend bool `json:"suspend,omitempty"`

	// logLevel sets how much the relays log. Debug logs every batch, without keys or payloads,
	// and is very verbose under load. Changing it replaces the relays. Default: Info.
	// +kubebuilder:validation:Enum=Info;Debug
	// +optional
	LogLevel string `json:"logLevel,omitempty"`

	// backlog sets the thresholds of the BacklogOverLimit condition, which do not affect
	// scaling. A change applies when the relays next report.
	// +optional
	Backlog BacklogLimits `json:"backlog,omitzero"`

	// podMonitor configures a PodMonitor for the relays' metrics.
	// +optional
	PodMonitor PodMonitor `json:"podMonitor,omitzero"`

	// networkPolicy configures a NetworkPolicy that restricts connections to the relays.
	// +optional
	NetworkPolicy NetworkPolicy `json:"networkPolicy,omitzero"`

	// image pins the relay image. If it does not support a field that you have set, the status
	// reports ImageTooOld. Default: the operator's image, which follows operator upgrades.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^ \\t\\n]+$')",message="write an image reference without spaces, such as registry.example.com/relayfleet:v1"
	// +optional
	Image string `json:"image,omitempty"`

	// serviceAccount binds the fleet's service account, NAME-relay, to a cloud role. Not allowed
	// if the operator runs with --forbid-cloud-roles. Default: no role.
	// +optional
	ServiceAccount *ServiceAccount `json:"serviceAccount,omitempty"`

	// commonMetadata adds labels and annotations to every object that the operator creates for
	// the fleet and its replays, including pods. A change that affects the pods replaces the
	// relays. The OutboxRelay's own metadata is never copied. Default: none.
	// +optional
	CommonMetadata CommonMetadata `json:"commonMetadata,omitzero"`

	// pod overrides parts of the relays' pods.
	// +optional
	Pod PodOverrides `json:"pod,omitzero"`
}

// TableReference names a table exactly as in the PostgreSQL catalog.
type TableReference struct {
	// schema is the unquoted schema name.
	// +kubebuilder:validation:MinLength=1
	// +required
	Schema Name `json:"schema,omitempty"`

	// name is the unquoted table name.
	// +kubebuilder:validation:MinLength=1
	// +required
	Name Name `json:"name,omitempty"`
}

// Database configures the PostgreSQL connection.
//
// +kubebuilder:validation:XValidation:rule="has(self.uriFrom) ? !(has(self.host) || has(self.port) || has(self.name) || has(self.username) || has(self.usernameFrom) || has(self.passwordFrom)) : has(self.host) && has(self.name) && has(self.username) != has(self.usernameFrom) && has(self.passwordFrom) != has(self.identity)",message="write either uriFrom, or host, name, usernameFrom and passwordFrom with an optional port; username can replace usernameFrom, and identity can replace passwordFrom"
// +kubebuilder:validation:XValidation:rule="!has(self.identity) || self.?tls.?mode.orValue('VerifyFull') != 'Disable'",message="identity would send its token in clear text: write another tls.mode"
// +kubebuilder:validation:XValidation:rule="!self.?identity.?azure.hasValue() || self.?tls.?mode.orValue('VerifyFull') == 'VerifyFull'",message="other servers accept a token of Azure too, so the server must be verified: write tls.mode VerifyFull"
// +kubebuilder:validation:XValidation:rule="!self.?identity.?google.hasValue() || self.?tls.?mode.orValue('VerifyFull') == 'VerifyFull' || self.tls.mode == 'VerifyCA' && has(self.tls.caFrom)",message="other servers accept a token of Google too, so the server must be verified: write tls.mode VerifyFull, or VerifyCA with the instance's own CA in caFrom"
type Database struct {
	// uriFrom selects a connection URI of the form
	// `postgresql://user:password@host:port/database`. Set either uriFrom or host.
	// +optional
	URIFrom SecretSource `json:"uriFrom,omitzero"`

	// host is the server's name or IP address, as an alternative to uriFrom. With it, you also
	// need name, either username or usernameFrom, and either passwordFrom or identity.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-zA-Z0-9][a-zA-Z0-9._-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$')",message="write a host name or an IP address, without scheme, port or brackets"
	// +optional
	Host string `json:"host,omitempty"`

	// port is the server's port. Requires host. Default: 5432.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	Port int32 `json:"port,omitempty"`

	// name is the database name. Requires host.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:XValidation:rule="!self.contains('@') && !self.contains('/')",message="write a database name without '@' and '/'"
	// +optional
	Name Name `json:"name,omitempty"`

	// username is the role name, as an alternative to usernameFrom. Requires host.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Username Name `json:"username,omitempty"`

	// usernameFrom selects the role name. Requires host.
	// +optional
	UsernameFrom *SecretSource `json:"usernameFrom,omitempty"`

	// passwordFrom selects the role's password. Requires host.
	// +optional
	PasswordFrom *SecretSource `json:"passwordFrom,omitempty"`

	// identity logs in to a database on AWS, Azure or Google Cloud with the pod's identity,
	// instead of passwordFrom or the password in the URI. Requires TLS.
	// +optional
	Identity *Identity `json:"identity,omitempty"`

	// tls configures TLS to the server. Default: VerifyFull with the image's CA bundle.
	// +optional
	TLS DatabaseTLS `json:"tls,omitzero"`

	// pooling is Session if a connection keeps its server session, or Transaction behind a
	// pooler in transaction mode. Claims by shard need Session. With Transaction, nothing
	// prevents two fleets from using the same table. Default: Session.
	// +optional
	Pooling Pooling `json:"pooling,omitempty"`
}

// TLSMode corresponds to PostgreSQL's sslmode.
//
// +kubebuilder:validation:Enum=VerifyFull;VerifyCA;Require;Disable
type TLSMode string

const (
	// TLSVerifyFull: encrypted, certificate and host name are checked.
	TLSVerifyFull TLSMode = "VerifyFull"
	// TLSVerifyCA: like TLSVerifyFull, but with the user's own CA the host name is not checked.
	TLSVerifyCA TLSMode = "VerifyCA"
	// TLSRequire: encrypted, nothing is checked.
	TLSRequire TLSMode = "Require"
	// TLSDisable: not encrypted.
	TLSDisable TLSMode = "Disable"
)

// DatabaseTLS configures TLS to PostgreSQL.
//
// +kubebuilder:validation:XValidation:rule="!has(self.caFrom) || !has(self.mode) || self.mode in ['VerifyFull', 'VerifyCA']",message="caFrom is not used with mode Require or Disable: write mode VerifyFull or VerifyCA, or leave caFrom out"
// +kubebuilder:validation:XValidation:rule="!has(self.clientCertificateFrom) || !has(self.mode) || self.mode != 'Disable'",message="clientCertificateFrom is not used with mode Disable: write another mode, or leave it out"
type DatabaseTLS struct {
	// mode is VerifyFull (verify certificate and host name), VerifyCA (skip the host name
	// if caFrom has your own CA), Require (encrypt without verification) or Disable (no
	// encryption). A stricter sslmode in the URI takes precedence. Default: VerifyFull.
	// +optional
	Mode TLSMode `json:"mode,omitempty"`

	// caFrom selects the trusted CA certificates, in PEM format. Requires mode VerifyFull
	// or VerifyCA. Default: the image's CA bundle.
	// +optional
	CAFrom *CertificateSource `json:"caFrom,omitempty"`

	// clientCertificateFrom selects the client certificate for mutual TLS. Not allowed with mode
	// Disable.
	// +optional
	ClientCertificateFrom *ClientCertificateSource `json:"clientCertificateFrom,omitempty"`
}

// SecretSource is a value in a Secret of the same namespace.
type SecretSource struct {
	// secretKeyRef selects a key of a Secret.
	// +required
	SecretKeyRef KeyReference `json:"secretKeyRef,omitzero"`
}

// CertificateSource is a value in a Secret or a ConfigMap of the same namespace.
//
// +kubebuilder:validation:XValidation:rule="has(self.secretKeyRef) != has(self.configMapKeyRef)",message="write exactly one of secretKeyRef and configMapKeyRef"
type CertificateSource struct {
	// secretKeyRef selects a key of a Secret. Set this or configMapKeyRef.
	// +optional
	SecretKeyRef *KeyReference `json:"secretKeyRef,omitempty"`

	// configMapKeyRef selects a key of a ConfigMap. Set this or secretKeyRef.
	// +optional
	ConfigMapKeyRef *KeyReference `json:"configMapKeyRef,omitempty"`
}

// KeyReference selects a key of a Secret or ConfigMap in the same namespace.
type KeyReference struct {
	// name is the object's name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="write the name of an object in this namespace: lower case letters, digits, '-' and '.'"
	// +required
	Name string `json:"name,omitempty"`

	// key is the key in its data.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..') && self != '.'",message="write a key of the object's data: letters, digits, '-', '_' and '.', not starting with two dots"
	// +required
	Key string `json:"key,omitempty"`
}

// Kafka configures the Kafka connection.
//
// +kubebuilder:validation:XValidation:rule="!has(self.authentication) || has(self.tls) || self.authentication.type in ['SCRAM-SHA-256', 'SCRAM-SHA-512']",message="PLAIN and OAUTHBEARER would send credentials in clear text: write tls too ({} is enough where the image trusts the brokers)"
// +kubebuilder:validation:XValidation:rule="!self.?authentication.?identity.?azure.hasValue()",message="identity.azure is only for the database"
// +kubebuilder:validation:XValidation:rule="!self.?authentication.?identity.?google.hasValue() || self.?tls.?mode.orValue('VerifyFull') == 'VerifyFull'",message="other servers accept a token of Google too, so the broker must be verified: write tls.mode VerifyFull"
type Kafka struct {
	// bootstrapServers lists the initial brokers, as host:port.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=20
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=261
	// +kubebuilder:validation:items:XValidation:rule="self.matches('^([a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?|[[][0-9a-fA-F:.]+[]]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$')",message="write host:port, such as kafka:9092, one per item, without a scheme; IPv6 in brackets"
	// +listType=atomic
	// +required
	BootstrapServers []string `json:"bootstrapServers,omitempty"`

	// tls enables TLS to the brokers. Set it to {} for VerifyFull with the image's CA bundle.
	// Default: no encryption.
	// +optional
	TLS *KafkaTLS `json:"tls,omitempty"`

	// authentication configures SASL. PLAIN and OAUTHBEARER require tls. Default: no
	// authentication.
	// +optional
	Authentication *KafkaAuthentication `json:"authentication,omitempty"`

	// compression is the codec for record batches. With Azure Event Hubs, any value but Gzip
	// sends them uncompressed. Default: None.
	// +kubebuilder:validation:Enum=LZ4;Zstd;None;Gzip
	// +kubebuilder:default=None
	// +optional
	Compression string `json:"compression,omitempty"`

	// partitioner is the hash that assigns keys to partitions: Murmur2 as in Java's producer, CRC32
	// as in librdkafka, or FNV1a as in sarama. Changing it moves keys to other partitions.
	// Default: Murmur2.
	// +kubebuilder:validation:Enum=Murmur2;CRC32;FNV1a
	// +optional
	Partitioner string `json:"partitioner,omitempty"`

	// clientID is the client.id of all broker connections, in printable ASCII. It is used by
	// quotas and zone-aware brokers. Default: "relayfleet", a space and the pod's name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:Pattern=`^[ -~]*$`
	// +optional
	ClientID string `json:"clientID,omitempty"`
}

// Retry configures retries of events that the broker rejects.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxBackoffSeconds) || self.maxBackoffSeconds >= (has(self.backoffSeconds) ? self.backoffSeconds : 5)",message="maxBackoffSeconds must not be less than backoffSeconds (5 when unset)"
type Retry struct {
	// maxAttempts is the number of attempts after which an event can become FAILED. See
	// also maxAgeSeconds. Default: 10.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	// +optional
	MaxAttempts int32 `json:"maxAttempts,omitempty"`

	// backoffSeconds is the delay after the first rejection. It doubles with each attempt.
	// Default: 5.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	// +optional
	BackoffSeconds int32 `json:"backoffSeconds,omitempty"`

	// maxBackoffSeconds caps the delay. Must be at least backoffSeconds. Default: 300, or
	// backoffSeconds if that is larger.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	// +optional
	MaxBackoffSeconds int32 `json:"maxBackoffSeconds,omitempty"`

	// maxAgeSeconds is how old an event must be to become FAILED, in addition to reaching
	// maxAttempts. With 0, only attempts count. Default: 86400.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=31536000
	// +optional
	MaxAgeSeconds *int32 `json:"maxAgeSeconds,omitempty"`
}
