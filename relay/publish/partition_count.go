package publish

import "sync"

// Partitions is the partition count of the fleet's topic, shared by a relay's producers. When one producer sees a
// change, the others refresh before their next batch, so that all map keys to the same partitions.
type Partitions struct {
	onChange func(current, previous int)

	mu    sync.Mutex
	count int
}

// NewPartitions returns an empty count that calls onChange for each change. The first call has previous 0.
func NewPartitions(onChange func(current, previous int)) *Partitions {
	return &Partitions{onChange: onChange}
}

func (p *Partitions) update(current int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous := p.count
	p.count = current
	if current != previous && p.onChange != nil {
		p.onChange(current, previous)
	}
}

func (p *Partitions) differsFrom(n int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count != n
}
