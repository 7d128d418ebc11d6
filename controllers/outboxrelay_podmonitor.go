package controllers

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// monitoring is what was last made sure of about a PodMonitor. Its kind may not be
// there, so that it is not watched: it is asked for when something changes, and at
// the safety net's pace.
type monitoring struct {
	intent string
	at     int64
}

func (r *OutboxRelayReconciler) applyPodMonitor(ctx context.Context, s *scope) error {
	wanted := s.relay.Spec.PodMonitor.Mode == v1alpha1.ModeCreate
	monitor, intent := resources.PodMonitor(s.relay), ""
	if wanted {
		var err error
		if intent, err = hashOf(client.ApplyConfigurationFromUnstructured(monitor)); err != nil {
			return err
		}
	}
	if last := s.track.monitoring; last != nil && last.intent == intent && (!wanted || s.now.Unix()-last.at < int64(safetyNet.Seconds())) {
		return nil
	}
	s.track.monitoring = nil
	err := r.makeSureOf(ctx, s.relay, monitor, wanted)
	if meta.IsNoMatchError(err) && !wanted {
		err = nil
	}
	switch {
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err): // The client remembers a kind whose CRD was removed.
		return &blockedError{
			reasonPodMonitorUnknown,
			"the cluster has no kind PodMonitor: install the Prometheus operator, or leave spec.podMonitor out; the relays run all the same",
		}
	case err != nil:
		return err
	}
	s.track.monitoring = &monitoring{intent: intent, at: s.now.Unix()}
	return nil
}

func (r *OutboxRelayReconciler) makeSureOf(
	ctx context.Context, relay *v1alpha1.OutboxRelay, monitor *unstructured.Unstructured, wanted bool,
) error {
	existing := &unstructured.Unstructured{}
	existing.SetGroupVersionKind(monitor.GroupVersionKind())
	err := r.applier.live.Get(ctx, client.ObjectKeyFromObject(monitor), existing)
	switch {
	case apierrors.IsNotFound(err) && !wanted:
		return nil
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("get PodMonitor: %w", err)
	case !wanted:
		return r.remove(ctx, relay, existing)
	case err == nil:
		id := child{kind: monitor.GetKind(), key: client.ObjectKeyFromObject(monitor)}
		if err := r.applier.ensureOwner(ctx, relay, id, existing); err != nil {
			return err
		}
	}
	err = r.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(monitor), client.FieldOwner(resources.FieldOwner), client.ForceOwnership)
	if err != nil {
		return writeError(monitor.GetKind(), err)
	}
	return nil
}
