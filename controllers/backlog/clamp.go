package backlog

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	maxAgeSeconds = 10 * 365 * 24 * 3600
	maxCount      = 1_000_000_000
	// maxTotal bounds cumulative values, such as inserts and table bytes.
	maxTotal      = 1 << 60
	maxDetails    = 16
	maxPartitions = 1_000_000
	// maxMillis bounds reported durations. It is one hour, the longest allowed lease.
	maxMillis = 3_600_000
)

// detailName matches the details that a relay may attach to a problem, such as "password", a
// preset or a field of spec.mapping. Details are untrusted, and are copied into the status.
var detailName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_]{0,62}$`)

// clamp restricts an untrusted report to known codes and bounded numbers.
func clamp(r report.Report) report.Report {
	r.Database, r.Schema, r.Broker = clampHealth(r.Database), clampHealth(r.Schema), clampHealth(r.Broker)
	r.Table = clampHealth(r.Table)
	if r.Ownership != nil {
		r.Ownership = clampOwnership(*r.Ownership)
	}
	if r.SchemaRegistry != nil {
		r.SchemaRegistry = new(clampHealth(*r.SchemaRegistry))
	}
	if r.NewConnections != nil {
		r.NewConnections = new(clampHealth(*r.NewConnections))
	}
	r.RefusedCredentials = maps.Clone(r.RefusedCredentials) // The keys need no check, because they are only looked up.
	for of, h := range r.RefusedCredentials {
		r.RefusedCredentials[of] = clampHealth(h)
	}
	r.Publishing.Details = ClampDetails(r.Publishing.Details) // The codes need no check, because they are only looked up.
	r.CollectorDetails, r.MissingIndexes = ClampDetails(r.CollectorDetails), ClampDetails(r.MissingIndexes)
	r.Rates = clampRates(r.Rates)
	if r.Busy != nil {
		r.Busy = &report.Busy{Millis: min(max(0, r.Busy.Millis), maxMillis), Published: clampCount(r.Busy.Published)}
	}
	r.Limits = clampLimits(r.Limits)
	r.Findings = clampFindings(r.Findings)
	r.Refused = clampKeys(r.Refused)
	r.Partitions = min(max(0, r.Partitions), maxPartitions)
	if !slices.Contains([]problem.Code{problem.OK, problem.NotHeard, problem.NotAnnounced}, r.Notifications) {
		r.Notifications = ""
	}
	for _, l := range []**report.Latency{&r.Latencies.ClaimMillis, &r.Latencies.SendMillis, &r.Latencies.SettleMillis} {
		*l = clampLatency(*l)
	}
	r.StallMillis = min(max(0, r.StallMillis), maxMillis)
	r.RateLimitedMillis = min(max(0, r.RateLimitedMillis), maxMillis)
	r.ThrottledMillis, r.RefusingTopics = min(max(0, r.ThrottledMillis), maxMillis), clampTopics(r.RefusingTopics)
	if r.Backlog != nil {
		r.Backlog = clampBacklog(*r.Backlog)
	}
	return r
}

func clampHealth(h report.Health) report.Health {
	if !slices.Contains(problem.HealthCodes(), h.Code) {
		h.Code = problem.Unchecked
	}
	return report.Health{Code: h.Code, Details: ClampDetails(h.Details), ForSeconds: min(max(0, h.ForSeconds), maxAgeSeconds)}
}

// ClampDetails sanitizes the details that a relay has attached to a problem. It keeps at most
// maxDetails distinct identifiers, such as "password", and drops any other text.
func ClampDetails(reported []string) (details []string) {
	for _, detail := range reported {
		if detailName.MatchString(detail) && len(details) < maxDetails && !slices.Contains(details, detail) {
			details = append(details, detail)
		}
	}
	// Sorted so that equivalent reports compare equal.
	slices.Sort(details)
	return details
}

var versionName = regexp.MustCompile(`^[\w.+-]{1,60}$`)

var settingsKey = regexp.MustCompile(`^[a-z][a-zA-Z0-9]{0,40}(\.[a-z][a-zA-Z0-9]{0,40}){0,3}$`)

func clampKeys(keys []string) []string {
	var known []string
	for _, key := range keys {
		if settingsKey.MatchString(key) && len(known) < report.MaxFindings {
			known = append(known, key)
		}
	}
	slices.Sort(known)
	return slices.Compact(known)
}

// clampBacklog bounds the numbers and IDs of an untrusted sample. It returns nil if an age is not
// finite.
func clampBacklog(b report.Backlog) *report.Backlog {
	for _, age := range []*float64{&b.AgeSeconds, &b.OldestEligibleAgeSeconds, &b.OldestUnsentAgeSeconds} {
		if math.IsNaN(*age) || math.IsInf(*age, 0) {
			return nil
		}
		*age = min(max(0, *age), maxAgeSeconds)
	}
	b.BlockedBy = clampIDs(b.BlockedBy, report.MaxBlockedBy)
	b.FailureCauses = clampCauses(b.FailureCauses)
	b.ArrivalsPerMinute = clampArrivals(b.ArrivalsPerMinute)
	for _, n := range []*int64{&b.Eligible, &b.InFlight, &b.ExpiredLeases, &b.Failed, &b.Blocked, &b.Cap, &b.EstimatedRows} {
		*n = clampCount(*n)
	}
	for _, n := range []**int64{&b.Inserted, &b.ActiveKeys, &b.TableBytes, &b.SpareConnections, &b.EventsInDoubt} {
		if *n != nil {
			*n = new(min(max(0, **n), maxTotal))
		}
	}
	return &b
}

// clampCauses returns the distinct causes of FAILED events in their fixed order. One that this
// version does not know, such as a newer relay's, counts as another cause.
func clampCauses(reported []string) []string {
	known := problem.FailureCauses()
	hasUnknown := slices.ContainsFunc(reported, func(cause string) bool { return !slices.Contains(known, cause) })
	var causes []string
	for _, cause := range known {
		if slices.Contains(reported, cause) || (hasUnknown && cause == problem.FailedOther) {
			causes = append(causes, cause)
		}
	}
	return causes
}

// clampArrivals bounds an untrusted arrival rate. It returns nil (unknown) if the rate is not
// finite.
func clampArrivals(n *float64) *float64 {
	if n == nil || math.IsNaN(*n) || math.IsInf(*n, 0) {
		return nil
	}
	return new(min(max(0, *n), maxCount))
}

// clampLatency bounds untrusted latencies. It returns nil (unknown) if the latency is not positive.
func clampLatency(l *report.Latency) *report.Latency {
	if l == nil || l.P99 <= 0 {
		return nil
	}
	clamped := func(n int64) int64 { return min(max(0, n), maxMillis) }
	return &report.Latency{P50: clamped(l.P50), P99: clamped(l.P99), Max: clamped(l.Max)}
}

func clampLimits(limits []string) []string {
	var known []string
	for _, limit := range []string{report.LimitAge, report.LimitAttempts, report.LimitFailed, report.LimitToken} {
		if slices.Contains(limits, limit) {
			known = append(known, limit)
		}
	}
	return known
}

func clampFindings(codes []problem.Code) []problem.Code {
	var known []problem.Code
	for _, code := range problem.WarningCodes() {
		if slices.Contains(codes, code) {
			known = append(known, code)
		}
	}
	return known
}

func clampRates(r report.Rates) report.Rates {
	for _, n := range []*int64{
		&r.Published, &r.Retried, &r.Failed, &r.Released, &r.Reclaimed, &r.Stale, &r.Batches, &r.FullBatches, &r.Hinted,
		&r.MovedByConsumer, &r.AlreadyMine, &r.PoisonFailed, &r.Suspected, &r.Overloads,
	} {
		*n = clampCount(*n)
	}
	return r
}

func clampCount(n int64) int64 { return min(max(0, n), maxCount) }

// maxIDLength is the maximum length of a primary key in a status.
const maxIDLength = 200

func clampIDs(reported []string, limit int) (ids []string) {
	for _, id := range reported[:min(len(reported), limit)] {
		if len(id) <= maxIDLength && !strings.ContainsFunc(id, func(c rune) bool { return !unicode.IsPrint(c) }) {
			ids = append(ids, id)
		}
	}
	return ids
}

// ClampReplay restricts an untrusted replay report to bounded numbers and printable IDs.
func ClampReplay(r report.Replay) report.Replay {
	for _, n := range []**int64{&r.Selected, &r.Replayed, &r.Skipped, &r.FailedAgain, &r.Pending} {
		if *n != nil {
			*n = new(clampCount(**n))
		}
	}
	r.Sample = clampIDs(r.Sample, report.MaxSample)
	if r.Waiting != nil {
		r.Waiting = new(clampHealth(*r.Waiting))
	}
	return r
}
