package controllers

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/lease"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// memory is what the leader remembers of each resource between two passes: a T. The
// queue never runs two passes for one resource at once, so that a T needs no lock.
type memory[T any] struct {
	mu     sync.Mutex
	tracks map[types.NamespacedName]tracked[T]
}

type tracked[T any] struct {
	uid   types.UID
	track *T
}

func newMemory[T any]() *memory[T] {
	return &memory[T]{tracks: map[types.NamespacedName]tracked[T]{}}
}

// of returns the memory of the resource, which is empty for one that was deleted
// and made again.
func (m *memory[T]) of(key types.NamespacedName, uid types.UID) *T {
	m.mu.Lock()
	defer m.mu.Unlock()
	t, known := m.tracks[key]
	if !known || t.uid != uid {
		t = tracked[T]{uid, new(T)}
		m.tracks[key] = t
	}
	return t.track
}

func (m *memory[T]) forget(key types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.tracks, key)
}

// track is the memory of an OutboxRelay. What must survive it (the size, what was
// learned, the last changes) is in status too.
type track struct {
	// started is set once size and last change were taken over from status.
	started bool
	// desired is the size that was decided last; 0 is none yet.
	desired int32
	history scaling.History
	// recent are the last changes of the size, as status has them.
	recent []v1alpha1.ScaleChange
	// backlog is the last known one, written or not; nil is none since the start.
	backlog *v1alpha1.BacklogStatus
	// templateGeneration is the Deployment's generation when its template last
	// changed: later ones only changed the size.
	templateGeneration int64
	// made are the Deployment's annotations as they were applied last.
	made  map[string]string
	lease lease.Memory
	// adoptedRelaysSeen is when relays of an earlier resource of this name last ran.
	adoptedRelaysSeen time.Time
	// monitoring is nil until a PodMonitor was made sure of, or its absence.
	monitoring *monitoring

	// status is what was written last, and statusVersion the resource's version
	// after that: the cache may still show an older one.
	status        *v1alpha1.OutboxRelayStatus
	statusVersion string
	writtenAt     time.Time
}

// newestStatus is the newer of what the cache shows and what was written last.
func (t *track) newestStatus(relay *v1alpha1.OutboxRelay) v1alpha1.OutboxRelayStatus {
	if t.status == nil {
		return *relay.Status.DeepCopy()
	}
	order, err := resourceversion.CompareResourceVersion(relay.ResourceVersion, t.statusVersion)
	if err == nil && order < 0 {
		return *t.status.DeepCopy()
	}
	return *relay.Status.DeepCopy()
}
