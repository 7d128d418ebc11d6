// Package namespaces ensures that only one operator installation manages a namespace.
//
// The owner holds the Lease "relayfleet" in the namespace. It acquires the Lease at the first
// reconcile and renews it while resources exist. Other installations skip the namespace and retry.
// They can take over a minute after a clean shutdown, or Duration after a crash.
//
// The replicas of one installation share an identity. Leader election decides between them.
package namespaces

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The RBAC rule below is restricted to LeaseName, so the operator cannot write other controllers'
// leader election Leases.
//
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,resourceNames=relayfleet,verbs=get;create;update

const (
	// LeaseName is the name of the Lease in each namespace.
	LeaseName = "relayfleet"
	// LeaderLeaseName is the name of the leader election Lease, which is in the operator's own
	// namespace.
	LeaderLeaseName = "relayfleet-controller"
	// Duration is how long the Lease outlasts a crashed operator.
	Duration = 15 * time.Minute
	// RetryInterval is the interval between attempts to acquire a Lease that another operator holds.
	RetryInterval = 10 * time.Second

	renewEvery = Duration / 3
	// handoverGrace keeps the Lease after a shutdown, long enough for this installation's next leader
	// to renew it.
	handoverGrace  = time.Minute
	releaseTimeout = 10 * time.Second
)

// Options configure NewOwner.
type Options struct {
	Client client.Client
	// Live bypasses the cache.
	Live client.Reader
	// Holder names this installation.
	Holder string
	// Standalone means that no replica takes over, so Leases are released immediately at shutdown.
	Standalone bool
	// Namespaces lists the configured namespaces. Empty means all.
	Namespaces []string
	Events     events.EventRecorder
	Log        logr.Logger
}

// Owner acquires, renews and releases this operator's namespace Leases.
type Owner struct {
	Options

	mu         sync.Mutex
	namespaces map[string]*namespace
}

// namespace is the state of one Lease. Its mutex is held during API requests.
type namespace struct {
	mu sync.Mutex
	// renewed is this operator's last write, or zero if it does not hold the Lease.
	renewed time.Time
	// checked is the last completed attempt to acquire the Lease.
	checked time.Time
	// otherHolder names the operator that holds the Lease instead, if any.
	otherHolder string
}

// NewOwner returns an Owner, which acquires no Lease until Holds or Start is called.
func NewOwner(options Options) *Owner {
	return &Owner{Options: options, namespaces: map[string]*namespace{}}
}

// Holds reports whether this operator owns the namespace. It acquires or renews the Lease as
// needed.
func (o *Owner) Holds(ctx context.Context, name string) (bool, error) {
	n := o.state(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	switch {
	case !n.renewed.IsZero() && now.Sub(n.renewed) < renewEvery:
		return true, nil
	case n.renewed.IsZero() && now.Sub(n.checked) < RetryInterval:
		return false, nil
	}
	otherHolder, err := o.acquire(ctx, name, now)
	if err != nil {
		// A failed renewal is harmless while the Lease is far from expiry.
		held := now.Sub(n.renewed) < Duration-renewEvery
		if held {
			err = nil
		}
		return held, err
	}
	o.reportHolderChange(name, n.otherHolder, otherHolder)
	n.otherHolder, n.checked, n.renewed = otherHolder, now, time.Time{}
	if otherHolder == "" {
		n.renewed = now
	}
	return otherHolder == "", nil
}

func (o *Owner) state(name string) *namespace {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.namespaces[name] == nil {
		o.namespaces[name] = &namespace{}
	}
	return o.namespaces[name]
}

// acquire writes the Lease, or returns the name of the operator that holds it.
func (o *Owner) acquire(ctx context.Context, name string, now time.Time) (otherHolder string, err error) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: LeaseName}}
	if err := o.Live.Get(ctx, client.ObjectKeyFromObject(lease), lease); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("read the lease of namespace %s: %w", name, err)
	}
	if holder := ptr.Deref(lease.Spec.HolderIdentity, ""); holder != o.Holder {
		if holder != "" && now.Before(expiry(lease)) {
			return holder, nil
		}
		lease.Spec.AcquireTime = new(metav1.NewMicroTime(now))
	}
	metav1.SetMetaDataLabel(&lease.ObjectMeta, resources.LabelManagedBy, resources.FieldOwner)
	return "", o.write(ctx, lease, now, Duration)
}

// write stores the Lease with this operator as its holder, and fails if it has changed since it was
// read. Even a new Lease is written with an update, because RBAC cannot restrict a create request
// by name.
func (o *Owner) write(ctx context.Context, lease *coordinationv1.Lease, now time.Time, duration time.Duration) error {
	lease.Spec.HolderIdentity = new(o.Holder)
	lease.Spec.RenewTime = new(metav1.NewMicroTime(now))
	lease.Spec.LeaseDurationSeconds = new(int32(duration.Seconds()))
	if err := o.Client.Update(ctx, lease); err != nil {
		return fmt.Errorf("write the lease of namespace %s: %w", lease.Namespace, err)
	}
	return nil
}

func expiry(lease *coordinationv1.Lease) time.Time {
	if lease.Spec.RenewTime == nil {
		return time.Time{}
	}
	return lease.Spec.RenewTime.Add(time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0)) * time.Second)
}

// IsAbandoned reports whether the Lease is released or expired, or its renewal is more than two
// minutes overdue, which is longer than a change of leader takes.
func IsAbandoned(lease *coordinationv1.Lease, now time.Time) bool {
	isReleased := ptr.Deref(lease.Spec.HolderIdentity, "") == ""
	return isReleased || now.After(expiry(lease)) || now.Sub(lease.Spec.RenewTime.Time) > renewEvery+2*time.Minute
}

func (o *Owner) reportHolderChange(name, previous, current string) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: LeaseName}}
	switch {
	case previous == current:
	case current != "":
		o.Log.Info("skipping namespace owned by another operator", "namespace", name, "holder", current)
		o.Events.Eventf(lease, nil, corev1.EventTypeWarning, "HeldByAnotherOperator", "Claim",
			"operator %q skips this namespace because %q owns it: give the operators different namespaces", o.Holder, current)
	default:
		o.Log.Info("took over namespace", "namespace", name, "previousHolder", previous)
		o.Events.Eventf(lease, nil, corev1.EventTypeNormal, "TakenOver", "Claim", "operator %q took over this namespace", o.Holder)
	}
}

// Lost reports, from cached state, whether another operator owns the namespace.
func (o *Owner) Lost(name string) bool {
	n := o.state(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.otherHolder != ""
}

// Check fails readiness while another operator owns a configured namespace. A cluster-wide operator
// stays ready, or any user who can write a Lease could take it down.
func (o *Owner) Check(*http.Request) error {
	lost := slices.DeleteFunc(slices.Clone(o.Namespaces), func(name string) bool { return !o.Lost(name) })
	if len(lost) > 0 {
		return fmt.Errorf("another operator owns %s", strings.Join(lost, ", "))
	}
	return nil
}

// NeedLeaderElection restricts ownership to the leader.
func (o *Owner) NeedLeaderElection() bool { return true }

// Start holds the configured namespaces, even empty ones, until ctx ends. Then it releases all
// Leases.
func (o *Owner) Start(ctx context.Context) error {
	ticker := time.NewTicker(RetryInterval)
	defer ticker.Stop()
	for {
		for _, name := range o.Namespaces {
			if _, err := o.Holds(ctx, name); err != nil && ctx.Err() == nil {
				o.Log.Error(err, "checking namespace ownership failed", "namespace", name)
			}
		}
		select {
		case <-ctx.Done():
			o.releaseAll(context.WithoutCancel(ctx))
			return nil
		case <-ticker.C:
		}
	}
}

func (o *Owner) releaseAll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, n := range o.namespaces {
		n.mu.Lock()
		held := !n.renewed.IsZero()
		n.mu.Unlock()
		if !held {
			continue
		}
		var lease coordinationv1.Lease
		err := o.Live.Get(ctx, types.NamespacedName{Namespace: name, Name: LeaseName}, &lease)
		if err == nil && ptr.Deref(lease.Spec.HolderIdentity, "") == o.Holder {
			err = o.release(ctx, &lease)
		}
		if client.IgnoreNotFound(err) != nil {
			o.Log.Info("releasing namespace lease failed", "namespace", name, "error", err.Error())
		}
	}
}

func (o *Owner) release(ctx context.Context, lease *coordinationv1.Lease) error {
	if !o.Standalone {
		return o.write(ctx, lease, time.Now(), handoverGrace)
	}
	lease.Spec.HolderIdentity = nil
	return o.Client.Update(ctx, lease)
}
