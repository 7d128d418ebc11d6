package backlog

import (
	"cmp"
	"slices"

	"github.com/relayfleet/relayfleet/relay/report"
)

// For returns the observation as it bears on the current configuration. Reports of relays with
// another one are marked as outdated. They are dropped if the relay has never got to work, because
// a Deployment keeps such a pod until a new one is ready, long after its mistake was corrected.
func (o Observation) For(current string) Observation {
	all := o.Responses
	o.Responses = nil
	for _, a := range all {
		pod := o.pods[a.Pod]
		a.IsOutdated = !pod.hasConfiguration(current)
		if !a.IsOutdated || pod.isReady || a.Report.State == report.Running {
			o.Responses = append(o.Responses, a)
			continue
		}
		o.Running--
		if pod.isStarting {
			o.Starting--
		}
	}
	var oldest relay
	for _, pod := range o.pods {
		if pod.hasConfiguration(current) && (oldest.name == "" || pod.isOlderThan(oldest)) {
			oldest = pod
		}
	}
	o.CurrentPod = oldest.name
	return o
}

// hasConfiguration counts a pod whose configuration is unknown as current, so that its problems are
// not hidden.
func (r relay) hasConfiguration(current string) bool {
	return r.configuration == "" || r.configuration == current
}

func (r relay) isOlderThan(other relay) bool {
	return cmp.Or(r.createdAt.Compare(other.createdAt), cmp.Compare(r.name, other.name)) < 0
}

// Current returns the observation without the outdated reports.
func (o Observation) Current() Observation {
	o.Responses = slices.DeleteFunc(slices.Clone(o.Responses), func(a Response) bool { return a.IsOutdated })
	return o
}

// CurrentOrPublishing returns the observation without the outdated reports of relays that have
// stopped publishing.
func (o Observation) CurrentOrPublishing() Observation {
	o.Responses = slices.DeleteFunc(slices.Clone(o.Responses), func(a Response) bool {
		return a.IsOutdated && a.Report.State != report.Running
	})
	return o
}
