package controllers

import (
	"sync"

	"k8s.io/apimachinery/pkg/types"
)

// stateStore keeps a T per resource between reconciles. A T needs no lock, because the work queue never reconciles one
// resource concurrently.
type stateStore[T any] struct {
	mu      sync.Mutex
	entries map[types.NamespacedName]stateEntry[T]
}

type stateEntry[T any] struct {
	uid   types.UID
	state *T
}

func newStateStore[T any]() *stateStore[T] {
	return &stateStore[T]{entries: map[types.NamespacedName]stateEntry[T]{}}
}

// of returns the resource's state, which is empty if the resource was recreated.
func (m *stateStore[T]) of(key types.NamespacedName, uid types.UID) *T {
	m.mu.Lock()
	defer m.mu.Unlock()
	t, known := m.entries[key]
	if !known || t.uid != uid {
		t = stateEntry[T]{uid, new(T)}
		m.entries[key] = t
	}
	return t.state
}

func (m *stateStore[T]) forget(key types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.entries, key)
}
