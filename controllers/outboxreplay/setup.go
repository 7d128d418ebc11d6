package outboxreplay

import (
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

// Add adds the controller to the manager.
func Add(m manager.Manager, o reconciling.Options, forbidCloudRoles bool) error {
	r := &reconciler{
		client:  m.GetClient(),
		live:    m.GetAPIReader(),
		applier: children.NewApplier(m.GetClient(), m.GetAPIReader()),
		reader:  o.Reader, polls: make(chan struct{}, max(1, o.Workers/2)),
		events: reconciling.NewRecorder(m),
		states: reconciling.NewStateStore[replayState](),
		image:  o.Image, namespaceOwner: o.Owner,
		interval: o.PollInterval, now: time.Now, forbidCloudRoles: forbidCloudRoles,
	}
	err := builder.ControllerManagedBy(m).
		Named("outboxreplay").
		For(&v1beta1.OutboxReplay{}, builder.WithPredicates(reconciling.SpecChanged())).
		Owns(&batchv1.Job{}).
		WithOptions(o.Controller()).
		Complete(r)
	if err != nil {
		return fmt.Errorf("set up the controller of replays: %w", err)
	}
	return nil
}
