package ui

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// section is a list on a fleet's page. It has its own error, because a user may be allowed to see
// fleets but not their pods.
type section[T any] struct {
	health

	Items []T `json:"items,omitempty"`
}

// watchFleet returns a function that renders the detail page of one fleet. Pods and replays are
// watched from when the fleet is first seen until ctx ends.
func (s *Server) watchFleet(ctx context.Context, key client.ObjectKey) func(time.Time) parts {
	var pods, replays *mirror
	return func(now time.Time) parts {
		relays, cluster := read[v1beta1.OutboxRelay](s.fleets...)
		i := slices.IndexFunc(relays, func(relay *v1beta1.OutboxRelay) bool { return client.ObjectKeyFromObject(relay) == key })
		if i < 0 {
			return parts{"cluster": cluster}
		}
		if pods == nil {
			pods, replays = mirrorPods(ctx, s.login, key), mirrorReplays(ctx, s.login, key.Namespace)
		}
		summary := fleet.Summarize(relays[i], now).WithOperators(s.absentOperators()).WithFlags(s.adviceFlags)
		return parts{
			"cluster":     cluster,
			"fleet":       newRow(relays[i], summary),
			"scaling":     relays[i].Status.Scaling,
			"relays":      relaySection(pods),
			"replays":     replaySection(replays, key.Name, s.adviceFlags),
			"undoWarning": fleet.UndoWarning(relays[i], "suspend"),

			"repairedSinceSample": isRepairedSince(summary.SampledAt, replays, key.Name),
		}
	}
}

type relayPod struct {
	Name      string      `json:"name"`
	Ready     bool        `json:"ready"`
	Restarts  int32       `json:"restarts"`
	Node      string      `json:"node"`
	CreatedAt metav1.Time `json:"createdAt"`
}

func relaySection(m *mirror) section[relayPod] {
	pods, health := read[corev1.Pod](m)
	s := section[relayPod]{health: health}
	for _, pod := range pods {
		relay := relayPod{Name: pod.Name, Node: pod.Spec.NodeName, CreatedAt: pod.CreationTimestamp}
		relay.Ready = slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		})
		for i := range pod.Status.ContainerStatuses {
			relay.Restarts += pod.Status.ContainerStatuses[i].RestartCount
		}
		s.Items = append(s.Items, relay)
	}
	slices.SortFunc(s.Items, func(a, b relayPod) int { return cmp.Compare(a.Name, b.Name) })
	return s
}

// replaySection lists the fleet's replays, the newest first.
func replaySection(m *mirror, fleetName string, flags []string) section[fleet.ReplaySummary] {
	replays, health := read[v1beta1.OutboxReplay](m)
	s := section[fleet.ReplaySummary]{health: health}
	for _, replay := range replays {
		if replay.Spec.Relay.Name == fleetName {
			s.Items = append(s.Items, fleet.SummarizeReplay(replay).WithFlags(flags))
		}
	}
	slices.SortFunc(s.Items, func(a, b fleet.ReplaySummary) int {
		return cmp.Or(b.CreatedAt.Compare(a.CreatedAt.Time), cmp.Compare(a.Name, b.Name))
	})
	return s
}

// isRepairedSince reports whether a replay or discard that started after a sample was taken has
// changed events of the fleet, so that the sample's FAILED events are out of date.
func isRepairedSince(sampledAt *metav1.Time, m *mirror, fleetName string) bool {
	replays, _ := read[v1beta1.OutboxReplay](m)
	return slices.ContainsFunc(replays, func(replay *v1beta1.OutboxReplay) bool {
		summary := fleet.SummarizeReplay(replay)
		hasChangedFailed := !summary.Republish && ptr.Deref(summary.Replayed, 0) > 0
		isLater := replay.Status.StartedAt != nil && !replay.Status.StartedAt.Before(sampledAt)
		return replay.Spec.Relay.Name == fleetName && hasChangedFailed && isLater
	})
}
