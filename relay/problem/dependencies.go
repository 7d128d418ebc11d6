package problem

import "slices"

// This file has the problems that make a dependency unusable. If equally many relays report two of
// them, the operator shows the one that comes first. A problem that can also be a mere warning is
// in warnings.go.

// These variants are for relays that get no cloud credentials, and so never reach the server.
var (
	identityMissing = Variant{DetailIdentity, "the relays' pods have no cloud identity: " +
		"for AWS, set spec.serviceAccount.aws.roleARN for IRSA, or create a Pod Identity association " +
		"for the service account NAME-relay, and delete older pods; " +
		"for Azure and Google, check that the object in the identity's caFrom exists"}
	identityInvalid = Variant{DetailIdentity, "the identity cannot be used: " +
		"AWS needs a URI with one host, the cluster's writer endpoint; " +
		"for Azure and Google, the identity's caFrom must hold certificates in PEM"}
	identityRefused = Variant{DetailIdentity, "the cloud provider refuses to issue credentials to the relays: " +
		"check that the role or identity exists, and that it trusts the service account NAME-relay; " +
		"the relays' logs have the provider's error code"}
	identityUnreachable = Variant{DetailIdentity, "the relays cannot get cloud credentials, " +
		"because the provider's token service does not answer: check network policies and private endpoints"}
	identityUntrusted = Variant{DetailIdentity, "the relays do not trust the certificate of the cloud provider's token service: " +
		"check the identity's endpoints and caFrom"}
)

// These variants are for relays that get no OAuth token, and so never reach the broker.
var (
	tokenEndpointUnreachable = Variant{DetailTokenEndpoint, "the token endpoint in spec.kafka.authentication.oauth does not answer, " +
		"or is out of service: the relays' logs say whether DNS, TCP or the request has failed"}
	tokenEndpointUntrusted = Variant{DetailTokenEndpoint, "the TLS handshake with the token endpoint fails: " +
		"check tokenEndpoint and caFrom in spec.kafka.authentication.oauth; the relays' logs say what is wrong"}
)

// identityGuides links to the cloud setup guides. It is appended to the Action of problems that a
// cloud identity can cause, where there is no Secret to correct.
const identityGuides = "If you use a cloud identity, check its setup for [AWS](../guides/aws-iam.md), " +
	"[Azure](../guides/azure.md) or [Google Cloud](../guides/google-cloud.md)."

// The problems of any connection.
var (
	CredentialsMissing = define("CredentialsMissing", Row{
		Dependency: Database, Recovery: Misconfigured, IsAwaited: true,
		Variants: []Variant{identityMissing},
		Meaning:  "A Secret, a ConfigMap or one of their keys is missing, or `identity` is set and the pod or task has no cloud identity.",
		Action:   "Create the missing object, and the relays recover within two minutes. " + identityGuides,
	}, Row{
		Dependency: Broker, Recovery: Misconfigured, IsAwaited: true, Reason: "BrokerCredentialsMissing",
		Variants: []Variant{identityMissing},
		Meaning:  "A Secret, a ConfigMap or one of their keys is missing, or `identity` is set and the pod or task has no cloud identity.",
		Action:   "Create the missing object. " + identityGuides,
	}, registryMisconfigured("{registryObjects} is missing: create it, or correct spec.schemaRegistry"))

	CredentialsInvalid = define("CredentialsInvalid", Row{
		Dependency: Database, Recovery: NeedsUser,
		Variants: append([]Variant{identityInvalid}, fileVariants("{databaseObjects}")...),
		Meaning: "The Secret for the database does not contain a valid URI or PEM data, " +
			"or the URI has an [unsupported parameter](../guides/connections.md#uri-parameters).",
		Action: "Correct it as the message describes.",
	}, Row{
		Dependency: Broker, Recovery: NeedsUser, Reason: "BrokerCredentialsInvalid",
		Variants: append([]Variant{identityInvalid}, fileVariants("{brokerObjects}")...),
		Meaning:  "A Secret for the broker is malformed.",
		Action:   "Correct it as the message describes.",
	}, registryMisconfigured("{registryObjects} cannot be read: "+
		"certificates and keys must be PEM and match each other, and a token must not start with \"Bearer\"",
		fileVariants("{registryObjects}")...))

	TLSTooWeak = define("TLSTooWeak", Row{
		Dependency: Database, Recovery: NeedsUser,
		Message: "{uri} has a weaker sslmode than spec.database.tls.mode: raise the sslmode, or lower the mode in the spec",
		Meaning: "TLS is required, but the URI has `sslmode=disable` or points to a Unix socket. " +
			"You also get this reason if `database.tls.mode` is Disable and the server requests a cleartext password.",
		Action: "Make the URI and `database.tls.mode` agree. To allow a cleartext password, add `require_auth=password` to the URI.",
	})

	TLSFailed = define("TLSFailed", Row{
		Dependency: Database, Recovery: Misconfigured, Reason: "DatabaseTLSFailed",
		Variants: append(append([]Variant{{
			DetailNoSubjectAltName,
			"the database's certificate has no subject alternative name: reissue it with one, or " + DatabaseOwnCAAdvice,
		}, identityUntrusted}, databaseTLSSteps...), alertVariants("the database", "spec.database")...),
		Meaning: "The relays reject the server's certificate, the server rejects theirs, or it does not offer TLS.",
		Action: "If the message names the client certificate, correct `database.tls.clientCertificateFrom`. " +
			"Otherwise set the CA in `database.tls.caFrom`, " +
			"or omit that field if the CA is public, as with [RDS Proxy](../guides/aws-iam.md#rds-proxy). " +
			"Check that the certificate covers the host in the URI. " +
			"Cloud SQL's [shared CA](../guides/google-cloud.md#the-database) needs VerifyFull.",
	}, Row{
		Dependency: Broker, Recovery: Misconfigured, Reason: "BrokerTLSFailed",
		Message: "no TLS connection to {brokers}: the handshake fails, and the relays' logs say why; check spec.kafka.tls",
		Variants: append([]Variant{
			tokenEndpointUntrusted, hangUpAfterTLS,
			{DetailNoSubjectAltName, "the broker's certificate has no subject alternative name: " +
				"reissue it with one, or " + brokerOwnCAAdvice},
			identityUntrusted,
		}, slices.Concat(alertVariants("{brokers}", "spec.kafka"), brokerTLSSteps)...),
		Meaning: "The TLS handshake with the broker fails, or `kafka.tls` does not fit the port.",
		Action:  "Correct `kafka.tls`, the port or the certificate, as the message describes.",
	}, registryMisconfigured("no TLS connection to {registry}: "+
		"a certificate is not accepted, or the port does not offer TLS; check spec.schemaRegistry.tls",
		httpTLSVariants("{registry}", "spec.schemaRegistry")...))

	AuthenticationFailed = define("AuthenticationFailed", Row{
		Dependency: Database, Recovery: Misconfigured, Reason: "DatabaseAuthenticationFailed",
		Variants: append(append([]Variant{identityRefused}, databaseLoginSteps...), certificateLoginVariants...),
		Meaning:  "The database rejects the user name, the password or the cloud identity, or `pg_hba.conf` does not admit the relays.",
		Action: "Correct the Secret, or what the message names on the server. " +
			"The relays pick up the change without a restart. " + identityGuides,
	}, Row{
		Dependency: Broker, Recovery: Misconfigured, Reason: "BrokerAuthenticationFailed",
		Variants: append([]Variant{identityRefused}, brokerLoginSteps...),
		Meaning:  "The broker rejects the login.",
		Action:   "Correct the Secret or `kafka.authentication`. " + identityGuides,
	}, registryMisconfigured("{registry} refuses the login, or denies access to a subject: "+
		"check spec.schemaRegistry.authentication and the user's permissions"))

	Unreachable = define("Unreachable", Row{
		Dependency: Database, Recovery: Outage, Reason: "DatabaseUnreachable",
		Message: "no connection to the database, as during a restart or a failover: " +
			"the relays keep trying the address in {uri}, and log what they see",
		Variants: append([]Variant{identityUnreachable}, databaseNetworkSteps...),
		Meaning:  "The relays cannot connect to the database.",
		Action: "If the fleet has worked before, look for a restart or a failover of the database: the relays reconnect by themselves. " +
			"Otherwise start from the [step that failed](../guides/connections.md#when-a-connection-fails), which the message names.",
	}, Row{
		Dependency: Broker, Recovery: Outage, Reason: "BrokerUnreachable",
		Message:  "no connection to {brokers}: check that the brokers are running; the relays' logs name the step that failed",
		Variants: append([]Variant{tokenEndpointUnreachable, identityUnreachable}, brokerUnreachableSteps...),
		Meaning:  "The relays cannot connect to the broker. Events wait in the table without using up their attempts.",
		Action: "Check that the broker is running. " +
			"The relays' log names the [step that failed](../guides/brokers.md#when-a-connection-fails).",
	}, Row{
		Dependency: Registry, Recovery: Outage, Reason: "RegistryUnreachable",
		Message: "{registry} does not answer: check that it is running, and check spec.schemaRegistry.url and your network policies; " +
			"events with a cached schema are still published, and the others wait",
		Variants: withEnding(httpNetworkVariants("{registry}", "spec.schemaRegistry"),
			"; events with a cached schema are still published, and the others wait"),
		Meaning: "The registry does not respond, or returns errors. Events wait without using up their attempts.",
		Action:  "Check that the registry is running. Then check `schemaRegistry.url` and your network policies.",
	})
)

// DiskFullAdvice is the message for a full database disk, in the log and in the condition.
const DiskFullAdvice = "the database's disk is full, or its quota is used up: enlarge it or free space, and keep the waiting rows; " +
	"relays must write to the database in order to publish, and continue by themselves"

// The problems of the database server.
var (
	DatabaseMissing = define("DatabaseMissing", Row{
		Dependency: Database, Recovery: Misconfigured, IsAwaited: true,
		Message: "the database named in {uri} does not exist: create it, or correct the name",
		Meaning: "The database does not exist on the server.",
		Action:  "Create the database, or correct its name.",
	})
	PoolingMismatch = define("PoolingMismatch", Row{
		Dependency: Database, Severity: Blocking, Recovery: NeedsUser,
		Message: "the connection uses a pooler in transaction mode: " +
			"set spec.database.pooling to Transaction, or bypass the pooler in {uri}; " + PoolingStays,
		Variants: []Variant{{DetailOpenTransaction, OpenTransactionAdvice + "; " + PoolingStays}},
		Meaning: "The [pooler](../guides/connections.md#poolers) is in transaction mode although `database.pooling` is Session, " +
			"or it leaves transactions open.",
		Action: "Bypass the pooler, or switch it to session mode (Pgpool-II to streaming replication mode) and restart the relays. " +
			"If its mode [changed while relays were running](../guides/connections.md#a-pooler-that-changes-its-mode), " +
			"also make it reopen its server connections.",
		InRows: "You can also keep a pooler in transaction mode, and " +
			"[set `database.pooling: Transaction`](../guides/claims-in-rows.md#behind-a-pooler-in-transaction-mode).",
	})
	ReadOnly = define("ReadOnly", Row{
		Dependency: Database, Severity: Blocking, Recovery: Outage, Reason: "DatabaseReadOnly",
		Message: "the database is a standby or is read-only: unless a failover is in progress, point the host in {uri} to the primary",
		Meaning: "The server is a standby, or transactions are set to read-only for the server, the database or the role.",
		Action:  "Point the URI to the primary. After a failover, the relays recover as soon as the host name resolves to the new primary.",
	})
	DatabaseFailed = define("DatabaseFailed", Row{
		Dependency: Database, Severity: Blocking, Recovery: Outage,
		Message:  "the database refuses statements: see the logs of the relays and of the database",
		Variants: append([]Variant{{DetailDiskFull, DiskFullAdvice}}, databaseServerSteps...),
		Meaning: "Statements fail, a connection limit is reached, PostgreSQL is too old, " +
			"or the [disk is full](../operations/troubleshooting.md#the-disk-is-full). " +
			"From `schema check`, this code means that the role or the database has a CONNECTION LIMIT below three.",
		Action: "Apply the fix in the message. If it names none, read the logs of the relays and the database.",
		InRows: "A CONNECTION LIMIT of two is enough.",
	})
)

// The blocking findings of the schema check.
var (
	TableMissing = define("TableMissing", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "table {table} does not exist: create it, correct spec.table (views are not supported), or grant USAGE on its schema",
		Variants: []Variant{
			{DetailMoved, "table {table} has been renamed or moved{movedTo}, so no new one is created: correct spec.table"},
			{DetailCrashes, "the table relayfleet_crashes is missing for table {table}. " +
				"If it used to exist, an ORM's migration has probably dropped it: " +
				"run relayfleet schema apply --own-schema --role ROLE to create it in schema relayfleet, " +
				"and exclude that schema from generated migrations"},
			{DetailJournal, "the table relayfleet_journal, which spec.delivery ExactlyOnce needs, is missing for table {table}: " +
				"run relayfleet schema apply --delivery ExactlyOnce --role ROLE to create it. " +
				"If the spec has a retention or a mapping, copy them into a settings file, and add --config. " +
				"If an ORM might drop it, add --own-schema and exclude the schema relayfleet from generated migrations"},
		},
		Meaning: "The table does not exist, is a view, or is not visible to the role. " +
			"Relays also need `relayfleet_crashes` and, with ExactlyOnce, `relayfleet_journal`.",
		Action: "If the table was renamed or moved, [correct `spec.table`](../guides/tables.md#rename-a-column-or-the-table). " +
			"Otherwise check that name and USAGE on its schema, or [create the table](../guides/tables.md). " +
			"Make sure that your [ORM's migrations](../guides/migrations.md) do not drop it. " +
			"To create a missing journal, run `schema apply` with " +
			"[the fleet's settings](../guides/tables.md#the-table-stores-your-retention).",
		InRows: "Relays need neither `relayfleet_crashes` nor `relayfleet_journal`.",
	})
	PresetMismatch = define("PresetMismatch", Row{
		Dependency: Schema, Severity: Blocking, Recovery: NeedsUser,
		Message: "table {table} has the columns of {preset}, so spec.mapping does not fit it, " +
			"and changing only the preset may not be enough",
		Meaning: "The table's columns belong to a different preset than the one in `mapping.preset`.",
		Action:  "Use the [mapping](../guides/existing-tables.md) that `relayfleet schema suggest` prints.",
		InRows: "The preset is Queue but the table has the claim columns of another preset, or the reverse. " +
			"Run `schema suggest`. " +
			"Claiming such a table by shard has [further requirements](presets.md#tables-without-a-status-column).",
	})
	ColumnsMissing = define("ColumnsMissing", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "table {table} lacks columns{columns}: " + DroppedColumnAdvice +
			"; otherwise correct spec.mapping, and once it fits, set spec.provision.table to add the columns that only relays use",
		Variants: []Variant{
			{DetailMarkLost, "table {table} has lost the column that marks its published rows, " +
				"and adding it empty would publish them again: relayfleet schema check prints the SQL that restores it"},
			{DetailMarkUnfinished, "table {table} lacks the column that marks its published rows: " + UnfinishedMarkAdvice},
			{DetailRetention, "table {table} is new to relays, and its rows may be your application's history: " +
				"check that spec.mapping fits, and set spec.retention.policy before spec.provision.table adds the relays' columns; " +
				RetentionChoices},
		},
		Meaning: "A mapped column does not exist. `schema check` shows which columns `schema apply` can add, and which are optional. " +
			"If the table has rows and is new to relays, both first [ask for `retention.policy`](../guides/tables.md#existing-rows).",
		Action: "If a migration has dropped the column, leave the mapping alone and follow " +
			"[docs/guides/migrations-recovery.md](../guides/migrations-recovery.md). " +
			"If the column was renamed, [put its new name into `spec.mapping`](../guides/tables.md#rename-a-column-or-the-table). " +
			"The relays' own columns need no mapping: `schema apply` or `provision.table` adds them, " +
			"unless the condition Provisioned asks a question. Otherwise correct the mapping, where `\"\"` omits an optional column.",
	})
	ColumnsMistyped = define("ColumnsMistyped", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "table {table} has unsupported types in columns{columns}: relayfleet schema check lists the supported types",
		Meaning: "A column has an unsupported [type](presets.md#types) or cannot hold one of the filter's values, " +
			"or the [ordering column](../guides/ordering.md#the-ordering-column) is not guaranteed to increase with every insert.",
		Action: "Change the column's type, or correct `spec.mapping`.",
	})
	PermissionDenied = define("PermissionDenied", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "the database user may not use table {table}: " +
			"grant SELECT and UPDATE on it, USAGE on its schema, and CONNECT on the database",
		Variants: []Variant{
			{DetailCrashes, "the database user may not use the table relayfleet_crashes: " +
				"grant SELECT, INSERT and UPDATE on it, and USAGE on its schema"},
			{DetailJournal, "the database user may not use the table relayfleet_journal: " +
				"grant SELECT, INSERT and UPDATE on it, and USAGE on its schema"},
			{DetailDelete, "the database user may not delete from table {table}: grant DELETE on it, or set spec.retention.policy to Keep"},
		},
		Meaning: "The role lacks a privilege: " +
			"CONNECT on the database, USAGE on the schema, SELECT on the table, or UPDATE on a column that relays write.",
		Action: "[Grant the missing privilege](../operations/security.md#database-role).",
	})
	ColumnsUnwritable = define("ColumnsUnwritable", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "table {table} has columns that relays cannot write{columns}: " +
			"they must allow NULL and must not be generated; with claims by shard they must not have a default either",
		Meaning: "A column that relays write is generated, does not allow NULL, or has a default.",
		Action:  "Change the table, or map other columns.",
		InRows:  "A column that a claim writes is generated, or the lease or token column does not allow NULL. Defaults are allowed.",
	})
	IDNotUnique = define("IDNotUnique", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "the id of table {table} has no unique index, or allows NULL: " +
			"make it the primary key, or map the second column of a composite key as partitionKey; " +
			"relayfleet schema check prints the fix",
		Meaning: "The id has no primary key or unique index, or it allows NULL, so a relay could change the wrong row. " +
			"With a composite key such as `(tenant_id, id)`, map the other column as `partitionKey`.",
		Action: "Make the id the primary key, or map the second column of the key as `partitionKey`. Both columns must be NOT NULL.",
		InRows: "The id and `partitionKey` need no NOT NULL constraint.",
	})
	StatusNotAllowed = define("StatusNotAllowed", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "a column type or a CHECK of table {table} rejects a status in spec.mapping: allow the value, or correct the mapping",
		Variants: []Variant{{DetailConstraint, "a CHECK or a rule of table {table} rejects the relays' updates: " +
			"relayfleet schema check shows which one"}},
		Meaning: "A CHECK constraint or a rule rejects an update that relays make. " +
			"This includes a CHECK that requires one of your own columns to be set in published rows, " +
			"which is only a warning if no row is waiting or a trigger might set the column.",
		Action: "Change the constraint or rule that `relayfleet schema check` reports, or correct `spec.mapping`.",
		InRows: "The type of the status column (an enum, a domain or a short varchar) or a CHECK rejects a mapped value. " +
			"Allow the value, or correct `mapping.statuses`.",
	})
	RowSecurity = define("RowSecurity", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "row security may hide rows of table {affectedTable} from the database user: " +
			"give the user a policy USING (true), or BYPASSRLS",
		Meaning: "Row-level security applies to the role, and its policies for SELECT and UPDATE are not `USING (true)`. " +
			"Any rows that they hide would never be published.",
		Action: "Give the role a `USING (true)` policy, or BYPASSRLS.",
	})
	SequenceBehind = define("SequenceBehind", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "new rows of table {table} would get lower sequence numbers than its unpublished rows, so the relays do not publish: " +
			"relayfleet schema check prints the repair; if the application supplies the numbers, map columns.sequence to a new column",
		Meaning: "New rows get [lower numbers](../guides/ordering.md#repair-a-sequence-that-is-behind) " +
			"than rows that are still unpublished, which would break ordering by key.",
		Action: "Run the [repair](../guides/ordering.md#repair-a-sequence-that-is-behind) that `relayfleet schema check` prints.",
	})
	StatusUnmapped = define("StatusUnmapped", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "in table {table}, {markers} may mark published rows: copy the suggested fields first, and check that they map it; " +
			"if it means something else, leave it unmapped and set spec.provision.table.existingRows, " +
			"where Publish sends the rows that it marks too, {afterPublishing}",
		Variants: []Variant{{DetailServed, "in table {table}, {markers} may mark published rows, " +
			"but mapping it could lose waiting events: " +
			"if another publisher has sent some rows, stop it and mark them in the column of mapping.columns.sentAt; " +
			"then set spec.provision.table.existingRows, where Publish sends all other rows, {afterPublishing}"}},
		Meaning: "An unmapped column [seems to mark](findings.md#columns-that-may-mark-rows) some rows as published. " +
			"Relays ignore that column, so they would publish those rows again.",
		Action: "If the table is new to relays, map the column. " +
			"If it means something else, or relays have served the table, leave it unmapped, and " +
			"[decide what to do with the existing rows](../guides/tables.md#existing-rows).",
	})
	RetentionMissing = define("RetentionMissing", Row{
		Dependency: Schema, Severity: Blocking, Recovery: NeedsUser,
		Message: "table {table} keeps its published rows, but the spec has no retention.policy, " +
			"so relays would delete them: {retentionAdvice}",
		Meaning: "The table was last prepared or served with `retention.policy: Keep` or with `sentSeconds`, " +
			"and these settings have no `retention`.",
		Action: "Write the line from the message. The table [stores your answer](../guides/tables.md#the-table-stores-your-retention).",
	})
	ReplicaIdentityMissing = define("ReplicaIdentityMissing", Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "table {affectedTable} is in a publication and has no suitable replica identity, " +
			"so its rows cannot be deleted or updated: " +
			"relayfleet schema check names the publication",
		Meaning: "The table is in a publication, and PostgreSQL rejects updates or deletes on it. " +
			"Either it has no replica identity, or the publication's row filter or column list does not match that identity.",
		Action: "Let the publication publish only inserts, or change the replica identity.",
	})
)

// The problems that only a replay has.
var (
	TooEarly = define("TooEarly", Row{
		Dependency: Replay, Recovery: Outage,
		Message: "selection.failedBefore or selection.until is in the future by the database's clock, so the replay waits until then",
		Meaning: "`failedBefore` or `until` is in the future, according to the database's clock.",
		Action:  "Wait until that time.",
	})
	DiscardRefused = define("DiscardRefused", Row{
		Dependency: Replay, Recovery: NeedsUser,
		Message: "the table relayfleet_replay lacks the column that stores a discarded event: " +
			"run relayfleet schema apply, and the discard continues",
		Variants: []Variant{
			{DetailDelete, "the relays' role is not allowed to delete the rows to be discarded: " +
				"grant it DELETE on table {table}, and the discard continues"},
		},
		Meaning: "Stalled: the role lacks DELETE, or a column of `relayfleet_replay` is missing.",
		Action:  "Apply the fix in the message, and the discard continues.",
	})
	HistoryUnnumbered = define("HistoryUnnumbered", Row{
		Dependency: Replay, Recovery: NeedsUser,
		Message: "selected rows of table {table} share one number, so relays cannot republish them in order: " +
			"number them with the UPDATE in the Job's log, and the replay continues",
		Meaning: "Stalled: a republish selects rows that were published before the ordering column was added, and share one number.",
		Action:  "[Number these rows](../operations/failed-events.md#rows-from-before-a-takeover) with the UPDATE in the Job's log.",
	})
)

// The problems of the table's ownership.
var (
	TableOwnedBy = define("TableOwnedBy", Row{
		Dependency: Ownership, Recovery: NeedsUser, IsAwaited: true,
		Message: "{owner} works on table {table}, and two fleets cannot share a table: " +
			"delete or suspend one of the two, or correct spec.table; " +
			"one relay stays on standby and takes over when the other fleet has stopped",
		Meaning: "Another fleet, named in the message, owns the table.",
		Action:  "Delete or suspend one of the two fleets, or correct `spec.table`.",
	})
	DestinationProtected = define("DestinationProtected", Row{
		Dependency: Ownership, Severity: Blocking, Recovery: NeedsUser,
		Message: "table {table} belongs to another fleet, which publishes it to a different destination: " +
			"if this fleet is a copy, give it its own table; " +
			"the relays' logs name the other fleet, and explain how to replace it",
		Meaning: "Another fleet has [recorded](../guides/destination.md) a different Kafka cluster, " +
			"`topic` or `topicFrom` for this table. `schema check` compares only the topics.",
		Action: "If this fleet is a copy, give it a table of its own. " +
			"Copy `destination.replaces` from the message only if it is meant to replace the recorded fleet, as after a rebuild.",
	})
	RelaysOfBefore = define("RelaysOfBefore", Row{
		Dependency: Ownership, Recovery: Outage,
		Message: "relays with the previous configuration still use table {table} or hold claims, " +
			"and the new relays must wait until they have stopped; " +
			"if this persists, look for pods on unreachable nodes",
		Meaning: "After a [restore](../operations/restore.md) or a change of mapping, ordering, delivery or key encoding, " +
			"the new relays wait until the old ones have stopped and their claims have expired. " +
			"The old relays keep publishing until they stop.",
		Action: "Wait. If this persists, look for old pods on unreachable nodes.",
	})
	TableNotOwned = define("TableNotOwned", Row{
		Dependency: Ownership, Recovery: Outage,
		Message: "the relays have lost, or cannot open, the database session that locks table {table} for this fleet: " +
			"this is expected during a restart or failover of the database; if it persists, see DatabaseReachable and the relays' logs",
		Meaning: "The relays cannot keep open the session that holds the ownership lock, so they claim nothing.",
		Action: "If this persists while DatabaseReachable is True, read the relays' logs. " +
			"The user's connection limit must allow this session for each relay.",
	})
)

// The problems of the broker.
var (
	TopicMissing = define("TopicMissing", Row{
		Dependency: Broker, Recovery: Misconfigured,
		Message: "the broker does not have {topic}: create it, or correct spec.topic",
		Meaning: "The topic does not exist.",
		Action:  "Correct `spec.topic`, create the topic, or set `spec.provision.topic`.",
	})
	TopicForbidden = define("TopicForbidden", Row{
		Dependency: Broker, Recovery: Misconfigured,
		Message: "the broker does not allow writing to {topic}: grant Write and Describe on it",
		Meaning: "The user is not allowed to write to the topic.",
		Action:  "Grant Write and Describe on the topic.",
	})
	TooManyConnects = define("TooManyConnects", Row{
		Dependency: Broker, Recovery: Outage,
		Message: "{brokers} rejects logins with \"Too many connects\": the relays keep retrying; " +
			"if this persists, use larger MSK brokers, or find the clients that log in often",
		Meaning: "Together, the cluster's clients exceed MSK's [rate limit for IAM logins](../guides/aws-iam.md#too-many-connects). " +
			"Events wait without using up their attempts.",
		Action: "Wait. If this persists, use larger brokers, or find the clients that log in often.",
	})
	BrokerFailed = define("BrokerFailed", Row{
		Dependency: Broker, Recovery: Outage,
		Message: "{brokers} rejects requests: see the logs of the relays and of the broker",
		Variants: append([]Variant{
			{DetailClock, "{brokers} rejects records for {topic}: " + RefusedTimestamp},
			{DetailTwoClusters, "brokers of two Kafka clusters answer behind {brokers}: " +
				"correct spec.kafka.bootstrapServers, the addresses behind their names, or the advertised listeners; " +
				"the logs name both clusters"},
		}, brokerMetadataSteps...),
		Meaning: "The broker rejects requests for every topic in use, " +
			"or the addresses lead to a controller or to [two clusters](../guides/brokers.md#one-cluster).",
		Action: "Look in the logs of the relays and the broker for too few in-sync replicas, a full disk or a missing leader.",
	})
)

// The problems of the schema registry.
var (
	NotARegistry = define("NotARegistry", registryMisconfigured(
		"{registry} does not answer with Confluent's API: check the scheme and path of spec.schemaRegistry.url; "+
			"Apicurio serves that API under /apis/ccompat/v7 or v6"))
	SubjectMissing = define("SubjectMissing", subjectUnusable(
		"the schema registry does not have {subjects}: register it, or correct spec.schemaRegistry"))
	SchemaUnusable = define("SchemaUnusable", subjectUnusable(
		"relays cannot use the schema of {subjects}: their logs say why; "+
			"register another version, or pin one in spec.schemaRegistry.versions"))
	SubjectUnavailable = define("SubjectUnavailable", Row{
		Dependency: Registry, Recovery: Outage,
		Message: "some rows need a subject that is missing, forbidden or unusable: those events wait and others continue; " +
			"you can find the subject in the relays' logs and in the last error of those rows",
		Meaning: "Some rows need a subject that is missing, is forbidden or cannot be compiled, " +
			"or are binary Avro for a subject with several versions and no pin. " +
			"Other events are still published, unless ordering makes them wait.",
		Action: "Find the subject in the relays' log, and register it, grant access to it or pin its version. " +
			"If it is a mistake, correct the rows.",
	})
)

// registryMisconfigured describes a problem with the schema registry's URL, TLS or login. All such
// problems appear in the status with the reason RegistryMisconfigured.
func registryMisconfigured(message string, variants ...Variant) Row {
	return Row{
		Dependency: Registry, Recovery: Misconfigured, Reason: "RegistryMisconfigured",
		Message: message, Variants: variants,
		Meaning: "The URL path, the TLS settings, a Secret or the login is wrong.",
		Action:  "Apply the fix in the message.",
	}
}

// subjectUnusable describes a problem with a required subject of the schema registry. All such
// problems appear in the status with the reason SubjectUnusable.
func subjectUnusable(message string) Row {
	return Row{
		Dependency: Registry, Recovery: Misconfigured, Reason: "SubjectUnusable",
		Message: message,
		Meaning: "The subject of `spec.topic`, or a pinned version, is missing or cannot be compiled.",
		Action:  "Register the schema, or correct `schemaRegistry.subjectStrategy` or `versions`.",
	}
}

// UnfinishedMarkAdvice explains DetailMarkUnfinished in findings and conditions.
const UnfinishedMarkAdvice = "relay_new_sent_at is left from SQL that was to mark the published rows, so finish that SQL; " +
	"if you drop that column instead, every row counts as waiting"

// OpenTransactionAdvice explains DetailOpenTransaction, in the log and in the condition.
const OpenTransactionAdvice = "a statement did not commit, because its session was left in a transaction that Relayfleet had not begun, " +
	"as behind Pgpool-II in raw mode: bypass the pooler, or run Pgpool-II in streaming replication mode"

// PoolingStays is appended to each PoolingMismatch message, because fixing the pooler alone does
// not make relays resume.
const PoolingStays = "relays stay stopped until the URI changes or they restart"

// DroppedColumnAdvice comes before any advice to change the mapping of a missing column. It names a
// possibility, because a migration may also drop the table that shows that relays have served this
// one.
const DroppedColumnAdvice = "if a migration has dropped a column, " +
	"leave the mapping alone and follow docs/guides/migrations-recovery.md"
