package remedies

import (
	"cmp"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Severity decides how a problem affects Ready and Stalled.
type Severity int

const (
	// Outage resolves by itself. Ready stays True once relays have started.
	Outage Severity = iota
	// Misconfigured makes Ready False at once, but Stalled only after a while: the missing object may be about to be created.
	Misconfigured
	// NeedsUser makes Ready False and the resource Stalled.
	NeedsUser
)

// Remedy turns a report code into a condition's reason and a message that names the fix. Messages are built from the
// spec, because reports are not trusted.
type Remedy struct {
	Reason   string
	Severity Severity
	Message  func(spec *v1alpha1.OutboxRelaySpec, details []string) string
}

// sameAsCode is the Reason of a remedy whose condition has the report's code as its reason. For fills it in.
const sameAsCode = ""

func fixedMessage(text string) func(*v1alpha1.OutboxRelaySpec, []string) string {
	return func(*v1alpha1.OutboxRelaySpec, []string) string { return text }
}

// Fallback is for a code that this version does not know, such as one from a newer relay.
var Fallback = Remedy{conditions.ReasonFailed, Outage, fixedMessage("the relays report a problem that this version of the operator does not know: see their logs")}

// Table holds the remedies for the problems of one dependency.
type Table map[report.Code]Remedy

// For returns Fallback for a code that the table lacks.
func (t Table) For(code report.Code) Remedy {
	if r, known := t[code]; known {
		r.Reason = cmp.Or(r.Reason, string(code))
		return r
	}
	return Fallback
}
