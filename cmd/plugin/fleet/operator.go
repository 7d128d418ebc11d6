package fleet

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/controllers/namespaces"
)

const (
	// leaderPatience is how long the leader's Lease may go unrenewed before the operator counts as
	// gone. It is longer than another manager needs to take over.
	leaderPatience = 45 * time.Second
	operatorsEvery = 20 * time.Second
)

// AbsentOperators maps each namespace that has lost its operator to the last renewal of the
// operator's Lease.
type AbsentOperators map[string]metav1.Time

// FindAbsentOperators finds the namespaces whose operator has stopped renewing its Leases. It finds
// none if the user may not read Leases.
func (c *Cluster) FindAbsentOperators(ctx context.Context, scope Scope) AbsentOperators {
	absent, leaders := AbsentOperators{}, map[string]*coordinationv1.Lease{}
	for _, lease := range c.namespaceLeases(ctx, scope) {
		holder := ptr.Deref(lease.Spec.HolderIdentity, "")
		if _, isRead := leaders[holder]; !isRead {
			leaders[holder] = c.leaderLease(ctx, holder)
		}
		leader, now := leaders[holder], c.clock.now()
		switch {
		case hasLostLeader(leader, &lease, now):
			absent[lease.Namespace] = metav1.NewTime(leader.Spec.RenewTime.Time)
		case namespaces.IsAbandoned(&lease, now):
			absent[lease.Namespace] = metav1.NewTime(lease.Spec.RenewTime.Time)
		}
	}
	return absent
}

// hasLostLeader reports whether the operator has stopped renewing its leader election Lease. It
// returns false if the operator has renewed its Lease on the namespace since then, which means that
// it now runs without leader election.
func hasLostLeader(leader, namespace *coordinationv1.Lease, now time.Time) bool {
	if leader == nil || leader.Spec.RenewTime == nil {
		return false
	}
	overdue := leader.Spec.RenewTime.Add(leaderPatience)
	return now.After(overdue) && namespace.Spec.RenewTime.Time.Before(overdue)
}

func (c *Cluster) namespaceLeases(ctx context.Context, scope Scope) (leases []coordinationv1.Lease) {
	for _, namespace := range scope.Namespaces {
		byName := metav1.ListOptions{FieldSelector: metav1.ObjectNameField + "=" + namespaces.LeaseName}
		list, err := c.Kubernetes.CoordinationV1().Leases(namespace).List(ctx, byName)
		if err == nil {
			leases = append(leases, list.Items...)
		}
	}
	return slices.DeleteFunc(leases, func(l coordinationv1.Lease) bool { return l.Spec.RenewTime == nil })
}

// leaderLease returns the leader election Lease of the operator that holds a namespace, or nil. For
// an operator in the cluster, holder is the namespace in which it is installed.
func (c *Cluster) leaderLease(ctx context.Context, holder string) *coordinationv1.Lease {
	if len(validation.IsDNS1123Label(holder)) > 0 {
		return nil
	}
	lease, err := c.Kubernetes.CoordinationV1().Leases(holder).Get(ctx, namespaces.LeaderLeaseName, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return lease
}

// FollowOperators polls FindAbsentOperators until ctx ends, and returns a getter for the latest
// result. It does not watch, because a watch would deliver a Lease renewal every two seconds.
func FollowOperators(ctx context.Context, cluster func() *Cluster, scope Scope) (latest func() AbsentOperators) {
	var absent atomic.Pointer[AbsentOperators]
	absent.Store(&AbsentOperators{})
	go func() {
		for {
			absent.Store(new(cluster().FindAbsentOperators(ctx, scope)))
			select {
			case <-ctx.Done():
				return
			case <-time.After(operatorsEvery):
			}
		}
	}()
	return func() AbsentOperators { return *absent.Load() }
}

// WithOperators sets the state to Unknown if the fleet's operator is absent, so that an old status
// is not shown as current.
func (s Summary) WithOperators(absent AbsentOperators) Summary {
	since, isAbsent := absent[s.Namespace]
	if !isAbsent {
		return s
	}
	gone := Problem{
		State: Unknown, Reason: "OperatorGone", Since: since,
		Message: "no operator serves this namespace, so the status is not current; " +
			"running relays keep publishing, but scaling and changes wait",
		Next: "Look for the operator's pods with " +
			"`kubectl get pods -A -l app.kubernetes.io/name=relayfleet,app.kubernetes.io/component=manager`.",
	}
	if s.mayStillRun {
		gone.Message = "no operator serves this namespace, so spec.suspend has no effect, and the relays may still publish"
		gone.Next += " " + stopByHand(s.Namespace, s.Name)
	}
	isAboutOperator := func(p Problem) bool { return p.Condition == "" && p.State != Stalled }
	s.Problems = append([]Problem{gone}, slices.DeleteFunc(slices.Clone(s.Problems), isAboutOperator)...)
	s.State, s.Reason, s.Message, s.Next = gone.State, gone.Reason, gone.Message, gone.Next
	return s.withoutOldNumbers()
}
