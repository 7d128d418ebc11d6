package outboxrelay

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// maxHistory is the CRD's limit.
const maxHistory = 64

// extendedHistory adds the status's own numbers. The last point before the hour stays, because it holds at the hour's start.
func extendedHistory(status v1alpha1.OutboxRelayStatus, now time.Time) []v1alpha1.HistoryPoint {
	point := v1alpha1.HistoryPoint{Time: statusTime(now), ReadyReplicas: status.ReadyReplicas}
	if conditions.IsSampled(&status) {
		point.AgeSeconds, point.PublishedPerMinute = status.Backlog.OldestEligibleAgeSeconds, status.Backlog.PublishedPerMinute
	}
	history := slices.DeleteFunc(slices.Clone(status.History), func(p v1alpha1.HistoryPoint) bool { return !p.Time.Before(&point.Time) })
	history = append(history, point)
	for len(history) > 1 && now.Sub(history[1].Time.Time) >= time.Hour {
		history = history[1:]
	}
	if len(history) > maxHistory {
		i := densest(history)
		history = slices.Delete(history, i, i+1)
	}
	return history
}

// densest names the point whose removal leaves the smallest gap. It is never the first or the last.
func densest(history []v1alpha1.HistoryPoint) int {
	gap := func(i int) time.Duration { return history[i+1].Time.Sub(history[i-1].Time.Time) }
	best := 1
	for i := 2; i < len(history)-1; i++ {
		if gap(i) < gap(best) {
			best = i
		}
	}
	return best
}
