package controllers

import (
	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// severity decides how a problem affects Ready and Stalled.
type severity int

const (
	// outage resolves by itself. Ready stays True once relays have started.
	outage severity = iota
	// misconfigured makes Ready False without Stalled: the missing object may be about to be created.
	misconfigured
	// needsUser makes Ready False and the resource Stalled.
	needsUser
)

// remedy turns a report code into a condition's reason and a message that names the fix. Messages are built from the
// spec, because reports are not trusted.
type remedy struct {
	reason   string
	severity severity
	message  func(spec *v1alpha1.OutboxRelaySpec, details []string) string
}

func fixedMessage(text string) func(*v1alpha1.OutboxRelaySpec, []string) string {
	return func(*v1alpha1.OutboxRelaySpec, []string) string { return text }
}

// fallbackRemedy is for a code that this version does not know, such as one from a newer relay.
var fallbackRemedy = remedy{"Failed", outage, fixedMessage("the relays report a problem that this version of the operator does not know: see their logs")}

func remedyFor(table map[report.Code]remedy, code report.Code) remedy {
	if r, known := table[code]; known {
		return r
	}
	return fallbackRemedy
}

// fleetMessage omits the number of affected relays: a large fleet is sampled, so it changes with each poll.
func (r remedy) fleetMessage(spec *v1alpha1.OutboxRelaySpec, h fleetHealth) string {
	text := r.message(spec, h.details)
	if h.affected < h.answered {
		text = "some of the relays: " + text
	}
	return text
}
