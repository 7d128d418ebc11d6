package outboxrelay

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// podMonitorState records the last sync. PodMonitors are not watched, because their CRD may be
// missing: they are synced on a change and every ResyncInterval.
type podMonitorState struct {
	configHash string
	at         int64
}

func (r *reconciler) applyPodMonitor(ctx context.Context, s *relayScope) error {
	wanted := s.relay.Spec.PodMonitor.Mode == v1beta1.ModeCreate
	monitor, configHash := resources.PodMonitor(s.relay), ""
	if wanted {
		var err error
		configHash, err = children.HashOf(client.ApplyConfigurationFromUnstructured(monitor))
		if err != nil {
			return err
		}
	}
	if last := s.state.podMonitor; last != nil && last.configHash == configHash {
		isResyncDue := wanted && s.now.Unix()-last.at >= int64(reconciling.ResyncInterval.Seconds())
		if !isResyncDue {
			return nil
		}
	}
	s.state.podMonitor = nil
	err := r.syncPodMonitor(ctx, s.relay, monitor, wanted)
	if meta.IsNoMatchError(err) && !wanted {
		err = nil
	}
	switch {
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err): // NotFound: the CRD was removed after discovery.
		return reconciling.Stalled(
			conditions.ReasonPodMonitorUnknown,
			"the PodMonitor CRD is not installed: install the Prometheus operator, or remove spec.podMonitor; the relays are not affected",
		)
	case err != nil:
		return err
	}
	s.state.podMonitor = &podMonitorState{configHash: configHash, at: s.now.Unix()}
	return nil
}

func (r *reconciler) syncPodMonitor(
	ctx context.Context, relay *v1beta1.OutboxRelay, monitor *unstructured.Unstructured, wanted bool,
) error {
	existing := &unstructured.Unstructured{}
	existing.SetGroupVersionKind(monitor.GroupVersionKind())
	if wanted {
		return r.applier.Apply(ctx, relay, client.ApplyConfigurationFromUnstructured(monitor), existing)
	}
	switch err := r.live.Get(ctx, client.ObjectKeyFromObject(monitor), existing); {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("get PodMonitor: %w", err)
	}
	return r.remove(ctx, relay, existing)
}
