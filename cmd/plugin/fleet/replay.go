package fleet

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// Repair describes an OutboxReplay to create. Put the end of the time range in
// Selection.Until, never in Selection.FailedBefore.
type Repair struct {
	Selection                      v1beta1.ReplaySelection
	Reason                         string
	Discard, Republish, MarkFailed bool
}

// StartDryRun creates an OutboxReplay that only counts the selected events. It records the user's
// Kubernetes user name as the requester. If Selection.Until is not set, the time range ends now.
func (c *Cluster) StartDryRun(ctx context.Context, key client.ObjectKey, repair Repair) (*v1beta1.OutboxReplay, error) {
	relay, err := c.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	review := &authenticationv1.SelfSubjectReview{}
	self, err := c.Kubernetes.AuthenticationV1().SelfSubjectReviews().Create(ctx, review, metav1.CreateOptions{})
	if err != nil {
		return nil, c.Explain(fmt.Errorf("ask for your user name: %w", err))
	}
	const maxPrefix = 44 // A name has at most 50 characters, and the API server adds five.
	replay := &v1beta1.OutboxReplay{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:    key.Namespace,
			GenerateName: strings.TrimRight(key.Name[:min(len(key.Name), maxPrefix)], "-") + "-",
		},
		Spec: v1beta1.OutboxReplaySpec{
			Relay: v1beta1.ObjectReference{Name: key.Name}, Selection: repair.Selection, Reason: repair.Reason, Discard: repair.Discard,
			Republish: repair.Republish, MarkFailed: repair.MarkFailed, RequestedBy: self.Status.UserInfo.Username,
		},
	}
	replay.Annotations = map[string]string{countedIn: tableIdentity(relay)}
	if repair.Selection.Until.IsZero() {
		replay.Spec.Selection.Until, err = c.nextSecond(ctx, replay.DeepCopy())
		if err != nil {
			return nil, err
		}
	}
	// Strict, because a CRD that lacks a field would drop it, and so change what the replay does.
	return replay, c.Explain(c.Client.Create(ctx, replay, client.FieldValidation(metav1.FieldValidationStrict)))
}

// nextSecond returns the API server's time, which is closer to the database's than a laptop's is.
// It reads the time from a dry-run create, and rounds it up to include the events of the current
// second. A time in the future is safe, because the replay waits until it has passed.
func (c *Cluster) nextSecond(ctx context.Context, probe *v1beta1.OutboxReplay) (metav1.Time, error) {
	probe.Spec.Selection, probe.Spec.MarkFailed = v1beta1.ReplaySelection{Until: metav1.Now()}, false
	err := c.Client.Create(ctx, probe, client.DryRunAll)
	return metav1.NewTime(probe.CreationTimestamp.Add(time.Second)), c.Explain(err)
}

// DeleteReplay deletes an OutboxReplay, if it still exists.
func (c *Cluster) DeleteReplay(ctx context.Context, key client.ObjectKey) error {
	replay := &v1beta1.OutboxReplay{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	return c.Explain(client.IgnoreNotFound(c.Client.Delete(ctx, replay)))
}

// countedIn is the annotation in which a dry run stores its fleet's tableIdentity. Execute uses it
// to detect that the table has changed since.
var countedIn = v1beta1.GroupVersion.Group + "/counted-in"

// ErrFleetChanged means that a replay could select other events than its dry run has counted.
var ErrFleetChanged = errors.New("the fleet was recreated, or its database, table or mapping has changed since the dry run: " +
	"start a new dry run")

func tableIdentity(relay *v1beta1.OutboxRelay) string {
	identity := []any{relay.UID, relay.Spec.Database, relay.Spec.EffectiveTable(), relay.Spec.Mapping}
	fields, _ := json.Marshal(identity) //nolint:errchkjson // They came from JSON.
	return fmt.Sprintf("%.8x", sha256.Sum256(fields))
}

// Execute sets spec.execute on an OutboxReplay that StartDryRun has created, so that the counted
// events are really changed.
func (c *Cluster) Execute(ctx context.Context, key client.ObjectKey) error {
	replay := &v1beta1.OutboxReplay{}
	if err := c.Client.Get(ctx, key, replay); err != nil {
		return c.Explain(err)
	}
	relay, err := c.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: replay.Spec.Relay.Name})
	if err != nil {
		return err
	}
	if replay.Annotations[countedIn] != tableIdentity(relay) {
		return ErrFleetChanged
	}
	return c.Explain(c.Client.Patch(ctx, replay, client.RawPatch(types.MergePatchType, []byte(`{"spec": {"execute": true}}`))))
}

// DefaultReplayLimit is the default of an OutboxReplay's selection.limit.
const DefaultReplayLimit = 100_000

// ReplaySummary describes an OutboxReplay for display: its requester, reason, selection and
// progress.
type ReplaySummary struct {
	Name         string      `json:"name"`
	RequestedBy  string      `json:"requestedBy"`
	Why          string      `json:"why"`
	CreatedAt    metav1.Time `json:"createdAt"`
	Execute      bool        `json:"execute"`
	Discard      bool        `json:"discard"`
	Republish    bool        `json:"republish,omitempty"`
	MarkFailed   bool        `json:"markFailed,omitempty"`
	Topics       []string    `json:"topics,omitempty"`
	Since        metav1.Time `json:"since,omitzero"`
	FailedBefore metav1.Time `json:"failedBefore"`
	Limit        int64       `json:"limit,omitempty"`
	// Done is set when the dry run or, with Execute, the replay is complete. Stalled is set if it
	// cannot continue without a fix.
	Done    bool   `json:"done"`
	Stalled bool   `json:"stalled"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Next    string `json:"next,omitempty"`

	Selected *int64 `json:"selected,omitempty"`
	// Replayed counts the events that were replayed, discarded or marked as FAILED.
	Replayed *int64   `json:"replayed,omitempty"`
	Skipped  *int64   `json:"skipped,omitempty"`
	Sample   []string `json:"sample,omitempty"`
	// FailedAgain and Pending count the replayed events that were FAILED, or not published yet, when
	// the replay ended.
	FailedAgain *int64 `json:"failedAgain,omitempty"`
	Pending     *int64 `json:"pending,omitempty"`
}

// SummarizeReplay reads a replay's status.
func SummarizeReplay(replay *v1beta1.OutboxReplay) ReplaySummary {
	spec, status := replay.Spec, replay.Status
	s := ReplaySummary{
		Name:         replay.Name,
		RequestedBy:  spec.RequestedBy,
		Why:          spec.Reason,
		CreatedAt:    replay.CreationTimestamp,
		Execute:      spec.Execute,
		Discard:      spec.Discard,
		Selected:     status.Selected,
		Replayed:     cmp.Or(status.Replayed, status.Discarded, status.Marked),
		Skipped:      status.Skipped,
		Sample:       status.Sample,
		Republish:    spec.Republish,
		MarkFailed:   spec.MarkFailed,
		FailedAgain:  status.FailedAgain,
		Pending:      status.Pending,
		Topics:       spec.Selection.Topics,
		Since:        spec.Selection.Since,
		FailedBefore: spec.Selection.End(),
		Limit:        cmp.Or(spec.Selection.Limit, DefaultReplayLimit),
		Reason:       "Waiting",
		Message:      "waiting for the operator",
	}
	ready := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionReady)
	// Ignore a status that describes an earlier spec. Check both generations, because while the
	// operator retries a failed API call, it updates only the one in the condition.
	if ready == nil || max(status.ObservedGeneration, ready.ObservedGeneration) < replay.Generation {
		return s
	}
	s.Done, s.Stalled = ready.Status == metav1.ConditionTrue, meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionStalled)
	s.Reason, s.Message = ready.Reason, ready.Message
	if s.Stalled {
		s.Next = plainText(conditions.ReplayAction(ready.Reason))
	}
	return s
}
