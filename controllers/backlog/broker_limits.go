package backlog

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Throttled reports whether a broker's quota has delayed the fleet lately.
func (o Observation) Throttled() bool {
	return slices.ContainsFunc(o.Responses, func(a Response) bool {
		return isHealthy(a.Report) && a.Report.ThrottledMillis >= minRateLimitedMillis
	})
}

// WrongTopics returns the missing or forbidden topics that rows refer to, sorted by name and
// limited to report.MaxRefusingTopics.
func (o Observation) WrongTopics(fleetTopic string) []report.RefusingTopic {
	return o.refusingTopics(func(t report.RefusingTopic) bool { return t.IsWrong(fleetTopic) })
}

// UnavailableTopics returns the topics that refuse a relay's records, apart from WrongTopics. The
// list is sorted and limited in the same way.
func (o Observation) UnavailableTopics(fleetTopic string) []report.RefusingTopic {
	return o.refusingTopics(func(t report.RefusingTopic) bool { return !t.IsWrong(fleetTopic) })
}

func (o Observation) refusingTopics(include func(report.RefusingTopic) bool) (topics []report.RefusingTopic) {
	for _, a := range o.CurrentOrPublishing().Responses {
		for _, topic := range a.Report.RefusingTopics {
			if include(topic) {
				topics = append(topics, topic)
			}
		}
	}
	return clampTopics(topics)
}

// topicName matches a valid Kafka topic name. Reported names are untrusted, and are copied into the
// status.
var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

// clampTopics drops invalid entries, merges those of the same topic, and limits the list. Merging
// is needed because each relay knows only the partitions of its own keys.
func clampTopics(topics []report.RefusingTopic) []report.RefusingTopic {
	var known []report.RefusingTopic
	for _, t := range topics {
		if topicName.MatchString(t.Name) && slices.Contains(problem.HealthCodes(), t.Code) {
			known = append(known, t)
		}
	}
	slices.SortFunc(known, func(a, b report.RefusingTopic) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Code, b.Code))
	})
	var merged []report.RefusingTopic
	for _, t := range known {
		if len(merged) == 0 || merged[len(merged)-1].Name != t.Name {
			merged = append(merged, t)
		}
		last := &merged[len(merged)-1]
		partitions := slices.Compact(slices.Sorted(slices.Values(slices.Concat(last.Partitions, t.Partitions))))
		last.Partitions = partitions[:min(len(partitions), report.MaxRefusingPartitions)]
	}
	return merged[:min(len(merged), report.MaxRefusingTopics)]
}
