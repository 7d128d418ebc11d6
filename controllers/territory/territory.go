// Package territory keeps operators out of each other's way: one works in a namespace.
//
// It holds the Lease "relayfleet" there, made when the first resource is looked at and
// renewed every few minutes while there are any. Another operator that finds it held
// leaves the namespace alone, says so, and looks again: one that has ended gives its
// namespaces away a minute later, so that its own successor comes first, and one that
// has vanished loses them after Duration.
//
// The replicas of one installation are one operator here; its leader election decides
// between them.
package territory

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

// The name in the marker is LeaseName. Without it, an operator could write the leases by
// which other controllers elect their leaders.
//
// +kubebuilder:rbac:groups=coordination.k8s.io,resources=leases,resourceNames=relayfleet,verbs=get;create;update

const (
	// LeaseName is the name of the Lease in each namespace.
	LeaseName = "relayfleet"
	// Duration is for how long a namespace belongs to an operator that has vanished.
	Duration = 15 * time.Minute
	// Retry is when to ask again for a namespace that another operator holds.
	Retry = 10 * time.Second

	renewEvery = Duration / 3
	// grace is for how long it belongs to one that has ended: its successor needs less.
	grace = time.Minute
	// farewell bounds the requests of the end.
	farewell = 10 * time.Second
)

// Options are what a Territory is made of.
type Options struct {
	Client client.Client
	// Live reads past the cache.
	Live client.Reader
	// Holder names this installation.
	Holder string
	// Standalone says that no replica follows this manager, so its namespaces are free when it ends.
	Standalone bool
	// Namespaces are those that the operator was told to work in; none: all.
	Namespaces []string
	Events     events.EventRecorder
	Log        logr.Logger
}

// Territory is the namespaces that this operator works in.
type Territory struct {
	Options

	mu         sync.Mutex
	namespaces map[string]*namespace
}

// namespace is what is known of one; its lock is held while the API server is asked.
type namespace struct {
	mu sync.Mutex
	// renewed is when the lease was last written by this operator; zero: it is not held.
	renewed time.Time
	// asked is when the API server was last asked while it was not held.
	asked time.Time
	// other holds it; empty: nobody does, as far as known.
	other string
}

// New returns a territory without any namespace.
func New(o Options) *Territory { return &Territory{Options: o, namespaces: map[string]*namespace{}} }

// Holds says whether the operator may work in the namespace, and takes it if it is free.
func (t *Territory) Holds(ctx context.Context, name string) (bool, error) {
	n := t.of(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	switch {
	case !n.renewed.IsZero() && now.Sub(n.renewed) < renewEvery:
		return true, nil
	case n.renewed.IsZero() && now.Sub(n.asked) < Retry:
		return false, nil
	}
	other, err := t.claim(ctx, name, now)
	if err != nil {
		// It is held for as long as nobody else may take it.
		held := now.Sub(n.renewed) < Duration-renewEvery
		if held {
			err = nil
		}
		return held, err
	}
	t.tell(name, n.other, other)
	n.other, n.asked, n.renewed = other, now, time.Time{}
	if other == "" {
		n.renewed = now
	}
	return other == "", nil
}

func (t *Territory) of(name string) *namespace {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.namespaces[name] == nil {
		t.namespaces[name] = &namespace{}
	}
	return t.namespaces[name]
}

// claim writes the lease, unless another operator holds it: then it returns its name.
func (t *Territory) claim(ctx context.Context, name string, now time.Time) (other string, err error) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: LeaseName}}
	if err := t.Live.Get(ctx, client.ObjectKeyFromObject(lease), lease); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("read the lease of namespace %s: %w", name, err)
	}
	if holder := ptr.Deref(lease.Spec.HolderIdentity, ""); holder != t.Holder {
		if holder != "" && now.Before(end(lease)) {
			return holder, nil
		}
		lease.Spec.AcquireTime = new(metav1.NewMicroTime(now))
	}
	metav1.SetMetaDataLabel(&lease.ObjectMeta, resources.LabelManagedBy, resources.FieldOwner)
	return "", t.write(ctx, lease, now, Duration)
}

// write updates the lease, or creates it: a Lease may be created by an update, which
// can be allowed by name, and refuses to replace one that was not read.
func (t *Territory) write(ctx context.Context, lease *coordinationv1.Lease, now time.Time, duration time.Duration) error {
	lease.Spec.HolderIdentity = new(t.Holder)
	lease.Spec.RenewTime = new(metav1.NewMicroTime(now))
	lease.Spec.LeaseDurationSeconds = new(int32(duration.Seconds()))
	if err := t.Client.Update(ctx, lease); err != nil {
		return fmt.Errorf("write the lease of namespace %s: %w", lease.Namespace, err)
	}
	return nil
}

func end(lease *coordinationv1.Lease) time.Time {
	if lease.Spec.RenewTime == nil {
		return time.Time{}
	}
	return lease.Spec.RenewTime.Add(time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0)) * time.Second)
}

// tell says when another operator is found in the namespace, and when it has gone.
func (t *Territory) tell(name, before, now string) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: LeaseName}}
	switch {
	case before == now:
	case now != "":
		t.Log.Info("Another operator works in this namespace, so it is left alone", "namespace", name, "holder", now)
		t.Events.Eventf(lease, nil, corev1.EventTypeWarning, "HeldByAnotherOperator", "Claim",
			"the operator %q wants to work in this namespace too, and leaves it to %q: let their namespaces differ", t.Holder, now)
	default:
		t.Log.Info("The other operator has gone; this one works in the namespace now", "namespace", name, "before", before)
		t.Events.Eventf(lease, nil, corev1.EventTypeNormal, "TakenOver", "Claim", "the operator %q works in this namespace now", t.Holder)
	}
}

// Lost says whether another operator holds the namespace, without asking anybody.
func (t *Territory) Lost(name string) bool {
	n := t.of(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.other != ""
}

// Check is for the readiness of an operator that was told its namespaces: it is not ready
// while another holds one of them. One for all namespaces stays ready, or whoever may
// write a Lease in one of them could take it down.
func (t *Territory) Check(*http.Request) error {
	lost := slices.DeleteFunc(slices.Clone(t.Namespaces), func(name string) bool { return !t.Lost(name) })
	if len(lost) > 0 {
		return fmt.Errorf("another operator works in %s", strings.Join(lost, ", "))
	}
	return nil
}

// NeedLeaderElection says that only the leader holds namespaces.
func (t *Territory) NeedLeaderElection() bool { return true }

// Start holds the namespaces that the operator was told, also while they have no
// resources, until ctx ends; then it gives all away.
func (t *Territory) Start(ctx context.Context) error {
	ticker := time.NewTicker(Retry)
	defer ticker.Stop()
	for {
		for _, name := range t.Namespaces {
			if _, err := t.Holds(ctx, name); err != nil && ctx.Err() == nil {
				t.Log.Error(err, "It is not known whether another operator works here", "namespace", name)
			}
		}
		select {
		case <-ctx.Done():
			t.leave(context.WithoutCancel(ctx))
			return nil
		case <-ticker.C:
		}
	}
}

// leave lets others take the namespaces after a short while.
func (t *Territory) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, farewell)
	defer cancel()
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, n := range t.namespaces {
		n.mu.Lock()
		held := !n.renewed.IsZero()
		n.mu.Unlock()
		if !held {
			continue
		}
		var lease coordinationv1.Lease
		err := t.Live.Get(ctx, types.NamespacedName{Namespace: name, Name: LeaseName}, &lease)
		if err == nil && ptr.Deref(lease.Spec.HolderIdentity, "") == t.Holder {
			err = t.release(ctx, &lease)
		}
		if client.IgnoreNotFound(err) != nil {
			t.Log.Info("A namespace is not given away, so that another operator has to wait for it", "namespace", name, "error", err.Error())
		}
	}
}

func (t *Territory) release(ctx context.Context, lease *coordinationv1.Lease) error {
	if !t.Standalone {
		return t.write(ctx, lease, time.Now(), grace)
	}
	lease.Spec.HolderIdentity = nil
	return t.Client.Update(ctx, lease)
}
