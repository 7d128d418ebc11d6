package conditions

import "github.com/relayfleet/relayfleet/api/v1alpha1"

var provisioned = Condition{
	Name: v1alpha1.ConditionProvisioned, Healthy: "True", Present: "with `spec.provision`",
	Summary: "The result of the Job `NAME-provision`, which [creates the table and the topic](../guides/provision.md). Until it has succeeded, the previous relays continue " +
		"and no new one starts. A failed Job is repeated within two minutes. The condition can repeat a reason of DatabaseReachable, SchemaValid or BrokerReachable.",
	Reasons: []Reason{
		{ReasonProvisioned, "True", "Nothing was missing, or it was created.", ""},
		{ReasonProvisioning, "False", "The Job runs. An index on a large table takes time.", "Wait. If it lasts, read the Job's log."},
		{ReasonExistingRows, "False", "Rows of the table may have been published already.", "Set `provision.table.existingRows`; see [existing rows](../guides/tables.md#existing-rows)."},
		{ReasonProvisionFailed, "False", "The database or the broker refuses a change.", "Follow the message, and read the Job's log."},
		{ReasonPodPending, "False", "The Job's pod does not start.", "Check its events for problems with the image, nodes or volumes."},
		{ReasonPodsRefused, "False", "The cluster refuses to create the Job's pod.", "See [Ready](#ready)."},
		{ReasonSuspended, "Unknown", "`spec.suspend` is true, so no Job starts.", ""},
	},
}
