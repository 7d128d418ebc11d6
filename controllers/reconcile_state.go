package controllers

import (
	"sync"

	"k8s.io/apimachinery/pkg/types"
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
