package problem

// These are the warnings of the schema check, the most severe first. They do not stop relays. Each
// Message becomes a clause in the message of the condition SchemaValid, where "it" means the table.
// If a code has a second Row, that describes a worse case, which stops a relay or a replay.
var (
	WakeUpDenied = define("WakeUpDenied", Row{
		Dependency: Schema, Severity: Warning,
		Message: "a role lacks EXECUTE on the functions of the trigger relayfleet_wake, so its inserts fail",
		Meaning: "A role that can insert into the outbox, directly or through a view or rule, " +
			"lacks EXECUTE on a function of the [trigger](../guides/tables.md#notifications) `relayfleet_wake`, so its inserts fail.",
	})
	MarkChanged = define("MarkChanged", Row{
		Dependency: Schema, Severity: Warning,
		Message: "spec.mapping tells its published rows by another mark than its indexes do, " +
			"so new events may never be sent, and retention pauses if it could delete them: correct spec.mapping, or confirm the change",
		Meaning: "The mapping has [another mark](../guides/tables.md#change-what-marks-a-row-as-published) than the relays' indexes, " +
			"but no row would be sent again. Retention pauses if it could delete unsent events. " +
			"Only running relays report this as a warning.",
	}, Row{
		Dependency: Schema, Severity: Blocking, Recovery: NeedsUser,
		Message: "spec.mapping changes what marks a row of table {table} as published{markChange}: correct spec.mapping, " +
			"or to change the mark on purpose, suspend the fleet and run the SQL that schema check prints for the new settings",
		Variants: []Variant{{DetailRetention, "spec.mapping changes what marks a row of table {table} as published{markChange}: " +
			"correct spec.mapping, or to move to claims by shard on purpose, first set spec.retention.policy, " + RetentionOfShards}},
		Meaning: "The mapping has another `sentAt`, `failedAt`, status column or status value than the relays' indexes were built for, " +
			"so published rows could be sent again, or new ones never.",
		Action: "Correct `spec.mapping`, or [confirm the change](../guides/tables.md#change-what-marks-a-row-as-published).",
	})
	SequenceRunsOut = define("SequenceRunsOut", Row{
		Dependency: Schema, Severity: Warning,
		Message: "80% of its ids are used, and the application's inserts will fail when they run out",
		Meaning: "The sequence behind the id or the ordering column has used 80% of [its range](../guides/tables.md#integer-ids), " +
			"which is limited by both the column's type and the sequence's maximum. Inserts fail when it runs out.",
	})
	StatementRefused = define("StatementRefused", Row{
		Dependency: Schema, Severity: Warning,
		Message: "PostgreSQL refuses a statement that relays need only for certain rows, retries, replays, retention or monitoring",
		Meaning: "A statement that publishing does not depend on, such as one for retention, fails in a [trial run](findings.md#trials). " +
			"The finding includes the server's error.",
	}, Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "PostgreSQL refuses a statement of the relays on table {affectedTable}, " +
			"perhaps because of a trigger, a rule or a missing grant: " +
			"relayfleet schema check and the relays' log show the error",
		Meaning: "PostgreSQL rejects a claim or a settle, in use or in a [trial run](findings.md#trials). " +
			"Typical causes are a trigger, a rule or a function that the role may not execute. The finding includes the server's error.",
		Action: "Run `relayfleet schema check`.",
	})
	StandbyMissing = define("StandbyMissing", Row{
		Dependency: Schema, Severity: Warning,
		Message: "commits are waiting for a synchronous standby",
		Meaning: "Commits are waiting for a [synchronous standby](findings.md#a-missing-standby), " +
			"but the relays' own commits are not affected.",
	}, Row{
		Dependency: Database, Severity: Blocking, Recovery: Outage,
		Message: "commits{ofSessions} wait for a synchronous standby of the database: " +
			"bring the standby back, or remove it from synchronous_standby_names",
		Meaning: "A relay's commit is waiting for a [synchronous standby](findings.md#a-missing-standby) that is down or not responding.",
		Action: "Bring the standby back or remove it from `synchronous_standby_names`, and the relays resume on their own. " +
			"Do not cancel the [waiting sessions](findings.md#a-missing-standby).",
	})
	ForeignKeyCascades = define("ForeignKeyCascades", Row{
		Dependency: Schema, Severity: Warning,
		Message: "a foreign key can delete or change its events before they are published",
		Meaning: "A [foreign key](../guides/tables.md#foreign-keys) of the table or a partition has ON DELETE CASCADE, " +
			"or an action that changes a column of the event. An event that is still waiting is then lost or altered.",
	})
	DefaultGrants = define("DefaultGrants", Row{
		Dependency: Schema, Severity: Warning,
		Message: "default privileges let roles other than the application's read or write it",
		Meaning: "`ALTER DEFAULT PRIVILEGES` lets [another role](findings.md#default-grants) read or write the outbox, " +
			"its partitions or the relays' own tables.",
	})
	TableSubscribed = define("TableSubscribed", Row{
		Dependency: Schema, Severity: Warning,
		Message: "a logical replication subscription writes to it, so relays on the publisher may send the same events",
		Meaning: "A logical replication subscription writes to the table, a parent or a partition, or will once it is enabled. " +
			"If relays also serve the publisher's table, events are published twice without being counted as in doubt.",
	})
	ShardsLocked = define("ShardsLocked", Row{
		Dependency: Schema, Severity: Warning,
		Message: "a session that is not a relay holds shard locks, " +
			"or a session has locked the journal, so events in those shards are not published",
		Meaning: "A session other than a relay holds a shard's advisory lock, " +
			"or some session has [locked the journal](findings.md#a-locked-journal). " +
			"The finding identifies the session.",
	})
	SecondJournal = define("SecondJournal", Row{
		Dependency: Schema, Severity: Warning,
		Message: "there are two tables named relayfleet_journal, and relays use the one with the newest record for this outbox",
		Meaning: "An outbox with ExactlyOnce has [two journals](findings.md#a-second-journal), " +
			"one in its own schema and one in the schema `relayfleet`.",
	})
	Unlogged = define("Unlogged", Row{
		Dependency: Schema, Severity: Warning,
		Message: "it is UNLOGGED, so a crash of the database loses events",
		Meaning: "The table or a partition is UNLOGGED, so a crash or a failover empties it.",
	}, Row{
		Dependency: Schema, Severity: Blocking, Recovery: Misconfigured,
		Message: "the table relayfleet_journal is UNLOGGED, so a crash of the database would cause duplicates: " +
			"run the ALTER TABLE ... SET LOGGED that relayfleet schema check prints",
		Meaning: "`relayfleet_journal` is UNLOGGED, so a database crash would cause duplicates.",
		Action:  "Make the journal a logged table with `ALTER TABLE ... SET LOGGED`.",
	})
	KeySubjectUnused = define("KeySubjectUnused", Row{
		Dependency: Schema, Severity: Warning,
		Message: "its keys are sent without a schema, although the schema registry has a subject for them; " +
			"set spec.encoding.key to Avro or to Plain",
		Meaning: "The schema registry has the subject `TOPIC-key`, but `encoding.key` is not set. " +
			"Consumers may expect [Avro keys](../guides/from-debezium.md#converters), which also hash to different partitions. " +
			"Set the field to Avro, or to Plain to keep the keys as they are. Only running relays report this.",
	})
	ChildTables = define("ChildTables", Row{
		Dependency: Schema, Severity: Warning,
		Message: "other tables inherit from it, and their rows are published only if partitionKey is mapped",
		Meaning: "Other tables inherit from this one, and relays ignore their rows. Map `partitionKey` to publish them too.",
	})
	ManyPartitions = define("ManyPartitions", Row{
		Dependency: Schema, Severity: Warning,
		Message: "each claim reads many of its partitions, which loads the database",
		Meaning: "Each claim reads more than 32 [partitions](../guides/tables.md#partitioned-tables). " +
			"Run `VACUUM (TRUNCATE, INDEX_CLEANUP ON)` on the empty ones, or drop or detach old ones once they have no unpublished events.",
	})
	SequenceReused = define("SequenceReused", Row{
		Dependency: Schema, Severity: Warning,
		Message: "its sequence is below the ids of published rows, so inserts will fail when it reaches them",
		Meaning: "The sequence is below the ids of rows that are already published. " +
			"Ordering by key still holds, but inserts will fail when the sequence reaches those ids.",
	})
	SequenceUnverified = define("SequenceUnverified", Row{
		Dependency: Schema, Severity: Warning,
		Message: "relays cannot verify that its ordering column increases with every insert",
		Meaning: "Relays cannot verify that the ordering column increases with every insert, as ordering by key requires. " +
			"The role lacks SELECT on the sequence, the column's default wraps the sequence in an expression, " +
			"the increment is above 1, or [rows share a number](findings.md#repeated-numbers). " +
			"In the first two cases, the relays' work may also grow with dead rows.",
		Action: "Run `relayfleet schema apply --role` to grant SELECT on the sequence. `schema check` reports the other causes.",
	})
	SequenceCached = define("SequenceCached", Row{
		Dependency: Schema, Severity: Warning,
		Message: "its sequence has a CACHE above 1, which delays events by seconds",
		Meaning: "With `ordering.mode: None`, the sequence of the ordering column has a CACHE above 1. " +
			"Sessions then insert [rows with a low number](findings.md#rows-with-a-low-number), which wait for seconds. Give it `CACHE 1`.",
	})
	IndexLimitsKeys = define("IndexLimitsKeys", Row{
		Dependency: Schema, Severity: Warning,
		Message: "an index rejects the INSERT of a long key",
		InRows:  "An index on the key itself rejects [long keys](presets.md#long-keys).",
	})
	RowsWithoutLease = define("RowsWithoutLease", Row{
		Dependency: Schema, Severity: Warning,
		Message: "some claimed rows have no lease, so no relay picks them up",
		InRows: "Some claimed rows have no lease, so they are never claimed again. " +
			"[Give them a lease](../guides/existing-tables-recipes.md#rows-that-the-old-publisher-had-claimed).",
	})
	RowsWithoutDueTime = define("RowsWithoutDueTime", Row{
		Dependency: Schema, Severity: Warning,
		Message: "some rows have a zero time such as the year 1 in their sentAt column, or lack a due time, so no relay picks them up",
		Meaning: "Some of the 100 rows with the highest ids have a zero timestamp, such as the year 1, in `sent_at`, " +
			"so relays treat them as published. The check can [miss other rows](findings.md#rows-that-no-relay-will-claim).",
		InRows: "Some waiting rows have a NULL due time, so they are never claimed. " +
			"Run the UPDATE that the finding prints, and make `next_attempt_at` NOT NULL.",
	})
	RowsVanish = define("RowsVanish", Row{
		Dependency: Schema, Severity: Warning,
		Message: "rows are deleted before a relay can claim them",
		Meaning: "Rows are deleted before a relay can claim them, " +
			"typically by a CDC outbox library that inserts and deletes in one transaction. " +
			"It takes two checks to [detect this](findings.md#rows-that-no-relay-will-claim), so `schema check` needs `--watch`.",
	})
	IndexMissing = define("IndexMissing", Row{
		Dependency: Schema, Severity: Warning,
		Message: "an index is missing, perhaps dropped by an ORM whose model does not declare it",
		Meaning: "An index is missing, so a statement gets slower as the table grows. " +
			"With ordering by key, claims can time out at 20,000 waiting rows, which stops publishing.",
	})
	IndexInvalid = define("IndexInvalid", Row{
		Dependency: Schema, Severity: Warning,
		Message: "an index is invalid, because its build has failed or is still running",
		Meaning: "A `CREATE INDEX CONCURRENTLY` has failed or is still running.",
	})
	IndexDifferent = define("IndexDifferent", Row{
		Dependency: Schema, Severity: Warning,
		Message: "an index is not defined the way that relays need it; " +
			"if the key or the ordering mode has changed, relayfleet schema apply builds the right one",
		Meaning: "An index has the expected name, but different columns or a different predicate. " +
			"An equivalent index under another name is fine. " +
			"If the index was [built for another key or ordering mode](../guides/tables.md#change-the-key), " +
			"`schema apply` builds a second one, and leaves it to you to drop the first.",
	})
	PlanUnsuitable = define("PlanUnsuitable", Row{
		Dependency: Schema, Severity: Warning,
		Message: "the planner does not use the indexes",
		Meaning: "The indexes exist, but EXPLAIN shows that a relay's statement uses a scan or a sort whose cost grows with the table.",
	})
	OldSnapshot = define("OldSnapshot", Row{
		Dependency: Schema, Severity: Warning,
		Message: "an old transaction, a replication slot or a standby keeps VACUUM from removing dead rows",
		Meaning: "A session, a prepared transaction, " +
			"a replication slot or a standby with `hot_standby_feedback` has held back VACUUM for 100,000 " +
			"transactions or five minutes. The finding identifies it without showing its query. " +
			"Without `pg_read_all_stats`, the age is given only in transactions.",
	})
	AutovacuumSlow = define("AutovacuumSlow", Row{
		Dependency: Schema, Severity: Warning,
		Message: "autovacuum does not run often enough",
		Meaning: "Autovacuum is off for the table, or its threshold is so high that dead rows slow down claims. " +
			"Apply the [recommended settings](../guides/tables.md#autovacuum).",
	})
	AuditTableMissing = define("AuditTableMissing", Row{
		Dependency: Schema, Severity: Warning,
		Message: "the audit table for replays is missing or not accessible, so FAILED events cannot be replayed; " +
			"if an ORM drops it, use schema apply --own-schema and exclude the schema relayfleet from generated migrations",
		Meaning: "FAILED events cannot be [replayed](../operations/failed-events.md), " +
			"because `relayfleet_replay` is missing, the role lacks SELECT or INSERT on it, " +
			"or row-level security restricts its access.",
	}, Row{
		Dependency: Replay, Recovery: NeedsUser,
		Message: "schema {schema} has no table relayfleet_replay, " +
			"which records what was replayed, or the relays' role lacks SELECT or INSERT on it: " +
			"run relayfleet schema apply with --role, and the replay continues",
		Meaning: "Stalled: the table `relayfleet_replay` or a grant on it is missing.",
		Action:  "Run `relayfleet schema apply` with `--role`, and the replay continues.",
	})
	DestinationTableMissing = define("DestinationTableMissing", Row{
		Dependency: Schema, Severity: Warning,
		Message: "the table relayfleet_destination is missing or not writable, so the destination is not protected",
		Meaning: "`destination.protect` is set, but `relayfleet_destination` is missing or the role cannot write to it. " +
			"The fleet keeps publishing without [protecting its destination](../guides/destination.md).",
	})
	UpdateTriggers = define("UpdateTriggers", Row{
		Dependency: Schema, Severity: Warning,
		Message: "row triggers fire whenever relays update a row",
		Meaning: "Row-level triggers fire whenever relays update a row. " +
			"INSERT triggers, statement triggers and triggers on columns that relays do not write are not reported.",
	})
	ForeignKeys = define("ForeignKeys", Row{
		Dependency: Schema, Severity: Warning,
		Message: "foreign keys reference it, so retention deletes nothing",
		Meaning: "The retention policy is Delete, but other tables reference this one. Published rows are marked as sent and kept.",
	})
	RowsKept = define("RowsKept", Row{
		Dependency: Schema, Severity: Warning,
		Message: "a trigger, rule or policy may keep published rows from being deleted",
		Meaning: "A trigger, rule or policy may prevent rows from being deleted, in which case they are marked as sent and kept. " +
			"The same happens when a DELETE trigger fails, but that produces no finding. " +
			"A row that can be neither deleted nor marked turns [Publishing](conditions.md#publishing) False.",
	})
	DeleteDenied = define("DeleteDenied", Row{
		Dependency: Schema, Severity: Warning,
		Message: "DELETE is not granted, so retention deletes nothing",
		Meaning: "The retention policy is Delete, but the role lacks the DELETE privilege.",
	})
	AsynchronousCommit = define("AsynchronousCommit", Row{
		Dependency: Schema, Severity: Warning,
		Message: "synchronous_commit is off, so a crash of the database can lose recent commits",
		Meaning: "`synchronous_commit` is off, so a server crash can lose a commit whose event has already been published.",
		InRows:  "A server crash can lose the most recent outcomes, and those events are published again. Claims stay durable.",
	})
	ColumnsNullable = define("ColumnsNullable", Row{
		Dependency: Schema, Severity: Warning,
		Message: "some columns that relays depend on allow NULL",
		Meaning: "The event id column allows NULL, and relays reject a row without an event id.",
		InRows: "The finding also covers the status, the due time and the counters. " +
			"A row without a status or due time is never claimed. A NULL counter starts at 0.",
	})
	LeaseUnchecked = define("LeaseUnchecked", Row{
		Dependency: Schema, Severity: Warning,
		Message: "no CHECK requires a lease on claimed rows",
		InRows:  "No validated CHECK requires a lease on claimed rows.",
	})
	FailedUnchecked = define("FailedUnchecked", Row{
		Dependency: Schema, Severity: Warning,
		Message: "no CHECK requires failed_at on FAILED rows",
		InRows:  "No validated CHECK requires `failed_at` on FAILED rows.",
	})
	StrayLeases = define("StrayLeases", Row{
		Dependency: Schema, Severity: Warning,
		Message: "some waiting rows have a lease, which suggests that another program writes to it",
		InRows:  "Some waiting rows have a lease. This is harmless, but it suggests that another program writes to the table.",
	})
	VirtualKey = define("VirtualKey", Row{
		Dependency: Schema, Severity: Warning,
		Message: "the key is a virtual generated column, which makes claims more expensive",
		Meaning: "The key is a virtual generated column, so ordering by key has to index its expression. " +
			"A STORED column makes claims cheaper.",
	})
	SearchPathWritable = define("SearchPathWritable", Row{
		Dependency: Schema, Severity: Warning,
		Message: "other roles can create objects on the search path of the relay role",
		Meaning: "A role unrelated to the table's owner can create objects on the relay role's search path. " +
			"It owns one of those schemas, has CREATE on one, or can create one that does not exist yet, such as `\"$user\"`. " +
			"Its functions and operators could then replace built-in ones in the statements of relays and `schema apply`. " +
			"The check prints a REVOKE, which you have to run yourself.",
	})
)

// RelaysPoll says that relays cannot use the wake-up trigger. It is only an Info finding, so no
// report carries it.
var RelaysPoll = define("RelaysPoll", Row{
	Dependency: Schema, Severity: Info,
	Meaning: "With `wakeUp.mode: Auto`, relays poll because they cannot use the [trigger](../guides/tables.md#notifications). " +
		"The finding says why: " +
		"the trigger is missing or disabled, `database.pooling` is Transaction, " +
		"`max_prepared_transactions` is above 0, `synchronous_standby_names` is set, " +
		"relays connect through a Unix socket, the notification queue is filling up, or a writer's role has a `lock_timeout`.",
})

// VacuumTruncates says that autovacuum may truncate a table. It is only an Info finding, because
// that is PostgreSQL's default, which a table made with the user's own DDL has.
var VacuumTruncates = define("VacuumTruncates", Row{
	Dependency: Schema, Severity: Info,
	Meaning: "The table, a partition, `relayfleet_journal` or `relayfleet_crashes` lacks `vacuum_truncate = false`, " +
		"so autovacuum can [cancel a dump on a standby](../operations/database.md#truncation). `schema apply` sets the option.",
})

// IsAboutNeededIndex says whether the code is a warning that relays lack one of their indexes.
func (c Code) IsAboutNeededIndex() bool {
	return c == IndexMissing || c == IndexInvalid || c == IndexDifferent
}

// IsAboutUnclaimableRows says whether the code is a warning of committed events that no relay will
// ever claim.
func (c Code) IsAboutUnclaimableRows() bool {
	return c == RowsWithoutLease || c == RowsWithoutDueTime || c == RowsVanish
}

// IndexOutdated is no warning, because relays with the previous settings may still need the index.
var IndexOutdated = define("IndexOutdated", Row{
	Dependency: Schema, Severity: Info,
	Meaning: "Some of the relays' indexes were [built for another key or ordering mode](../guides/tables.md#change-the-key), " +
		"and their replacements exist. The finding has the statements that drop them after the rollout.",
})
