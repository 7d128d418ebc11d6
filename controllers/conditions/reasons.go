package conditions

// These are the reasons that the operator defines itself. Others come from package problem (errors
// that relays report) and package scaling. catalog.go describes them all.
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
	ReasonIndexesMissing         = declare("IndexesMissing")
	ReasonLeaseLongEnough        = declare("LeaseLongEnough")
	ReasonLeaseTooShort          = declare("LeaseTooShort")
	ReasonManual                 = declare("Manual")
	ReasonMarkUnconfirmed        = declare("MarkUnconfirmed")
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
	ReasonRelaysMissing          = declare("RelaysMissing")
	ReasonRelaysNotReady         = declare("RelaysNotReady")
	ReasonRelaysRunning          = declare("RelaysRunning")
	ReasonRetrying               = declare("Retrying")
	ReasonRivalWaiting           = declare("RivalWaiting")
	ReasonRolloutInProgress      = declare("RolloutInProgress")
	ReasonRolloutPaused          = declare("RolloutPaused")
	ReasonRolloutStuck           = declare("RolloutStuck")
	ReasonRowsUnclaimable        = declare("RowsUnclaimable")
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

// These reasons warn of refused credentials. Each dependency has its own, because Problems lists
// each reason only once.
var (
	ReasonDatabaseCredentialsRefused  = declare("DatabaseCredentialsRefused")
	ReasonBrokerCredentialsRefused    = declare("BrokerCredentialsRefused")
	ReasonRegistryCredentialsRefused  = declare("RegistryCredentialsRefused")
	ReasonCollectorCredentialsRefused = declare("CollectorCredentialsRefused")
)

// Reasons that only an OutboxReplay has.
var (
	ReasonCounting          = declare("Counting")
	ReasonDeadlineExceeded  = declare("DeadlineExceeded")
	ReasonDiscarded         = declare("Discarded")
	ReasonDryRun            = declare("DryRun")
	ReasonEventsChanged     = declare("EventsChanged")
	ReasonFailedAgain       = declare("FailedAgain")
	ReasonMarkedFailed      = declare("MarkedFailed")
	ReasonNoEvents          = declare("NoEvents")
	ReasonRelayMissing      = declare("RelayMissing")
	ReasonReplayFailed      = declare("ReplayFailed")
	ReasonReplayed          = declare("Replayed")
	ReasonRunning           = declare("Running")
	ReasonStarting          = declare("Starting")
	ReasonVersionNotPinned  = declare("VersionNotPinned")
	ReasonWaitingForRollout = declare("WaitingForRollout")
)

// These reasons explain a fleet's State where no condition does.
const (
	// ReasonBlockedByRetries is also a reason of Publishing in ordering mode Table.
	ReasonBlockedByRetries = "BlockedByRetries"
	// ReasonChangeNotSeen means that the operator has not processed the current spec. Only the kubectl
	// plugin can report that.
	ReasonChangeNotSeen = "ChangeNotSeen"
)

// declared collects all reasons, so that a test can check that the catalog has them.
var declared []string

func declare(reason string) string {
	declared = append(declared, reason)
	return reason
}
