package controllers

import (
	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// gravity says whose turn it is.
type gravity int

const (
	// outage passes by itself. It has a condition of its own and leaves Ready
	// alone once relays have started.
	outage gravity = iota
	// misconfigured is not ready until something is created or corrected; that
	// may well be on its way, as when objects are applied in any order.
	misconfigured
	// needsHuman does not pass: Ready is False and the resource is Stalled.
	needsHuman
)

// advice is what a code means: the reason of the condition, and a sentence that
// says what to do. The sentences are made from the spec, never from a report.
type advice struct {
	reason   string
	gravity  gravity
	sentence func(spec *v1alpha1.OutboxRelaySpec, slots []string) string
}

func says(text string) func(*v1alpha1.OutboxRelaySpec, []string) string {
	return func(*v1alpha1.OutboxRelaySpec, []string) string { return text }
}

// unexpected is for a code that means nothing here, as from a newer relay.
var unexpected = advice{"Failed", outage, says("the relays report trouble that this version of the operator does not know: see their logs")}

func adviceFor(table map[report.Code]advice, code report.Code) advice {
	if a, known := table[code]; known {
		return a
	}
	return unexpected
}

// say is the sentence of the advice, and whether it is about all relays. How many it is
// about moves with every poll of a large fleet, of which only a sample is asked.
func (a advice) say(spec *v1alpha1.OutboxRelaySpec, f finding) string {
	text := a.sentence(spec, f.slots)
	if f.affected < f.answered {
		text = "some of the relays: " + text
	}
	return text
}
