package registry

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	keySubjectEvery = 10 * time.Minute
	// MaxBareTopics bounds memory and requests if rows keep naming new topics.
	MaxBareTopics = 1000
)

// bareTopics tracks the topics whose keys are sent unencoded, and whether each has a key subject.
// Such a subject suggests that consumers expect framed keys. The lookups are only advisory: no
// event waits for them, and their failures are not reported.
type bareTopics struct {
	mu      sync.Mutex
	byTopic map[string]keySubject
}

type keySubject struct {
	exists  bool
	askedAt time.Time
}

// NoteBareKeys records that a topic's keys are sent unencoded, so that FindKeySubjects checks it.
func (r *Registry) NoteBareKeys(topic string) {
	r.bare.mu.Lock()
	defer r.bare.mu.Unlock()
	if r.bare.byTopic == nil {
		r.bare.byTopic = map[string]keySubject{}
	}
	if _, isKnown := r.bare.byTopic[topic]; !isKnown && len(r.bare.byTopic) < MaxBareTopics {
		r.bare.byTopic[topic] = keySubject{}
	}
}

// FindKeySubjects returns the key subjects that are known to exist for topics with unencoded keys.
// Each call asks the registry about a limited number of topics that are new or due for a recheck.
func (r *Registry) FindKeySubjects(ctx context.Context) (subjects []string) {
	r.bare.mu.Lock()
	topics := maps.Clone(r.bare.byTopic)
	r.bare.mu.Unlock()
	reads := 0
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		known, subject := topics[topic], topic+settings.KeySubjectSuffix
		isDue := time.Since(known.askedAt) >= keySubjectEvery
		if isDue && reads < readsPerRefresh && !r.isDown() {
			reads++
			if _, err := r.fetchVersion(ctx, subject, latest); err == nil || isNotFound(err) {
				known.exists = err == nil
			}
			known.askedAt = time.Now()
			r.bare.mu.Lock()
			r.bare.byTopic[topic] = known
			r.bare.mu.Unlock()
		}
		if known.exists {
			subjects = append(subjects, subject)
		}
	}
	return subjects
}

func (r *Registry) isDown() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.outage != nil
}
