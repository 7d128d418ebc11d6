package conditions

// The operator's own reasons. A condition can also have the reason of a row of package problem, or
// a reason or limit of package scaling. catalog.go describes them all.
var (
	ReasonBacklogOverTarget      = declare("BacklogOverTarget")
	ReasonCatchingUp             = declare("CatchingUp")
	ReasonCauseUnknown           = declare("CauseUnknown")
	ReasonChildRejected          = declare("ChildRejected")
	ReasonChildTerminating       = declare("ChildTerminating")
	ReasonCloudRoleForbidden     = declare("CloudRoleForbidden")
	ReasonCountingStops          = declare("CountingStops")
	ReasonDestinationUnprotected = declare("DestinationUnprotected")
	ReasonEventsFailed           = declare("EventsFailed")
	ReasonExistingRows           = declare("ExistingRows")
	ReasonExported               = declare("Exported")
	ReasonFollowingBacklog       = declare("FollowingBacklog")
	ReasonForeignObject          = declare("ForeignObject")
	ReasonHeard                  = declare("Heard")
	ReasonImageTooOld            = declare("ImageTooOld")
	ReasonLeaseLongEnough        = declare("LeaseLongEnough")
	ReasonLeaseTooShort          = declare("LeaseTooShort")
	ReasonManual                 = declare("Manual")
	ReasonNewConnectionsFail     = declare("NewConnectionsFail")
	ReasonNoFailedEvents         = declare("NoFailedEvents")
	ReasonNoRelayAnswers         = declare("NoRelayAnswers")
	ReasonNotProven              = declare("NotProven")
	ReasonNotRecorded            = declare("NotRecorded")
	ReasonNotReported            = declare("NotReported")
	ReasonOwned                  = declare("Owned")
	ReasonPartitionsAdded        = declare("PartitionsAdded")
	ReasonPartitionsUnchanged    = declare("PartitionsUnchanged")
	ReasonPodMonitorUnknown      = declare("PodMonitorUnknown")
	ReasonPodPending             = declare("PodPending")
	ReasonPodsRefused            = declare("PodsRefused")
	ReasonProgressing            = declare("Progressing")
	ReasonProvisionFailed        = declare("ProvisionFailed")
	ReasonProvisioned            = declare("Provisioned")
	ReasonProvisioning           = declare("Provisioning")
	ReasonRateLimited            = declare("RateLimited")
	ReasonReachable              = declare("Reachable")
	ReasonRelaysNotReady         = declare("RelaysNotReady")
	ReasonRelaysRunning          = declare("RelaysRunning")
	ReasonRetrying               = declare("Retrying")
	ReasonRivalWaiting           = declare("RivalWaiting")
	ReasonRolloutInProgress      = declare("RolloutInProgress")
	ReasonRolloutPaused          = declare("RolloutPaused")
	ReasonRolloutStuck           = declare("RolloutStuck")
	ReasonSampled                = declare("Sampled")
	ReasonSequenceNotRising      = declare("SequenceNotRising")
	ReasonSettingsInvalid        = declare("SettingsInvalid")
	ReasonSuspended              = declare("Suspended")
	ReasonSuspending             = declare("Suspending")
	ReasonTableNotSampled        = declare("TableNotSampled")
	ReasonTableTooLarge          = declare("TableTooLarge")
	ReasonTooManyFleets          = declare("TooManyFleets")
	ReasonTooManyRows            = declare("TooManyRows")
	ReasonTopicUnavailable       = declare("TopicUnavailable")
	ReasonTopicsOfRows           = declare("TopicsOfRows")
	ReasonUndecodable            = declare("Undecodable")
	ReasonUnmanagedRelays        = declare("UnmanagedRelays")
	ReasonValid                  = declare("Valid")
	ReasonWaitingForRelays       = declare("WaitingForRelays")
	ReasonWithinLimits           = declare("WithinLimits")
	ReasonWithinTarget           = declare("WithinTarget")
)

// The warnings of credentials that fail. Each dependency has its own, because the views list a
// reason once.
var (
	ReasonDatabaseCredentialsRefused  = declare("DatabaseCredentialsRefused")
	ReasonBrokerCredentialsRefused    = declare("BrokerCredentialsRefused")
	ReasonRegistryCredentialsRefused  = declare("RegistryCredentialsRefused")
	ReasonCollectorCredentialsRefused = declare("CollectorCredentialsRefused")
)

// Reasons that only an OutboxReplay has.
var (
	ReasonCounting         = declare("Counting")
	ReasonDeadlineExceeded = declare("DeadlineExceeded")
	ReasonDiscarded        = declare("Discarded")
	ReasonDryRun           = declare("DryRun")
	ReasonMarkedFailed     = declare("MarkedFailed")
	ReasonRelayMissing     = declare("RelayMissing")
	ReasonReplayFailed     = declare("ReplayFailed")
	ReasonReplayed         = declare("Replayed")
	ReasonRunning          = declare("Running")
	ReasonStarting         = declare("Starting")
	ReasonVersionNotPinned = declare("VersionNotPinned")
)

// Reasons of a state that no condition has.
const (
	ReasonBlockedByRetries = "BlockedByRetries"
	// ReasonChangeNotSeen is found by the plugin, because the operator cannot report what it has not
	// seen.
	ReasonChangeNotSeen = "ChangeNotSeen"
)

// declared lets a test notice a reason that the catalog lacks.
var declared []string

func declare(reason string) string {
	declared = append(declared, reason)
	return reason
}
