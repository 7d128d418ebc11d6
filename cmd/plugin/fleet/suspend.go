package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
)

const stopPollEvery = time.Second

// ErrStopUnconfirmed is the result of AwaitStop for a user who may change a fleet, but not read it.
var ErrStopUnconfirmed = errors.New("spec.suspend is true, but you may not read whether the relays have stopped")

// AwaitStop waits until the relays of a suspended fleet have stopped. If they do not, its error
// says how to stop them, with flags added to the commands. It gives up early if nothing is going to
// stop them.
func (c *Cluster) AwaitStop(ctx context.Context, key client.ObjectKey, timeout time.Duration, flags []string) error {
	for deadline := time.Now().Add(timeout); ; {
		stop, err := c.readStop(ctx, key)
		if err != nil {
			return err
		}
		if stop.isScaledDown && stop.arePodsGone {
			return nil
		}
		cause := c.obstacleToStop(ctx, stop)
		if cause == "" && time.Now().After(deadline) {
			cause = fmt.Sprintf("the wait timed out after %s", timeout)
		}
		if cause != "" {
			return fmt.Errorf("the relays of %s have not stopped: %s. %s", key, cause, withFlags(stop.advice(), flags))
		}
		select {
		case <-time.After(stopPollEvery):
		case <-ctx.Done():
			return c.Explain(ctx.Err())
		}
	}
}

// stopProgress is how far a suspension has got.
type stopProgress struct {
	relay                     *v1beta1.OutboxRelay
	isScaledDown, arePodsGone bool
}

// readStop reads whether the fleet's relays have stopped. It uses the status only if the user may
// not list Deployments or pods, because the status needs an operator and omits terminating pods.
func (c *Cluster) readStop(ctx context.Context, key client.ObjectKey) (stopProgress, error) {
	relay, err := c.Get(ctx, key)
	if apierrors.IsForbidden(err) {
		return stopProgress{}, ErrStopUnconfirmed
	} else if err != nil {
		return stopProgress{}, err
	}
	stop := stopProgress{relay: relay, isScaledDown: isStopReported(relay), arePodsGone: isStopReported(relay)}
	ofFleet := metav1.ListOptions{LabelSelector: PodSelector(relay).String()}
	if list, err := c.Kubernetes.AppsV1().Deployments(key.Namespace).List(ctx, ofFleet); err == nil {
		stop.isScaledDown = !slices.ContainsFunc(list.Items, func(d appsv1.Deployment) bool { return ptr.Deref(d.Spec.Replicas, 1) > 0 })
	} else if !apierrors.IsForbidden(err) {
		return stop, c.Explain(err)
	}
	if list, err := c.Kubernetes.CoreV1().Pods(key.Namespace).List(ctx, ofFleet); err == nil {
		stop.arePodsGone = !slices.ContainsFunc(list.Items, func(p corev1.Pod) bool {
			return p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed
		})
	} else if !apierrors.IsForbidden(err) {
		return stop, c.Explain(err)
	}
	return stop, nil
}

// isStopReported is true if the operator has seen the suspension, and counts no relay.
func isStopReported(relay *v1beta1.OutboxRelay) bool {
	available := meta.FindStatusCondition(relay.Status.Conditions, v1beta1.ConditionAvailable)
	isStatusCurrent := relay.Status.ObservedGeneration >= relay.Generation
	isSuspended := available != nil && available.Reason == conditions.ReasonSuspended
	return isStatusCurrent && isSuspended && ptr.Deref(relay.Status.Replicas, 0) == 0
}

// obstacleToStop returns the reason why the relays will not stop, or "" if waiting may help.
func (c *Cluster) obstacleToStop(ctx context.Context, stop stopProgress) string {
	namespace := stop.relay.Namespace
	switch {
	case stop.isScaledDown:
		return ""
	case decoding.Problem(stop.relay) != "":
		return "the operator cannot read the resource, so it ignores spec.suspend"
	case !stop.relay.Spec.Suspend:
		return "spec.suspend is false again"
	case len(c.FindAbsentOperators(ctx, Scope{Namespaces: []string{namespace}})) > 0:
		return "no operator serves this namespace"
	default:
		return ""
	}
}

func (s stopProgress) advice() string {
	switch {
	case s.isScaledDown:
		return fmt.Sprintf("The relays' Deployment is scaled to zero, and a relay needs at most its lease plus 15 s to stop. "+
			"If a pod stays longer, check its node and its owner with `kubectl describe pods%s`.",
			relaysOf(s.relay.Namespace, s.relay.Name))
	case !s.relay.Spec.Suspend && decoding.Problem(s.relay) == "":
		return "If Argo CD or Flux has undone the change, pause its sync, and suspend the fleet again."
	default:
		return stopByHand(s.relay.Namespace, s.relay.Name)
	}
}

// stopByHand tells the user how to stop the relays with kubectl. The command selects by labels,
// because a Deployment of the expected name may belong to another application.
func stopByHand(namespace, name string) string {
	return fmt.Sprintf("To stop the relays without the operator, run `kubectl scale deployment%s --replicas=0`.", relaysOf(namespace, name))
}

// relaysOf returns the flags with which kubectl selects a fleet's Deployment and pods.
func relaysOf(namespace, name string) string {
	return " -n " + namespace + " -l " + PodSelector(&v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: name}}).String()
}
