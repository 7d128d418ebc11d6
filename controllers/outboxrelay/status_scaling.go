package outboxrelay

import (
	"math"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

func (s *relayScope) setScaling(status *v1beta1.OutboxRelayStatus) {
	if s.decision.Reason == "" {
		return // The reconcile ended before the scaling decision.
	}
	h := s.state.history
	status.Scaling = &v1beta1.ScalingStatus{
		DesiredReplicas:     new(s.decision.Desired),
		RecommendedReplicas: new(s.decision.Recommended),
		LimitedBy:           string(s.decision.LimitedBy),
		Reason:              string(s.decision.Reason),
		Message:             s.decision.Message,
		Recent:              s.state.recent,
		Effective:           new(s.relay.Spec.Scaling.Effective()),
	}
	status.Scaling.PerRelayPerMinute, status.Scaling.BaselinePerMinute = perMinute(h.PerRelay), perMinute(h.BaselineRate)
	status.Scaling.ProvenPerRelayPerMinute = perMinute(h.WithEase)
	status.Scaling.BaselineHasOutages = h.Saved().BaselineHasOutages
	if s.drains {
		status.Scaling.EstimatedDrainSeconds = new(int64(s.drain.Seconds()))
	}
	if sample, known := s.observation.Newest(); known {
		status.Scaling.ActiveKeys = sample.Backlog.ActiveKeys
	}
	if !h.LastScale.IsZero() {
		status.Scaling.LastScaleTime = new(statusTime(h.LastScale))
		status.Scaling.LastScaleFrom, status.Scaling.LastScaleTo = new(h.From), new(h.To)
	}
	if h.BlockedUntil.After(s.now) {
		status.Scaling.ScaleUpBlockedUntil = new(statusTime(h.BlockedUntil))
	}
	if complete := h.CompleteAt(s.policy); complete.After(s.now) {
		status.Scaling.HistoryCompleteAt = new(statusTime(complete))
	}
}

func (s *relayScope) setScalingActive(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionScalingActive, value, reason, message)
	}
	switch s.decision.Reason {
	case "": // The reconcile ended before the scaling decision.
	case scaling.Suspended:
		set(metav1.ConditionFalse, conditions.ReasonSuspended, "spec.suspend is true: the fleet is scaled to zero")
	case scaling.Manual:
		message := "spec.replicas sets the number of relays"
		if s.relay.Spec.Replicas == nil {
			message += ", but is not set: the fleet keeps its size, and a HorizontalPodAutoscaler has no size to start from"
		}
		set(metav1.ConditionTrue, conditions.ReasonManual, message)
	case scaling.SampleUnavailable:
		set(metav1.ConditionUnknown, string(s.decision.Reason), "scaling is paused, because no relay has reported the backlog recently")
	case scaling.DatabaseUnavailable:
		set(metav1.ConditionFalse, string(s.decision.Reason), "scaling is paused, because no relay can use the database")
	case scaling.TableOwnedBy, scaling.RelaysOfBefore:
		set(metav1.ConditionFalse, string(s.decision.Reason), "scaling is paused until other relays release the table: "+
			"see TableOwned and Reconciling")
	case scaling.BrokerUnavailable:
		set(metav1.ConditionFalse, string(s.decision.Reason), "scaling is paused, because the broker, "+
			"a partition or the schema registry is unavailable")
	case scaling.CredentialsInvalid:
		set(metav1.ConditionFalse, string(s.decision.Reason), "scaling is paused, because the relays' credentials are missing or refused")
	default:
		message := "the number of relays follows the backlog"
		if s.policy.OrdersTable {
			message = "no relay is added for a backlog, because " + scaling.OneRelayWorks
		}
		if s.relay.Spec.Replicas != nil {
			message += "; spec.replicas is ignored in mode Auto: remove it, or set scaling.mode to Manual"
		}
		set(metav1.ConditionTrue, conditions.ReasonFollowingBacklog, message)
	}
}

func (s *relayScope) setScalingLimited(status *v1beta1.OutboxRelayStatus) {
	switch limit := s.decision.LimitedBy; {
	case s.decision.Reason == "": // The reconcile ended before the scaling decision.
	case limit == "":
		s.set(status, v1beta1.ConditionScalingLimited, metav1.ConditionFalse, conditions.ReasonWithinLimits,
			"no limit applies to the recommended size")
	default:
		s.set(status, v1beta1.ConditionScalingLimited, metav1.ConditionTrue, string(limit),
			"a limit overrides the recommended number of relays, which is in status.scaling.recommendedReplicas")
	}
}

// extendedHistory returns the points of status.chartData and a new one for now, trimmed to the last
// hour. One older point stays, because it gives the values at the start of that hour.
func extendedHistory(status v1beta1.OutboxRelayStatus, now time.Time) []chartdata.Point {
	point := chartdata.Point{Time: statusTime(now).Time}
	if status.ReadyReplicas != nil {
		point.ReadyReplicas = new(int64(*status.ReadyReplicas))
	}
	if conditions.IsSampled(&status) {
		point.AgeSeconds, point.PublishedPerMinute = status.Backlog.OldestEligibleAgeSeconds, status.Backlog.PublishedPerMinute
	}
	history := slices.DeleteFunc(chartdata.Decode(status.ChartData), func(p chartdata.Point) bool { return !p.Time.Before(point.Time) })
	history = append(history, point)
	for len(history) > 1 && now.Sub(history[1].Time) >= time.Hour {
		history = history[1:]
	}
	if len(history) > chartdata.MaxPoints {
		i := densest(history)
		history = slices.Delete(history, i, i+1)
	}
	return history
}

// densest returns the index of the point whose removal leaves the smallest gap. It is never the
// first or the last.
func densest(history []chartdata.Point) int {
	gap := func(i int) time.Duration { return history[i+1].Time.Sub(history[i-1].Time) }
	best := 1
	for i := 2; i < len(history)-1; i++ {
		if gap(i) < gap(best) {
			best = i
		}
	}
	return best
}

// perMinute converts a rate for the status. Zero means unknown, and becomes nil.
func perMinute(perSecond float64) *int64 {
	if perSecond <= 0 {
		return nil
	}
	return new(max(1, int64(math.Round(perSecond*60))))
}
