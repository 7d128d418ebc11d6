package outboxrelay

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Relays decide in the database which fleet owns a table. This file turns their reports into the
// condition TableOwned.

// ownershipHealth combines the relays' reports about table ownership.
func (s *relayScope) ownershipHealth() fleetHealth {
	h := combineHealth(s.observation, func(r report.Report) report.Health { return r.Table })
	switch h.code {
	case problem.OK, problem.Unchecked, problem.RelaysOfBefore:
	case problem.TableOwnedBy:
		h.details = nil
		if s.owner != "" {
			h.details = []string{s.owner}
		} else if s.isInHandover() {
			h.code = problem.RelaysOfBefore
		} else if name := valueOf(s.observation.Ownership(h.code).OtherFleet); strings.Contains(name, "/") {
			// Any other name would be shown as that of an OutboxRelay in this namespace.
			h.details = []string{name}
		}
	case problem.DestinationProtected:
		h.details, h.explanation = nil, s.refusalMessage()
	default: // Database problems have their own conditions.
		h.code, h.details = problem.TableNotOwned, nil
	}
	return h
}

// findTableOwner sets s.owner if another OutboxRelay in this namespace owns the table. Relays
// report the owner by a tag that is derived from its UID.
func (r *reconciler) findTableOwner(ctx context.Context, s *relayScope) error {
	var tags []string
	for _, a := range s.observation.Responses {
		if a.Report.Table.Code == problem.TableOwnedBy {
			tags = append(tags, a.Report.Table.Details...)
		}
	}
	slices.Sort(tags)
	for _, tag := range slices.Compact(tags) {
		var list v1beta1.OutboxRelayList
		err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace),
			client.MatchingFields{tagIndex: tag}, client.UnsafeDisableDeepCopy)
		if err != nil {
			return fmt.Errorf("find the table's owner: %w", err)
		}
		for i := range list.Items {
			if other := &list.Items[i]; other.UID != s.relay.UID {
				s.owner = other.Name
			}
		}
	}
	return nil
}

// tagIndex is the cache's index of OutboxRelays by the tag that relays report.
const tagIndex = "tag"

func indexByTag(relay client.Object) []string {
	return []string{fmt.Sprintf("%08x", settings.Fleet{UID: string(relay.GetUID())}.Tag())}
}

func (s *relayScope) tableState() scaling.TableState {
	switch h := s.ownershipHealth(); {
	case h.code == problem.Unchecked || h.code == problem.TableNotOwned:
		return scaling.TableUnchecked
	case h.affected == 0 || h.affected < h.answered:
		return scaling.TableUsable
	case h.code == problem.TableOwnedBy || h.code == problem.DestinationProtected:
		return scaling.TableOfOtherFleet
	default:
		return scaling.TableOfPreviousRelays
	}
}

func ownershipMessage(spec *v1beta1.OutboxRelaySpec, h fleetHealth) string {
	return h.message(spec, problem.Ownership.Row(h.code))
}

func (s *relayScope) refusalMessage() string {
	refusal := s.observation.Ownership(problem.DestinationProtected).Refusal
	return remedies.Refusal(&s.relay.Spec, refusal)
}

func (s *relayScope) setTableOwned(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionTableOwned, value, reason, message)
	}
	spec, seen := &s.relay.Spec, s.observation.Ownership(problem.OK)
	table, isUnprotected := "table "+remedies.TableName(spec), spec.Destination.IsProtected() && !s.isProtectionInEffect()
	h := s.ownershipHealth()
	if h.isOutdated {
		table = outdatedTable
	}
	switch {
	case h.code == problem.TableOwnedBy || h.code == problem.DestinationProtected:
		set(metav1.ConditionFalse, string(h.code), ownershipMessage(spec, h))
	case spec.Database.Pooling == v1beta1.PoolingTransaction && isUnprotected:
		set(metav1.ConditionUnknown, conditions.ReasonDestinationUnprotected,
			"the destination of "+table+" is not protected: "+protectionAdvice)
	case spec.Database.Pooling == v1beta1.PoolingTransaction:
		set(metav1.ConditionUnknown, conditions.ReasonNotProven, "relays cannot lock "+table+
			" through a pooler in transaction mode: make sure that no other fleet uses it")
	case h.code == problem.Unchecked:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has checked yet which fleet owns the table")
	case h.code == problem.TableNotOwned:
		set(metav1.ConditionUnknown, string(problem.TableNotOwned), ownershipMessage(spec, h))
	case seen.OtherFleet != nil:
		set(metav1.ConditionTrue, conditions.ReasonRivalWaiting, report.DescribeFleet(*seen.OtherFleet)+" waits for "+table+
			": delete or suspend that fleet, or correct its table"+s.takeoverNote())
	case isUnprotected:
		set(metav1.ConditionTrue, conditions.ReasonDestinationUnprotected,
			"no other fleet works on "+table+", but its destination is not protected: "+protectionAdvice)
	default:
		set(metav1.ConditionTrue, conditions.ReasonOwned, "no other fleet works on "+table)
	}
}

// isProtectionInEffect reports whether the spec asks to protect the destination, and the relays can
// record it in the database.
func (s *relayScope) isProtectionInEffect() bool {
	return s.relay.Spec.Destination.IsProtected() && !s.observation.Ownership(problem.OK).CannotRecord
}

func (s *relayScope) takeoverNote() string {
	if s.isProtectionInEffect() {
		return "; it can take over only with the same destination, or with spec.destination.replaces"
	}
	return "; the destination is not protected, so that fleet will take over when this one stops, even if it has a different topic"
}

const protectionAdvice = "the relays cannot write to the table relayfleet_destination; " +
	"run relayfleet schema apply --role ROLE to create it and grant access"

// waitsForPreviousRelays reports whether new relays wait for the previous ones to release the
// table. That is part of a rollout, not an outage: the previous relays still publish.
func (s *relayScope) waitsForPreviousRelays() bool {
	return !s.relay.Spec.Suspend && s.ownershipHealth().code == problem.RelaysOfBefore
}
