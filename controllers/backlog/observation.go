package backlog

import (
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Observation holds the recent reports of one fleet.
type Observation struct {
	// At is the time of the last poll, or zero.
	At time.Time
	// Running is the number of running relays at that poll.
	Running int
	// Starting counts the running relays whose container is starting or restarting. Ready counts
	// those that are past that stage and pass their readiness probe.
	Starting, Ready int
	// Unpolled counts the running relays that were not polled recently. In a large fleet, each poll
	// asks only some of the relays.
	Unpolled int
	// Failure is the most severe error of the relays' last polls, or nil.
	Failure error
	// Responses holds each running pod's newest report, sorted by pod UID. Reports and backlog samples
	// older than three intervals are omitted.
	Responses []Response
	// CurrentPod names a running pod with the current configuration, if For has found one. It is the
	// oldest, so that neither a poll nor a new relay changes a message that names it (I12).
	CurrentPod string

	// pods is shared with the poller, which never modifies it.
	pods map[types.UID]relay
}

// Response is one relay's report.
type Response struct {
	Pod types.UID
	// At is when the report arrived, by the operator's clock.
	At     time.Time
	Report report.Report
	// IsOutdated is set by For if the relay runs with a previous configuration.
	IsOutdated bool
}

// sampledAt is when the backlog was sampled, by the operator's clock.
func (a Response) sampledAt() time.Time {
	return a.At.Add(-time.Duration(a.Report.Backlog.AgeSeconds * float64(time.Second)))
}

// Sample is one measurement of the backlog.
type Sample struct {
	// At uses the operator's clock, because relay and database clocks may be skewed.
	At      time.Time
	Backlog report.Backlog
}

// Newest returns the newest backlog sample of any relay.
func (o Observation) Newest() (sample Sample, known bool) {
	for _, a := range o.Responses {
		if a.Report.Backlog == nil {
			continue
		}
		if at := a.sampledAt(); !known || at.After(sample.At) {
			sample, known = Sample{At: at, Backlog: *a.Report.Backlog}, true
		}
	}
	return sample, known
}

// FailureCauses returns the causes of FAILED events in the samples of all relays. Those of the
// newest sample alone could change with each poll, for example while an older relay reports none.
func (o Observation) FailureCauses() []string {
	var causes []string
	for _, a := range o.Responses {
		if b := a.Report.Backlog; b != nil {
			causes = append(causes, b.FailureCauses...)
		}
	}
	return clampCauses(causes)
}

// AwaitsFirstSample reports whether all relays that respond are still connecting to the table, or
// have only just done so, and have met no problem. A relay's uptime counts too, because the times
// in its report start again after each brief failure.
func (o Observation) AwaitsFirstSample() bool {
	for _, a := range o.Responses {
		r := a.Report
		isFine := func(h report.Health) bool { return h.Code == problem.OK || h.Code == problem.Unchecked }
		isRecent := time.Duration(min(r.Database.ForSeconds, r.Schema.ForSeconds))*time.Second < startUpTime
		hasProblem := r.State == report.Refusing || !isFine(r.Database) || !isFine(r.Schema)
		started := o.pods[a.Pod].startedAt
		isPastStartUp := !started.IsZero() && a.At.Sub(started) >= startUpTime
		if hasProblem || !isRecent || isPastStartUp {
			return false
		}
	}
	return len(o.Responses) > 0
}

// EventsInDoubt returns the newest count of events that may have been published twice, or nil.
// While spec.delivery changes, only some relays report one.
func (o Observation) EventsInDoubt() *int64 {
	o.Responses = slices.DeleteFunc(slices.Clone(o.Responses), func(a Response) bool {
		return a.Report.Backlog == nil || a.Report.Backlog.EventsInDoubt == nil
	})
	sample, _ := o.Newest()
	return sample.Backlog.EventsInDoubt
}

// Versions lists the versions of the relays, at most three.
func (o Observation) Versions() string {
	var versions []string
	for _, a := range o.Responses {
		if versionName.MatchString(a.Report.Build) {
			versions = append(versions, a.Report.Build)
		}
	}
	versions = slices.Compact(slices.Sorted(slices.Values(versions)))
	return strings.Join(versions[:min(len(versions), 3)], ", ")
}

// Limits returns the capabilities that any relay finds missing in the table, sorted. For example,
// "failed" means that the table has no FAILED status.
func (o Observation) Limits() []string {
	var limits []string
	for _, a := range o.Responses {
		limits = append(limits, a.Report.Limits...)
	}
	slices.Sort(limits)
	return slices.Compact(limits)
}

// Findings returns the schema check findings of all relays, most severe first. Previous relays
// count only until a current one has accepted its table, which may be another.
func (o Observation) Findings() []problem.Code {
	if slices.ContainsFunc(o.Responses, func(a Response) bool { return !a.IsOutdated && a.Report.Schema.Code == problem.OK }) {
		o = o.Current()
	}
	var found []problem.Code
	for _, code := range problem.WarningCodes() {
		if slices.ContainsFunc(o.Responses, func(a Response) bool { return slices.Contains(a.Report.Findings, code) }) {
			found = append(found, code)
		}
	}
	return found
}

// Partitions returns the topic's partition count as seen by relays with this settings hash, or 0.
// The count only grows, so the largest value is the newest.
func (o Observation) Partitions(settings string) int64 {
	var most int64
	for _, a := range o.Responses {
		if a.Report.Settings == settings {
			most = max(most, a.Report.Partitions)
		}
	}
	return most
}

// Refused returns the settings keys that relays with this settings hash do not support.
func (o Observation) Refused(settings string) []string {
	var keys []string
	for _, a := range o.Responses {
		if a.Report.Settings == settings {
			keys = append(keys, a.Report.Refused...)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Rates returns the fleet's total rates. An unpolled relay counts as an average healthy relay. A
// relay that did not respond counts as zero.
func (o Observation) Rates() report.Rates {
	var all, healthy report.Rates
	var number int64
	for _, a := range o.Responses {
		all = all.Add(a.Report.Rates)
		if isHealthy(a.Report) {
			healthy = healthy.Add(a.Report.Rates)
			number++
		}
	}
	if number == 0 {
		return all
	}
	return all.Add(healthy.Scaled(int64(o.Unpolled), number))
}

// Busy returns the sum of the healthy relays' busy times, and the longest one. An unpolled relay
// counts as an average one. The result is unknown without a healthy relay.
func (o Observation) Busy() (total report.Busy, longestMillis int64, known bool) {
	var number int64
	for _, a := range o.Responses {
		if busy := a.Report.Busy; busy != nil && isHealthy(a.Report) {
			total.Millis, total.Published = total.Millis+busy.Millis, total.Published+busy.Published
			longestMillis, number = max(longestMillis, busy.Millis), number+1
		}
	}
	if number == 0 {
		return total, 0, false
	}
	all := number + int64(o.Unpolled)
	return report.Busy{Millis: total.Millis * all / number, Published: total.Published * all / number}, longestMillis, true
}

// Spares counts the healthy relays that own no shards and stand by to take some over.
func (o Observation) Spares() (spares int32) {
	for _, a := range o.Responses {
		if a.Report.IsSpare && isHealthy(a.Report) {
			spares++
		}
	}
	return spares
}

// minRateLimitedMillis is how long a relay must have waited in the last minute to count as rate
// limited or throttled. A short burst stays below it, and a lasting limit reaches it before a
// scale-up is due.
const minRateLimitedMillis = 5000

// RateLimited reports whether the fleet has used up its rate limit lately. The relays share the
// limit, so it is enough that one of them had to wait. Unhealthy relays are ignored, because their
// events are delayed by an outage and not by the limit.
func (o Observation) RateLimited() bool {
	return slices.ContainsFunc(o.Responses, func(a Response) bool {
		return isHealthy(a.Report) && a.Report.RateLimitedMillis >= minRateLimitedMillis
	})
}

func (f *fleet) observe(now time.Time, limit time.Duration) Observation {
	o := Observation{At: f.polledAt, Running: len(f.relays), pods: f.relays}
	var failures []error
	for _, r := range f.relays {
		switch {
		case r.last != nil && now.Sub(r.last.At) <= limit:
			last := *r.last
			// A relay that cannot query the table repeats its last sample.
			if last.Report.Backlog != nil && now.Sub(last.sampledAt()) > limit {
				last.Report.Backlog = nil
			}
			o.Responses = append(o.Responses, last)
		case now.Sub(r.polledAt) > limit:
			o.Unpolled++
		}
		if r.isStarting {
			o.Starting++
		} else if r.isReady {
			o.Ready++
		}
		failures = append(failures, r.failure)
	}
	o.Failure = mostSevere(failures)
	slices.SortFunc(o.Responses, func(a, b Response) int { return strings.Compare(string(a.Pod), string(b.Pod)) })
	return o
}

// Poll failures. The wrapped cause is only logged.
var (
	// ErrUnreachable: the connection failed or timed out.
	ErrUnreachable = errors.New("unreachable")
	// ErrRefused: the HTTP status was not 200.
	ErrRefused = errors.New("no report is served")
	// ErrMalformed: the report is too large, invalid or of another version.
	ErrMalformed = errors.New("malformed report")
	// ErrForeign: a report of another pod or another resource.
	ErrForeign = errors.New("report belongs to another pod or fleet")
)

// mostSevere returns the most informative of this package's errors, or nil. The result does not
// depend on the order of failures, so the status stays stable.
func mostSevere(failures []error) error {
	for _, kind := range []error{ErrMalformed, ErrForeign, ErrRefused, ErrUnreachable} {
		if slices.ContainsFunc(failures, func(err error) bool { return errors.Is(err, kind) }) {
			return kind
		}
	}
	return nil
}
