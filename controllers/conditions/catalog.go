package conditions

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Catalog lists every condition of an OutboxRelay with its reasons. Metrics, events and
// docs/reference/conditions.md are derived from it. Reasons that relays report come from package
// problem. After a change, run
//
//	go test ./controllers/conditions -run TestConditionsPageIsCurrent -rewrite
var Catalog = []Condition{
	{
		Name: v1beta1.ConditionReady, Healthy: "True",
		Summary: "Ready is True when the resource is configured, its credentials work and a relay is running. " +
			"Once the relays have started, it stays True during a backlog or an outage of the database or the broker. " +
			"When it is False, its reason may also come from Stalled, Reconciling, " +
			"DatabaseReachable, SchemaValid, TableOwned, BrokerReachable or SchemaRegistryReachable.",
		Reasons: []Reason{
			{
				ReasonRelaysRunning, "True",
				"At least one relay is ready.",
				"Nothing, unless the message mentions refused pods or a paused rollout.",
			},
			{ReasonSuspended, "True", "`spec.suspend` is true.", "Set it to false to resume publishing."},
			{
				ReasonRelaysNotReady, "False",
				"No relay is ready yet.",
				"Wait a minute, then check the pods' events for image, node or volume problems.",
			},
			{
				ReasonPodsRefused, "False",
				"The cluster refuses to create pods.",
				"Raise the quota or comply with the policy named in the message.",
			},
		},
	},
	{
		Name: v1beta1.ConditionStalled, Present: "only when True",
		Summary: "The resource needs a fix from you, and recovers on its own once you have made it. " +
			"Running relays go on, unless the problem stops them too, as a missing table does.\n\n" +
			"A problem that waiting will not solve, such as a missing Secret, " +
			"table or topic, also makes the resource Stalled after a minute. " +
			"You will find those reasons under Provisioned, DatabaseReachable, SchemaValid, BrokerReachable or SchemaRegistryReachable.",
		Reasons: append([]Reason{
			{
				ReasonForeignObject, "True",
				"An object already has the name that the operator needs. " +
					"It cannot be [adopted](../operations/restore.md), because it has another controller or lacks the operator's labels.",
				"Delete or rename that object, or rename the resource.",
			},
			{
				ReasonChildRejected, "True",
				"One of the fleet's objects or the namespace's Lease was rejected by validation, " +
					"a quota, an admission policy or a webhook. " +
					"A policy that rejects every write to the Deployment also blocks `suspend`.",
				"Raise the quota, comply with the policy, or correct the field quoted in the message, which is usually under `spec.pod`. " +
					"The operator retries within a minute. If a policy requires labels or annotations, " +
					"[set them](../operations/install.md#labels-and-annotations) in `spec.commonMetadata`.",
			},
			{
				ReasonUndecodable, "True",
				"The stored resource has a value that this version of the operator cannot read. " +
					"It ignores the whole spec, including `suspend`, and reports only Ready and Stalled.",
				"Correct or remove the value named in the message.",
			},
			{
				ReasonSettingsInvalid, "True",
				"The spec translates into invalid relay settings, usually because a field contradicts `mapping` or its preset. " +
					"Running relays keep their previous settings and are still scaled, " +
					"but a new or suspended fleet does not start, and neither does a replay.",
				"Correct the fields named in the message. `relayfleet validate` catches these mistakes before you apply a file.",
			},
			{
				ReasonPodMonitorUnknown, "True",
				"`podMonitor.mode` is Create, but the PodMonitor CRD is not installed. " +
					"If you remove the CRD, the operator notices within ten minutes.",
				"Install the Prometheus operator, or remove `spec.podMonitor`.",
			},
			{
				ReasonImageTooOld, "True",
				"The relay image does not support a field in the spec. Running relays keep their previous settings.",
				"Update `spec.image`, unset it to use the operator's image, or remove the field named in the message.",
			},
			{
				ReasonRolloutStuck, "True",
				"No new relay has become ready for ten minutes, and there is no outage to explain it.",
				"Check the newest pods' events for image, node or volume problems.",
			},
			{
				ReasonTooManyFleets, "True",
				"The namespace already has as many OutboxRelays as the operator allows.",
				"Delete another OutboxRelay, or raise `--max-relays-per-namespace`.",
			},
			{
				ReasonCloudRoleForbidden, "True",
				"The spec requests a cloud role, but the operator runs with `--forbid-cloud-roles`.",
				"Remove `spec.serviceAccount`, `identity.azure` and `identity.google`. " +
					"For AWS, an administrator can [bind the role](../guides/aws-iam.md#give-the-pods-a-role).",
			},
		}, reasonsThatNeedAUser()...),
	},
	{
		Name: v1beta1.ConditionReconciling, Present: "only when True, never with Stalled",
		Summary: "The operator is applying a change. The reason may also come from Provisioned.",
		Reasons: []Reason{
			{
				ReasonRolloutInProgress, "True",
				"New relays are replacing the old ones, each of which stops only after a new one is ready.",
				"Wait. If this persists, check why the newest pods do not start.",
			},
			{
				ReasonRolloutPaused, "True",
				"A change is waiting because of `kubectl rollout pause`. Scaling and `suspend` still work.",
				"Run `kubectl rollout resume` on the Deployment.",
			},
			reasonOf(problem.Ownership.Row(problem.RelaysOfBefore), "True"),
			{ReasonPodsRefused, "True", "The cluster refuses to create new pods. The old relays keep running.", "See [Ready](#ready)."},
			{
				ReasonSuspending, "True",
				"The relays are releasing their claims and stopping.",
				"Wait. This takes at most one lease plus 15 s.",
			},
			{
				ReasonChildTerminating, "True",
				"Kubernetes is still deleting the namespace, or an object from an earlier resource with the same name.",
				"Wait. If this persists, look for a finalizer on that object.",
			},
			{
				ReasonRetrying, "True",
				"The API server did not respond, or rejected a request.",
				"Read the error in the message or in the operator's log.",
			},
		},
	},
	{
		Name: v1beta1.ConditionAvailable, Healthy: "True",
		Summary: "Available is True when a relay is ready to publish.",
		Reasons: []Reason{
			{ReasonRelaysRunning, "True", "At least one relay is ready.", ""},
			{
				ReasonRelaysMissing, "True",
				"Warning: fewer relays have been ready than the operator wants for five minutes, or the cluster refuses their pods.",
				"Remove the obstacle in the message, such as a quota or full nodes.",
			},
			{ReasonSuspended, "True", "`spec.suspend` is true.", ""},
			{
				ReasonRelaysNotReady, "False",
				"No relay is ready, so nothing is published.",
				"Check the pods of the Deployment named in the message.",
			},
			{
				ReasonUnmanagedRelays, "Unknown",
				"None of the fleet's relays is ready, but a relay pod with the fleet's name is running outside its Deployment.",
				"Delete the pod named in the message, or its owner.",
			},
			{
				ReasonWaitingForRelays, "Unknown",
				"The Deployment does not exist yet.",
				"See [Stalled](#stalled) and [Reconciling](#reconciling).",
			},
		},
	},
	{
		Name: v1beta1.ConditionProvisioned, Healthy: "True", Present: "with `spec.provision`",
		Summary: "This is the result of the Job `NAME-provision`, which [creates the table and the topic](../guides/provision.md). " +
			"No new relay starts until the Job has succeeded, but existing ones keep running. " +
			"If it fails, the operator runs it again within two minutes. " +
			"The reason may also come from DatabaseReachable, SchemaValid or BrokerReachable.",
		Reasons: []Reason{
			{ReasonProvisioned, "True", "The Job has succeeded. The message warns if the relays still lack an index.", ""},
			{
				ReasonProvisioning, "False",
				"The Job is running. Building an index on a large table can take a while.",
				"Wait. If this persists, read the Job's log.",
			},
			{
				ReasonExistingRows, "False",
				"The table contains rows that may already have been published.",
				"If the table is new to relays, map any column that marks published rows, " +
					"and only then set `provision.table.existingRows` for the [unmarked rows](../guides/tables.md#existing-rows). " +
					"If relays have served it, [leave the mapping alone](../guides/migrations-recovery.md), and follow the message.",
			},
			{
				string(problem.DestinationProtected), "False",
				"The table or topic does not exist, and this fleet or another one has already published using a different name.",
				"If the message names another fleet and this one is a copy of it, give the copy a table of its own. " +
					"Otherwise correct the name. " +
					"Copy `destination.replaces` from the message only if you mean to " +
					"[replace the table or topic](../guides/destination.md#change-a-fleets-topic-or-table).",
			},
			{
				ReasonProvisionFailed, "False",
				"The database or the broker rejected a change, " +
					"or the topic already exists with [a single replica](../guides/provision.md#a-topic-that-already-exists).",
				"Follow the advice in the message, and read the Job's log.",
			},
			{
				ReasonPodPending, "False",
				"The Job's pod is not starting. The fleet is Stalled after ten minutes without a node, or 90 s after the pod has got one.",
				"Check the pod's events for image, node or volume problems.",
			},
			{ReasonPodsRefused, "False", "The cluster refuses to create the Job's pod.", "See [Ready](#ready)."},
			{ReasonSuspended, "Unknown", "`spec.suspend` is true, so no Job starts.", ""},
		},
	},
	{
		Name: v1beta1.ConditionDatabaseReachable, Healthy: "True", Events: true,
		Summary: "This condition turns False as soon as any relay reports a database problem. " +
			"If only some relays are affected, the message says so.",
		Reasons: append([]Reason{
			{ReasonReachable, "True", "The relays can use the database.", ""},
			refusedCredentials(ReasonDatabaseCredentialsRefused),
			{
				ReasonNewConnectionsFail, "True",
				"Warning: relays work on their open sessions, " +
					"but one has [failed to open another](../guides/connections.md#when-the-server-refuses-new-connections).",
				"If the server is in a [smart shutdown](../operations/database.md#smart-shutdown), finish it with a fast one. " +
					"Otherwise start from the step in the message. A relay that restarts meanwhile may be unable to connect.",
			},
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [BacklogKnown](#backlogknown)."},
		}, reasonsOf(append(problem.Database.Rows(), problem.Unknown))...),
	},
	{
		Name: v1beta1.ConditionSchemaValid, Healthy: "True", Events: true,
		Summary: "This is the result of the schema check. Even when it is True, the message may list [warnings](findings.md#warnings).",
		Reasons: append([]Reason{
			{
				ReasonValid, "True",
				"The table can serve as an outbox.",
				"If there are warnings, `relayfleet schema check` prints the fixes, and `relayfleet schema apply` adds what is missing.",
			},
			{
				ReasonIndexesMissing, "True",
				"Warning: an index that relays need is missing, invalid or different, " +
					"so a large backlog can make their statements time out.",
				"Build the indexes with `relayfleet schema apply`, or with the SQL that `relayfleet schema check` prints. " +
					RebuildIndexAction + " The warning clears within about five minutes.",
			},
			{
				ReasonMarkUnconfirmed, "True",
				"Warning: the mapping and the table's indexes disagree about which rows have been sent, " +
					"so new events may never be sent. Retention pauses if it could delete them.",
				"Correct `spec.mapping`, or [confirm the change](../guides/tables.md#change-what-marks-a-row-as-published).",
			},
			{
				ReasonRowsUnclaimable, "True",
				"Warning: the application may be committing events that " +
					"[no relay will claim](findings.md#rows-that-no-relay-will-claim), " +
					"and the backlog does not count them. The message begins with the finding.",
				"Follow the [runbook](../operations/alerts.md#relayfleetrowsnobodytakes), which tells harmless cases from lost events, " +
					"and releases the rows that are still in the table.",
			},
			{ReasonNotReported, "Unknown", "No relay has checked the table yet.", "See [DatabaseReachable](#databasereachable)."},
		}, reasonsOf(append(problem.Schema.Rows(), problem.Unknown))...),
	},
	{
		Name: v1beta1.ConditionTableOwned, Healthy: "True", Events: true,
		Summary: "Only one fleet at a time can work on a table and its partitions, " +
			"since two would split the events between their destinations. " +
			"Ownership is decided in the database, so it holds across namespaces and clusters.\n\n" +
			"A second fleet keeps one relay on standby, " +
			"which takes over 30 s after the owner's last relay has stopped, even if the owner was only suspended. " +
			"If the owner [protects its destination](../guides/destination.md), a fleet with a different destination cannot take over.",
		Reasons: []Reason{
			{ReasonOwned, "True", "No other fleet works on the table.", ""},
			{
				ReasonRivalWaiting, "True",
				"Warning: another fleet, named in the message, is waiting for this table.",
				"Delete or suspend that fleet, or correct its table.",
			},
			{
				ReasonDestinationUnprotected, "True",
				"Warning: `destination.protect` is true, but the relays cannot record the destination.",
				"Run `relayfleet schema apply` with `--role`.",
			},
			reasonOf(problem.Ownership.Row(problem.TableOwnedBy), "False"),
			reasonOf(problem.Ownership.Row(problem.DestinationProtected), "False"),
			reasonOf(problem.Ownership.Row(problem.TableNotOwned), "Unknown"),
			{
				ReasonDestinationUnprotected, "Unknown",
				"The relays cannot record the destination, " +
					"and `database.pooling` is [Transaction](../guides/claims-in-rows.md#behind-a-pooler-in-transaction-mode).",
				"Run `relayfleet schema apply` with `--role`.",
			},
			{
				ReasonNotProven, "Unknown",
				"`database.pooling` is [Transaction](../guides/claims-in-rows.md#behind-a-pooler-in-transaction-mode), " +
					"so no session can hold the ownership lock.",
				"Make sure that no other fleet uses the table.",
			},
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [DatabaseReachable](#databasereachable)."},
		},
	},
	{
		Name: v1beta1.ConditionBrokerReachable, Healthy: "True", Events: true,
		Summary: "This condition turns False as soon as any relay reports a problem with the broker or the topic.\n\n" +
			"If some rows have a wrong topic while other topics are working, it stays True with a warning. " +
			"Other topics count as working if the fleet has published an event in the last minute, " +
			"or if no row has been inserted since it last published. " +
			"The message can go on listing a wrong topic for up to `retry.maxBackoffSeconds` after its last row is gone.",
		Reasons: append([]Reason{
			{ReasonReachable, "True", "The relays can publish.", ""},
			refusedCredentials(ReasonBrokerCredentialsRefused),
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [BacklogKnown](#backlogknown)."},
			{
				ReasonTopicUnavailable, "True",
				"Warning: some rows have a topic that is missing or forbidden. They are retried, and other topics are working. " +
					"In ordering mode Key, later events with the same key are blocked, whatever their topic.",
				topicAction,
			},
			{
				ReasonTopicUnavailable, "False",
				"The topics or partitions in the message do not accept records. " +
					"This is more than a warning because `spec.topic` is affected, there is an outage, or no other topic is working.",
				topicAction,
			},
		}, reasonsOf(append(problem.Broker.Rows(), problem.Unknown))...),
	},
	{
		Name: v1beta1.ConditionSchemaRegistryReachable, Healthy: "True", Events: true, Present: "with `spec.schemaRegistry`",
		Summary: "This condition turns False as soon as any relay cannot read a schema. " +
			"Running relays keep publishing events whose [schema is cached](../guides/schema-registry.md#outages). " +
			"Other events wait, and new relays do not become ready.",
		Reasons: append([]Reason{
			{ReasonReachable, "True", "The relays can read schemas.", ""},
			refusedCredentials(ReasonRegistryCredentialsRefused),
			{
				ReasonVersionNotPinned, "True",
				"Warning: with `avroInput: Binary`, the events of `spec.topic` wait as soon as its subject has a second version.",
				"[Pin the version](../guides/schema-registry.md#change-a-schema) that the application writes.",
			},
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [BacklogKnown](#backlogknown)."},
		}, reasonsOf(append(problem.Registry.Rows(), problem.Unknown))...),
	},
	{
		Name: v1beta1.ConditionPublishing, Healthy: "True", Events: true,
		Summary: "Each relay probes the table every 10 s, independently of its claims, " +
			"so this condition turns False within a minute when publishing stops. " +
			"If a dependency is the cause, the reason comes from DatabaseReachable, " +
			"SchemaValid, TableOwned, BrokerReachable or SchemaRegistryReachable.",
		Reasons: append([]Reason{
			{ReasonProgressing, "True", "No eligible row is waiting, or the backlog is draining.", ""},
			{
				ReasonNotReported, "Unknown",
				"No relay has reported a result yet.",
				"See [BacklogKnown](#backlogknown).",
			},
			{ReasonSuspended, "Unknown", "`spec.suspend` is true.", ""},
			{
				ReasonTopicUnavailable, "False",
				"An eligible row has been waiting for 30 s while the partitions in the message do not accept records. " +
					"With ExactlyOnce, they can [hold back other keys](messages.md#a-partition-or-a-topic-is-out). " +
					"With `ordering.mode: Table`, they hold back all events, as does a missing or forbidden topic.",
				"Give the partitions a leader and enough replicas in sync.",
			},
			{
				ReasonEventsFailed, "False",
				"With `ordering.mode: Table`, all events wait behind the FAILED row in the message.",
				"[Replay or discard it](../operations/failed-events.md).",
			},
			{
				ReasonBlockedByRetries, "False",
				"With `ordering.mode: Table`, all events wait behind a retry, and the oldest is at least 30 s old.",
				"[Find the event in the logs](../operations/troubleshooting.md#3-if-the-list-is-empty-look-for-a-retry).",
			},
			{
				ReasonCauseUnknown, "False",
				"An eligible row has been waiting for 30 s for no known reason.",
				"Look for locked rows, a slow broker and errors in the relays' logs.",
			},
		}, reasonsOf(problem.Publishing.Rows())...),
	},
	{
		Name: v1beta1.ConditionBacklogKnown, Healthy: "True", Events: true,
		Summary: "While this condition is not True, the fleet keeps its size. " +
			"`status.backlog` then shows the last sample, so the real ages may be higher.",
		Reasons: []Reason{
			{ReasonSampled, "True", "A relay has sampled the backlog recently.", ""},
			{
				ReasonTableNotSampled, "False",
				"The relays respond, but report a problem with the table or the database, or have no sample 30 s after connecting.",
				"See [DatabaseReachable](#databasereachable) and [SchemaValid](#schemavalid).",
			},
			{
				ReasonNoRelayAnswers, "False",
				"Relays have been running for at least 30 s, but none of them responds to the operator.",
				"Follow the advice in the message. If the relays are ready, " +
					"check that your [network policies and service mesh](../operations/security.md#network) " +
					"let the operator reach them on port 8080.",
			},
			{ReasonWaitingForRelays, "Unknown", "The relays are still starting, or are restarting.", "See [Available](#available)."},
			{ReasonSuspended, "Unknown", "`spec.suspend` is true.", ""},
		},
	},
	{
		Name: v1beta1.ConditionBacklogWithinTarget, Healthy: "True", Events: true,
		Summary: "After turning False, this condition recovers when the backlog age has fallen to half of the target. " +
			"The age ignores events that are blocked by an earlier one.",
		Reasons: []Reason{
			{ReasonWithinTarget, "True", "No row has been due for longer than `scaling.targetBacklogAgeSeconds`.", ""},
			{
				ReasonBacklogOverTarget, "False",
				"A row has been due for longer than the target.",
				"Wait if the fleet is growing. Otherwise follow [the runbook](../operations/alerts.md#relayfleetbacklogovertarget).",
			},
			{
				ReasonCatchingUp, "False",
				"The backlog is over its target, but is draining as planned. " +
					"The message and `status.summary.drainSeconds` estimate when it clears.",
				"Wait. The fleet needs no more relays.",
			},
			{
				ReasonRateLimited, "False",
				"The backlog is over its target, " +
					"and the fleet is publishing as fast as its [rate limit](../guides/scaling.md#rate-limit) or a broker quota allows.",
				"Wait if the backlog is shrinking. Otherwise raise `maxEventsPerSecond` or the quota, because more relays do not help.",
			},
			{ReasonNotReported, "Unknown", "There is no recent sample.", "See [BacklogKnown](#backlogknown)."},
		},
	},
	{
		Name: v1beta1.ConditionBacklogOverLimit, Healthy: "False", Events: true, Present: "if `spec.backlog` sets a limit",
		Summary: "After turning True, this condition recovers when the backlog has fallen to 90% of the limit.",
		Reasons: []Reason{
			{ReasonWithinLimits, "False", "The backlog is within `spec.backlog`.", ""},
			{
				ReasonTooManyRows, "True",
				"The number of eligible and blocked rows exceeds `backlog.limitRows`. Counts of 10,000 or more are estimates.",
				"Check the other conditions for the cause.",
			},
			{
				ReasonTableTooLarge, "True", "The table is larger than `backlog.limitBytes`.",
				"Delete published rows with `retention`, and check that VACUUM is not blocked. " +
					"The files do not shrink after a backlog, " +
					"so you may have to [reclaim the space](../operations/database.md#get-the-space-back).",
			},
			{
				ReasonCountingStops, "Unknown",
				"The relays stop counting below `limitRows`, and their query that estimates the rest has failed.",
				"Each sample tries again. If this persists, lower `limitRows`, or use `limitBytes`.",
			},
			{ReasonNotReported, "Unknown", "There is no recent sample.", "See [BacklogKnown](#backlogknown)."},
		},
	},
	{
		Name: v1beta1.ConditionFailedEvents, Healthy: "False", Events: true,
		Summary: "A FAILED event stays in the table until you replay or discard it.",
		Reasons: []Reason{
			{ReasonNoFailedEvents, "False", "No row is FAILED.", ""},
			{
				ReasonNotRecorded, "False",
				"The table's status column has [no FAILED value](../guides/claims-in-rows.md#failed-events), " +
					"so rejected events are retried indefinitely.",
				"Monitor the backlog age instead.",
			},
			{
				ReasonEventsFailed, "True",
				"At least one row is FAILED. The message names the causes of the oldest ten.",
				"Fix the cause, then [replay or discard them](../operations/failed-events.md).",
			},
			{ReasonNotReported, "Unknown", "There is no recent sample.", "See [BacklogKnown](#backlogknown)."},
		},
	},
	{
		Name: v1beta1.ConditionScalingActive, Healthy: "True",
		Summary: "This condition shows whether the fleet can change its size. " +
			"`status.scaling.reason` explains [each decision](../guides/scaling.md#reasons).",
		Reasons: []Reason{
			{ReasonFollowingBacklog, "True", "The size follows the backlog, but does not grow with `ordering.mode: Table`.", ""},
			{ReasonManual, "True", "`spec.replicas` sets the size.", ""},
			{ReasonSuspended, "False", "`spec.suspend` is true.", ""},
			{
				string(scaling.DatabaseUnavailable), "False",
				"No relay can use the database, so adding more would not help.",
				"See [DatabaseReachable](#databasereachable).",
			},
			{
				string(scaling.BrokerUnavailable), "False",
				"No relay can use the broker or the schema registry, or events are waiting for a partition, so adding more would not help.",
				"See [BrokerReachable](#brokerreachable) and [SchemaRegistryReachable](#schemaregistryreachable).",
			},
			{
				string(scaling.TableOwnedBy), "False",
				"Another fleet owns the table, and one relay is on standby.",
				"See [TableOwned](#tableowned).",
			},
			{
				string(scaling.RelaysOfBefore), "False",
				"All relays are waiting for those with the previous configuration to stop.",
				"See [Reconciling](#reconciling).",
			},
			{
				string(scaling.CredentialsInvalid), "False",
				"Credentials are missing or rejected, so adding relays would not help.",
				"See [DatabaseReachable](#databasereachable) and [BrokerReachable](#brokerreachable).",
			},
			{
				string(scaling.SampleUnavailable), "Unknown",
				"The backlog is unknown, so the fleet keeps its size.",
				"See [BacklogKnown](#backlogknown).",
			},
		},
	},
	{
		Name:    v1beta1.ConditionScalingLimited,
		Summary: "This condition shows whether a limit overrides the recommended size. Both True and False are normal.",
		Reasons: []Reason{
			{ReasonWithinLimits, "False", "No limit applies.", ""},
			{string(scaling.LimitMin), "True", "Fewer relays would be enough.", "You can lower `scaling.minReplicas`."},
			{
				string(scaling.LimitMax), "True",
				"More relays may help, unless the database, the broker or the [link to it](../guides/sizing.md#bandwidth) is the limit.",
				"Raise `scaling.maxReplicas` if the backlog is too old.",
			},
			{
				string(scaling.LimitTableOwner), "True",
				"Another fleet owns the table, so only a standby relay runs.",
				"See [TableOwned](#tableowned).",
			},
			{
				string(scaling.LimitKeys), "True",
				"The backlog is concentrated in a few keys or shards, and only one relay at a time can work on each.",
				"Spread the load over more keys, or make relays faster.",
			},
			{
				string(scaling.LimitConnections), "True",
				"More relays would exceed `scaling.maxDatabaseConnections`.",
				"Raise the limit if the database has connections to spare.",
			},
			{
				string(scaling.LimitShards), "True",
				"A table has 32 shards, so at most 32 relays run, even if `minReplicas` or `replicas` is higher.",
				"Set 32 or fewer relays. For more throughput, use several tables.",
			},
			{
				string(scaling.LimitOperator), "True",
				"The recommended or requested size exceeds the operator's limit.",
				"Raise `--max-replicas`.",
			},
		},
	},
	{
		Name: v1beta1.ConditionLeaseSafe, Healthy: "True", Events: true,
		Summary: "This condition shows whether a slow batch can finish within the [lease](../concepts.md#lease). " +
			"A lease that is too short causes delays, and duplicates unless you use ExactlyOnce, but never loses an event. " +
			"The condition compares it with `status.lease.shortestSafeSeconds`, " +
			"as [Choose the lease and the batch size](../claim-loop.md#choose-the-lease-and-the-batch-size) explains.",
		Reasons: []Reason{
			{ReasonLeaseLongEnough, "True", "The lease covers the measured times.", ""},
			{
				ReasonLeaseTooShort, "False",
				"A slow batch can outlast the lease.",
				"Set `leaseDurationSeconds` to at least `status.lease.shortestSafeSeconds`, " +
					"or [speed up the slow step](../claim-loop.md#choose-the-lease-and-the-batch-size) that `status.lease` shows. " +
					"If sends are slow only while a backlog drains, the [link to the broker](../guides/sizing.md#bandwidth) may be full, " +
					"and then a longer lease does not help.",
			},
			{ReasonNotReported, "Unknown", "No relay has reported latencies yet.", ""},
		},
	},
	{
		Name: v1beta1.ConditionKeyOrderKept, Healthy: "True", Events: true, Present: "unless `ordering.mode` is None",
		Summary: "This condition shows whether consumers can rely on receiving each key's events in order.",
		Reasons: []Reason{
			{ReasonPartitionsUnchanged, "True", "No partition was added to the topic in the last hour.", ""},
			{
				ReasonPartitionsAdded, "False",
				"Partitions were added to the topic, so keys may have moved.",
				"Let consumers catch up before you rely on ordering again.",
			},
			{
				ReasonSequenceNotRising, "False",
				"The [ordering column](../guides/ordering.md#the-ordering-column) is not guaranteed to increase, so relays claim nothing.",
				"See [SchemaValid](#schemavalid).",
			},
			reasonOfWarning(problem.SequenceUnverified, "Unknown"),
			{
				ReasonTopicsOfRows, "Unknown",
				"Rows choose their own topics, and relays do not monitor the partition counts of those.",
				"Let consumers catch up when you add partitions.",
			},
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [BrokerReachable](#brokerreachable)."},
		},
	},
	{
		Name: v1beta1.ConditionNotificationsHeard, Healthy: "True", Events: true, Present: "with `wakeUp.mode: Notify`",
		Summary: "This condition affects only latency, because relays fall back to polling when notifications do not arrive.",
		Reasons: append([]Reason{
			{ReasonHeard, "True", "The relays are notified of new rows.", ""},
			{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [DatabaseReachable](#databasereachable)."},
		}, reasonsOf(problem.Notifications.Rows())...),
	},
	{
		Name: v1beta1.ConditionSpansExported, Healthy: "True", Events: true, Present: "with `spec.tracing.collector`",
		Summary: "This condition affects only traces, and events are published even while the collector is down. " +
			"It reflects each relay's last export, so it changes only when events carry a sampled trace context.",
		Reasons: append([]Reason{
			{ReasonExported, "True", "The collector accepts spans.", ""},
			refusedCredentials(ReasonCollectorCredentialsRefused),
			{ReasonNotReported, "Unknown", "No relay has exported a span yet.", ""},
		}, reasonsOf(problem.Collector.Rows())...),
	},
}

const topicAction = "Create the topic, grant access to it, or repair it. " +
	"If the name is a mistake, see [Rows with a wrong topic](../operations/failed-events.md#rows-with-a-wrong-topic)."

// ReplayReasons are the reasons of an OutboxReplay, with the status of its condition Ready.
var ReplayReasons = append([]Reason{
	{ReasonDryRun, "True", "The dry run has finished.", "Check `status.selected`, then set `execute: true`."},
	{
		ReasonReplayed, "True",
		"The replay is complete.",
		"If `status.pending` is above zero, check later that those events were published.",
	},
	{
		ReasonFailedAgain, "True",
		"The replay is complete, but `status.failedAgain` of its events are FAILED again.",
		"[Fix the cause](../operations/failed-events.md#fix-the-cause), and create a new OutboxReplay.",
	},
	{
		ReasonEventsChanged, "True",
		"The replay, discard or mark is complete, but `status.skipped` of the selected rows had changed since they were counted.",
		"Check in the [audit trail](../operations/failed-events.md#audit-trail) whether someone else has replayed or discarded them.",
	},
	{
		ReasonNoEvents, "True",
		"The replay, discard or mark has ended without changing a row, because no event matches its selection.",
		"If events are still FAILED, create a new OutboxReplay with " +
			"[another selection](../operations/failed-events.md#select-events-by-cause).",
	},
	{ReasonDiscarded, "True", "The discard is complete.", ""},
	{
		ReasonMarkedFailed, "True",
		"The waiting rows of the selected topics have been marked FAILED.",
		"[Correct or discard those rows](../operations/failed-events.md#rows-with-a-wrong-topic).",
	},
	{
		ReasonRelayMissing, "False",
		"The OutboxRelay does not exist.",
		"Create the OutboxRelay, or create another replay with the right name.",
	},
	{
		ReasonWaitingForRollout, "False",
		"The fleet is rolling out a change, and its old relays could fail the events again.",
		"Wait. The replay [starts by itself](../operations/failed-events.md#replay-during-a-rollout).",
	},
	{ReasonStarting, "False", "The Job's pod has not started.", "Wait. If this persists, check the events of the Job and its pod."},
	{ReasonCounting, "False", "The dry run is counting the selected rows without changing them.", "Wait."},
	{ReasonRunning, "False", "The replay is running.", "Wait."},
	{ReasonChildTerminating, "False", "An earlier Job or the namespace is being deleted.", "See [Reconciling](#reconciling)."},
	{ReasonPodsRefused, "False", "The cluster refuses to create the pod.", "See [Ready](#ready)."},
	{ReasonRetrying, "False", "A request to the API server failed.", "See [Reconciling](#reconciling)."},
	{ReasonSuspending, "False", "The replay is finishing its batch, and will then stop.", "Wait."},
	{ReasonSuspended, "False", "`spec.suspend` is true.", "Set it to false to continue."},
	{
		ReasonNotRecorded, "False",
		"Stalled: the table's status column has [no FAILED value](../guides/claims-in-rows.md#failed-events).",
		"Map `statuses.failed` in the OutboxRelay.",
	},
	{ReasonDeadlineExceeded, "False", "Stalled: the Job ran out of time.", "Raise `activeDeadlineSeconds` to continue."},
	{ReasonReplayFailed, "False", "Stalled: the Job's pods keep failing.", "Read the pod's log, then delete the Job to continue."},
	{ReasonForeignObject, "False", "Stalled: another object has a name that the replay needs.", "See [Stalled](#stalled)."},
	{ReasonChildRejected, "False", "Stalled: the API server rejects one of the replay's objects.", "See [Stalled](#stalled)."},
	{
		ReasonCloudRoleForbidden, "False",
		"Stalled: the OutboxRelay requests a cloud role, which the operator forbids.",
		"See [Stalled](#stalled).",
	},
	{ReasonSettingsInvalid, "False", "Stalled: the spec translates into invalid settings.", "See [Stalled](#stalled)."},
	{ReasonUndecodable, "False", "Stalled: the replay or its OutboxRelay cannot be decoded.", "See [Stalled](#stalled)."},
}, reasonsOf(append(problem.Replay.Rows(), problem.Unknown))...)

func refusedCredentials(reason string) Reason {
	return Reason{
		reason, "True",
		"Warning: the credentials in the Secret are missing, malformed or rejected. " +
			"Running relays keep using the previous ones until they restart.",
		"Correct the Secret named in the message, or finish the [rotation](../operations/security.md#credentials) on the server. " +
			"Do not restart the relays until the warning is gone.",
	}
}

func reasonOf(row problem.Row, status metav1.ConditionStatus) Reason {
	return Reason{row.Reason, status, row.Meaning, row.Action}
}

func reasonOfWarning(code problem.Code, status metav1.ConditionStatus) Reason {
	row, _ := code.Warning()
	return reasonOf(row, status)
}

// reasonsOf converts problems into the reasons of a False condition. It skips duplicates, and
// problems without an action, which never appear as a reason.
func reasonsOf(rows []problem.Row) (reasons []Reason) {
	for _, row := range rows {
		if reason := reasonOf(row, "False"); row.Action != "" && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}

// conditionOf names the condition that shows the problems of a dependency.
var conditionOf = map[problem.Dependency]string{
	problem.Database:  v1beta1.ConditionDatabaseReachable,
	problem.Schema:    v1beta1.ConditionSchemaValid,
	problem.Ownership: v1beta1.ConditionTableOwned,
	problem.Broker:    v1beta1.ConditionBrokerReachable,
	problem.Registry:  v1beta1.ConditionSchemaRegistryReachable,
}

// reasonsThatNeedAUser lists the problems that only a user can fix. They set the condition Stalled
// without delay.
func reasonsThatNeedAUser() (reasons []Reason) {
	for _, row := range problem.Rows() {
		if condition := conditionOf[row.Dependency]; condition != "" && row.Recovery == problem.NeedsUser {
			action := fmt.Sprintf("See [%s](#%s).", condition, strings.ToLower(condition))
			reasons = append(reasons, Reason{row.Reason, "True", row.Meaning, action})
		}
	}
	return reasons
}

// RebuildIndexAction is the advice for a user who can only edit the manifest. A missing index does
// not start the Job, but a spec.provision that is new to the operator does.
const RebuildIndexAction = "To have the operator's Job rebuild a dropped index, remove `spec.provision`, " +
	"wait until the condition Provisioned is gone, and add the field again without `existingRows`."
