package reconciling

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// maxNote is the longest event text that the API server accepts.
const maxNote = 1024

// recorder truncates event texts to maxNote.
type recorder struct{ events.EventRecorder }

// NewRecorder returns the operator's event recorder.
func NewRecorder(m manager.Manager) events.EventRecorder {
	return recorder{m.GetEventRecorder(resources.FieldOwner)}
}

// Eventf implements events.EventRecorder.
func (r recorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	r.EventRecorder.Eventf(regarding, related, kind, reason, action, "%s", Truncate(fmt.Sprintf(note, args...), maxNote))
}

// LogConditions logs the transitions of a written status. A new message alone is no transition.
func LogConditions(ctx context.Context, before, after []metav1.Condition) {
	log := ctrllog.FromContext(ctx)
	for _, now := range after {
		if was := meta.FindStatusCondition(before, now.Type); was == nil || was.Status != now.Status || was.Reason != now.Reason {
			log.Info("condition changed", "condition", now.Type, "status", now.Status, "reason", now.Reason, "message", now.Message)
		}
	}
	for _, was := range before {
		if meta.FindStatusCondition(after, was.Type) == nil {
			log.Info("condition removed", "condition", was.Type, "reason", was.Reason)
		}
	}
}
