package problem

// These are the signs from which a relay concludes that its fleet is not publishing, the most
// informative first. The operator adds the likely cause to their Message.
var (
	RowsHidden = define("RowsHidden", Row{
		Dependency: Publishing,
		Message:    "row security may hide events from the relays",
		Meaning:    "Row-level security may be hiding events from the relays.",
		Action:     "Give the role a `USING (true)` policy, or BYPASSRLS.",
	})
	ShardWithoutOwner = define("ShardWithoutOwner", Row{
		Dependency: Publishing,
		Message:    "a shard has had no working owner for longer than a lease",
		Meaning:    "A shard has had no working owner for longer than a lease.",
		Action: "End the session that holds the shard's advisory lock. " +
			"If you use a pooler in session mode, have it reset sessions with DISCARD ALL.",
	})
	RowsNotServed = define("RowsNotServed", Row{
		Dependency: Publishing,
		Message:    "events are due but are not being published",
		Meaning: "An eligible row has been waiting for 30 s, " +
			"or rows are waiting while a session [locks the journal](findings.md#a-locked-journal). " +
			"The message gives the likely cause, or identifies the session.",
		Action: "If a session has locked the journal, end its transaction, " +
			"unless its commit is [waiting for a standby](findings.md#a-missing-standby). " +
			"Otherwise run [`relayfleet schema check`](../operations/troubleshooting.md#4-check-the-table), which prints the fix.",
	})
	// TableUnusable has no Action of its own. The resource's status shows the underlying problem,
	// such as an unreachable database, with that problem's advice.
	TableUnusable = define("TableUnusable", Row{
		Dependency: Publishing,
		Message:    "the relays cannot use the table",
		Meaning:    "This relay can neither claim nor probe. Other relays may still publish.",
	})
)

// TopicUnavailable is the cause of RowsNotServed while partitions or topics refuse records. It has
// no Row with a fixed message, because its message is built from Report.RefusingTopics.
var TopicUnavailable Code = "TopicUnavailable"

// The problems of notifications. Relays fall back to polling, so only latency suffers.
var (
	NotHeard = define("NotHeard", Row{
		Dependency: Notifications,
		Message: "relays do not receive notifications on {channel} and poll the table instead: their logs say why; " +
			"if this persists while DatabaseReachable is True, check that the connection bypasses poolers",
		Meaning: "[Notifications do not reach](findings.md#missing-notifications) the relays.",
		Action:  "Connect to the primary directly, without a pooler.",
	})
	NotAnnounced = define("NotAnnounced", Row{
		Dependency: Notifications,
		Message: "new rows arrive without a notification on {channel}, so relays poll the table instead: " +
			"create the trigger that notifies it, or correct spec.wakeUp.channel",
		Meaning: "New rows arrive without a notification.",
		Action:  "Create the [trigger](../guides/tables.md#your-own-trigger), or correct `wakeUp.channel`.",
	})
)

// The problems of the trace collector. Spans are lost, but events are still published.
var (
	CollectorLoginRefused = define("CollectorLoginRefused", Row{
		Dependency: Collector,
		Message: "the collector refuses the relays' login, so spans are lost, although events are still published: " +
			"check spec.tracing.collector.authentication and its Secret",
		Meaning: "The collector responds with 401 or 403.",
		Action:  "Correct `tracing.collector.authentication` or its Secret, which the relays reload automatically.",
	})
	CollectorFailed = define("CollectorFailed", Row{
		Dependency: Collector,
		Message:    "the relays cannot export spans, although events are still published: their logs say why",
		Variants:   collectorVariants(),
		Meaning:    "Three exports in a row have failed for another reason, such as a network or TLS error or a missing Secret.",
		Action:     "Check that the collector is running, and that `tracing.collector.url` is its OTLP/HTTP endpoint.",
	})
)

// TableBlocked is the cause of RowsNotServed while one event holds up all others, in ordering mode
// Table. It has no Row, because the operator explains this from the sample of the backlog.
var TableBlocked Code = "TableBlocked"
