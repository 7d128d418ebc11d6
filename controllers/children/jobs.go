package children

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=list

// PodsOf returns the pods of a Job, the newest first.
func (a *Applier) PodsOf(ctx context.Context, job *batchv1.Job, podLabels labels.Set) ([]corev1.Pod, error) {
	var list corev1.PodList
	if err := a.client.List(ctx, &list, client.InNamespace(job.Namespace), client.MatchingLabels(podLabels)); err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return !metav1.IsControlledBy(&p, job) })
	slices.SortFunc(pods, func(a, b corev1.Pod) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
	})
	return pods, nil
}

// DeleteJob deletes the Job and its pods.
func (a *Applier) DeleteJob(ctx context.Context, job *batchv1.Job) error {
	if err := a.Delete(ctx, job, client.PropagationPolicy(metav1.DeletePropagationBackground)); err != nil {
		return WriteError(resources.KindOf(job), err)
	}
	return nil
}

// JobRefusal returns why the cluster refuses to create the Job's pods, or "". It reads events, the
// only place where a Job reports that, and ignores those from before the newest pod, if there is
// one.
func (a *Applier) JobRefusal(ctx context.Context, job *batchv1.Job, newest *corev1.Pod) (string, error) {
	var list eventsv1.EventList
	err := a.live.List(ctx, &list, client.InNamespace(job.Namespace),
		client.MatchingFields{"regarding.uid": string(job.UID), "reason": "FailedCreate"})
	if err != nil || len(list.Items) == 0 {
		return "", err
	}
	last := slices.MaxFunc(list.Items, func(a, b eventsv1.Event) int { return lastSeen(a).Compare(lastSeen(b)) })
	if newest != nil && !lastSeen(last).After(newest.CreationTimestamp.Time) {
		return "", nil
	}
	return RefusedPodsMessage(job, last.Note), nil
}

func lastSeen(e eventsv1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	return cmp.Or(e.DeprecatedLastTimestamp, e.CreationTimestamp).Time
}

// JobCondition returns the Job's condition of that type if it is True, and otherwise nil.
func JobCondition(job *batchv1.Job, condition batchv1.JobConditionType) *batchv1.JobCondition {
	for i, c := range job.Status.Conditions {
		if c.Type == condition && c.Status == corev1.ConditionTrue {
			return &job.Status.Conditions[i]
		}
	}
	return nil
}

// ExitOf returns how the container has ended, or nil if it has not. The Job's status is not enough,
// because a service mesh sidecar can keep a Job running forever.
func ExitOf(pod *corev1.Pod, container string) *corev1.ContainerStateTerminated {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == container {
			return c.State.Terminated
		}
	}
	return nil
}
