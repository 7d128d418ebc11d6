package reconciling

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// A step of a reconcile fails with a StalledError, a WaitingError, or any other error, which is
// retried with back-off.

// StalledError needs a fix by the user. It sets the condition Stalled.
type StalledError struct{ Reason, Message string }

// Stalled returns an error that needs a fix by the user.
func Stalled(reason, message string) *StalledError { return &StalledError{reason, message} }

func (e *StalledError) Error() string { return e.Reason + ": " + e.Message }

// WaitingError resolves by itself. It sets the condition Reconciling.
type WaitingError struct{ Reason, Message string }

// Waiting returns an error that resolves by itself.
func Waiting(reason, message string) *WaitingError { return &WaitingError{reason, message} }

func (e *WaitingError) Error() string { return e.Reason + ": " + e.Message }

const (
	// RetryWaiting is the requeue delay after a WaitingError.
	RetryWaiting = 5 * time.Second
	// RetryStalled is the requeue delay after a StalledError. It catches fixes that trigger no watch,
	// such as the deletion of a foreign object.
	RetryStalled = time.Minute
	// ResyncInterval is the longest time between two reconciles of a resource.
	ResyncInterval = 10 * time.Minute
)

// IsRetried reports whether the work queue retries err with back-off.
func IsRetried(err error) bool {
	var stalled *StalledError
	var waiting *WaitingError
	return err != nil && !errors.As(err, &stalled) && !errors.As(err, &waiting)
}

// MaxCauseLength bounds an error text that a condition quotes.
const MaxCauseLength = 300

// Truncate cuts text to at most length bytes of valid UTF-8.
func Truncate(text string, length int) string {
	return strings.ToValidUTF8(text[:min(len(text), length)], "")
}

// StalledResult turns the error of WriteStalled into the result of Reconcile. Without an error, it
// requeues after RetryStalled.
func StalledResult(err error) (reconcile.Result, error) {
	if err != nil {
		return reconcile.Result{Priority: new(0)}, err
	}
	return reconcile.Result{RequeueAfter: RetryStalled, Priority: new(0)}, nil
}

// StalledConditions returns Ready=False and Stalled=True for a problem that keeps a reconcile from
// starting.
func StalledConditions(object client.Object, problem *StalledError) []metav1.Condition {
	ready := metav1.Condition{
		Type: v1beta1.ConditionReady, Status: metav1.ConditionFalse, Reason: problem.Reason, Message: problem.Message,
		ObservedGeneration: object.GetGeneration(), LastTransitionTime: metav1.Now(),
	}
	stalled := ready
	stalled.Type, stalled.Status = v1beta1.ConditionStalled, metav1.ConditionTrue
	return []metav1.Condition{ready, stalled}
}

// WriteStalled writes the status and an event for a problem that keeps a reconcile from starting.
// It drops all conditions but Ready and Stalled, because no reconcile keeps them current.
func WriteStalled(
	ctx context.Context, c client.Client, recorder events.EventRecorder,
	object client.Object, current []metav1.Condition, problem *StalledError,
) error {
	was := meta.FindStatusCondition(current, v1beta1.ConditionStalled)
	isAlreadyWritten := was != nil && was.Message == problem.Message && was.ObservedGeneration == object.GetGeneration()
	if isAlreadyWritten {
		return nil
	}
	// Record the event first, because the status write may fail. The API server rejects it if the
	// CRD's validation rules cannot evaluate the stored spec.
	recorder.Eventf(object, nil, corev1.EventTypeWarning, problem.Reason, "Reconcile", "%s", problem.Message)
	set := func(path string, value any) any { return map[string]any{"op": "add", "path": path, "value": value} }
	var patch []any
	if len(current) == 0 { // The status is missing or undecodable.
		patch = append(patch, set("/status", struct{}{}))
	}
	if _, isFleet := object.(*v1beta1.OutboxRelay); isFleet {
		patch = append(patch, set("/status/summary", v1beta1.Summary{State: string(conditions.Stalled), Reason: problem.Reason}))
	}
	data, err := json.Marshal(append(patch,
		set("/status/observedGeneration", object.GetGeneration()), set("/status/conditions", StalledConditions(object, problem))))
	if err == nil {
		err = c.Status().Patch(ctx, resources.MetadataOf(object),
			client.RawPatch(types.JSONPatchType, data), client.FieldOwner(resources.FieldOwner))
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("write status: %w", err)
	}
	LogConditions(ctx, current, StalledConditions(object, problem))
	return nil
}

// Undecodable returns a StalledError if the stored resource could not be decoded, and otherwise
// nil.
func Undecodable(object client.Object) *StalledError {
	problem := decoding.Problem(object)
	if problem == "" {
		return nil
	}
	return Stalled(conditions.ReasonUndecodable, fmt.Sprintf(
		"%s %s cannot be decoded: %s; correct or remove the value, since the whole spec is ignored until then",
		resources.KindOf(object), client.ObjectKeyFromObject(object), Truncate(problem, MaxCauseLength)))
}

// SpecChanged returns a predicate that passes changes of the spec. It also passes a resource that
// becomes decodable or undecodable through its status.
func SpecChanged() predicate.Predicate {
	return predicate.Or(predicate.GenerationChangedPredicate{}, predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return decoding.Problem(e.ObjectOld) != decoding.Problem(e.ObjectNew)
	}})
}
