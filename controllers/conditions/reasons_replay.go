package conditions

// Reasons that only an OutboxReplay has.
var (
	ReasonDeadlineExceeded = declare("DeadlineExceeded")
	ReasonDiscarded        = declare("Discarded")
	ReasonDryRun           = declare("DryRun")
	ReasonRelayMissing     = declare("RelayMissing")
	ReasonReplayFailed     = declare("ReplayFailed")
	ReasonReplayed         = declare("Replayed")
	ReasonRunning          = declare("Running")
	ReasonStarting         = declare("Starting")
)
