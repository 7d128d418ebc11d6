package backlog

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// subsetSize is the maximum number of relays per poll of a fleet.
	subsetSize = 16
	// maxUnhealthy is the part of the subset reserved for unhealthy relays.
	maxUnhealthy = subsetSize / 2
)

// relay is the poll state of one pod.
type relay struct {
	polledAt time.Time
	// last is the newest report. It may be stale or nil.
	last *Response
	// failure is the error of the last request.
	failure error
	// isStarting and isReady describe the pod at the fleet's last poll.
	isStarting, isReady bool
	// startedAt is when the relay's running container started, or zero.
	startedAt time.Time
	// These never change. configuration is the pod's resources.Configuration.
	name, configuration string
	createdAt           time.Time
}

// chooseSubset selects at most subsetSize pods to poll. It prefers unhealthy relays, so that
// recovery is seen at once. The others rotate, so a new failure is found within
// len(pods)/maxUnhealthy polls.
func chooseSubset(pods []corev1.Pod, known map[types.UID]relay) []corev1.Pod {
	if len(pods) <= subsetSize {
		return pods
	}
	slices.SortStableFunc(pods, func(a, b corev1.Pod) int { return known[a.UID].polledAt.Compare(known[b.UID].polledAt) })
	var unhealthy, others []corev1.Pod
	for _, pod := range pods {
		hasProblem := !isReady(&pod) || known[pod.UID].isUnhealthy()
		if hasProblem && len(unhealthy) < maxUnhealthy {
			unhealthy = append(unhealthy, pod)
		} else {
			others = append(others, pod)
		}
	}
	return append(unhealthy, others[:subsetSize-len(unhealthy)]...)
}

func isReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

func (r relay) isUnhealthy() bool {
	// The last poll has failed, or the last report shows a problem.
	return r.failure != nil || (r.last != nil && !isHealthy(r.last.Report))
}

func isHealthy(r report.Report) bool {
	canClaim := r.Database.Code == problem.OK && r.Schema.Code == problem.OK
	canEncode := r.SchemaRegistry == nil || r.SchemaRegistry.Code == problem.OK
	canPublish := canEncode && r.Broker.Code == problem.OK
	return r.State == report.Running && canClaim && canPublish
}
