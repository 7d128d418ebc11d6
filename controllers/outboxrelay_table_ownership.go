package controllers

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// One table is for one fleet. The relays settle among themselves, in the database, who
// has it; here is what becomes of a fleet that does not.

// tableAdvice is about whose the table is. The slot is the name of the resource that
// has it, if it is of the same namespace: nobody learns a name of others.
var tableAdvice = map[report.Code]advice{
	report.TableOwnedBy: {reasonTableOwnedBy, needsHuman, func(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
		who := "another fleet, of another namespace or cluster or without an operator,"
		if len(slots) > 0 {
			who = fmt.Sprintf("OutboxRelay %q", slots[0])
		}
		return who + " works on table " + table(spec) + ", and a table is for one fleet: delete or suspend one of the two, or correct spec.table; " +
			"one relay waits here and takes over when the other fleet has gone"
	}},
	report.RelaysOfBefore: {reasonRelaysOfBefore, outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "relays of before, with which those of now cannot share table " + table(spec) + ", still work on it or hold rows: " +
			"those of now begin when they have gone; if this lasts, look for pods on nodes that are lost"
	}},
	report.TableNotOwned: {reasonTableNotOwned, outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "no session that keeps table " + table(spec) + " for this fleet: see DatabaseReachable; " +
			"if that is well, the database ends idle sessions or gives its user no further connection"
	}},
}

// tableFinding is what the relays say of whose the table is.
func (s *scope) tableFinding() finding {
	f := findingOf(s.observation, func(r report.Report) report.Health { return r.Table })
	switch f.code {
	case report.OK, report.Unchecked, report.RelaysOfBefore:
	case report.TableOwnedBy:
		f.slots = nil
		if s.owner != "" {
			f.slots = []string{s.owner}
		} else if s.isInHandover() {
			f.code = report.RelaysOfBefore
		}
	default: // Trouble with the database, which has conditions of its own.
		f.code, f.slots = report.TableNotOwned, nil
	}
	return f
}

// findOwner looks in the resource's own namespace for the fleet that has the table.
func (r *OutboxRelayReconciler) findOwner(ctx context.Context, s *scope) error {
	var tags []string
	for _, a := range s.observation.Answers {
		if a.Report.Table.Code == report.TableOwnedBy {
			tags = append(tags, a.Report.Table.Slots...)
		}
	}
	if len(tags) == 0 {
		return nil
	}
	var list v1alpha1.OutboxRelayList
	if err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list the namespace's resources: %w", err)
	}
	for i := range list.Items {
		other := &list.Items[i]
		tag := fmt.Sprintf("%08x", settings.Fleet{UID: string(other.UID)}.Tag())
		if other.UID != s.relay.UID && slices.Contains(tags, tag) {
			s.owner = other.Name
		}
	}
	return nil
}

// awaitTable keeps one relay where another fleet has the table, and adds none while all
// wait for those of before. What is not known any more is as it was.
func (s *scope) awaitTable(d scaling.Decision) scaling.Decision {
	f := s.tableFinding()
	last := s.track.newestStatus(s.relay).Scaling
	switch {
	case s.relay.Spec.Suspend:
		return d
	case (f.code == report.Unchecked || f.code == report.TableNotOwned) && last != nil && last.LimitedBy == string(scaling.LimitTableOwner):
		return scaling.Standby(d)
	case f.affected == 0 || f.affected < f.answered:
		return d
	case f.code == report.TableOwnedBy:
		return scaling.Standby(d)
	case f.code == report.RelaysOfBefore && d.Reason != scaling.Manual:
		return scaling.AtBarrier(s.track.desired, d)
	}
	return d
}

func aboutTable(spec *v1alpha1.OutboxRelaySpec, f finding) string {
	return adviceFor(tableAdvice, f.code).say(spec, f)
}

func (s *scope) setTableOwned(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionTableOwned, value, reason, message)
	}
	spec := &s.relay.Spec
	switch f := s.tableFinding(); {
	case spec.Database.Pooling == v1alpha1.PoolingTransaction:
		set(metav1.ConditionUnknown, reasonNotProven, "behind a pooler in transaction mode no relay can keep table "+table(spec)+
			" for its fleet: make sure yourself that no other one works on it")
	case f.code == report.Unchecked:
		set(metav1.ConditionUnknown, reasonNotReported, "no relay has been able to look yet")
	case f.code == report.TableOwnedBy:
		set(metav1.ConditionFalse, reasonTableOwnedBy, aboutTable(spec, f))
	case f.code == report.TableNotOwned:
		set(metav1.ConditionUnknown, reasonTableNotOwned, aboutTable(spec, f))
	default:
		set(metav1.ConditionTrue, reasonOwned, "no other fleet works on table "+table(spec))
	}
}

// waitsForRelaysOfBefore is a change on its way, not an outage: those of before work.
func (s *scope) waitsForRelaysOfBefore() bool {
	return !s.relay.Spec.Suspend && s.tableFinding().code == report.RelaysOfBefore
}
