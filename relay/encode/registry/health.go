package registry

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

const (
	// refreshAfter is the age at which a cached schema is fetched again, to pick up a new version.
	// A payload that does not fit the cached schema causes an earlier fetch.
	refreshAfter = time.Minute
	// readsPerRefresh keeps a relay with many subjects within the request quotas of hosted registries.
	readsPerRefresh = 25
	// retryMargin allows for late retries. A failing subject counts as no longer used once no event
	// has asked for it for MaxBackoff plus this margin.
	retryMargin = 45 * time.Second
)

// Check tests the registry, and fetches the subjects that the settings name. It reports any problem
// to Config.Changed. It also returns the problem as an error if no check has succeeded yet, or if
// no schema is cached.
func (r *Registry) Check(ctx context.Context) error {
	outage := r.probe(ctx)
	if ctx.Err() != nil {
		return problem.WithCode(problem.Unreachable, context.Cause(ctx))
	}
	r.mu.Lock()
	r.outage = outage
	r.mu.Unlock()
	for _, subject := range r.required {
		if key := r.keyOf(subject); r.isDue(key) {
			r.read(ctx, key)
		}
	}
	if ctx.Err() != nil {
		return problem.WithCode(problem.Unreachable, context.Cause(ctx))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reportHealth()
	p := r.problemOfFleet()
	r.hasWorked = r.hasWorked || p == nil
	// After one successful check, a problem is no error as long as a cached schema can serve
	// events.
	if p == nil || (r.hasWorked && r.hasSchema()) {
		return nil
	}
	return p
}

// CheckCredentials returns the reason why changed credential files were rejected, or nil.
func (r *Registry) CheckCredentials(ctx context.Context) error {
	return secret.CheckHTTPCredentials(r.web, func() { _ = r.probe(ctx) }) // Outages are left to Check.
}

// Refresh fetches up to readsPerRefresh cache entries again that are stale or have failed, oldest
// first. Call it after Check.
func (r *Registry) Refresh(ctx context.Context) {
	r.mu.Lock()
	unusedFor := r.config.MaxBackoff + retryMargin
	r.forgetFailures(unusedFor)
	maps.DeleteFunc(r.unpinned, func(_ string, waitedAt time.Time) bool { return time.Since(waitedAt) >= unusedFor })
	keys := slices.SortedFunc(maps.Keys(r.entries), func(a, b Key) int { return r.entries[a].readAt.Compare(r.entries[b].readAt) })
	keys = slices.DeleteFunc(keys, func(key Key) bool { return r.entries[key].isUnusedFailure(unusedFor) })
	r.mu.Unlock()
	keys = slices.DeleteFunc(keys, func(key Key) bool { return !r.isDue(key) || r.isRequired(key) })
	for _, key := range keys[:min(len(keys), readsPerRefresh)] {
		if r.isDue(key) { // An outage may have begun.
			r.read(ctx, key)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reportHealth()
}

func (r *Registry) isDue(key Key) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.outage != nil {
		return false
	}
	e := r.entries[key]
	if e == nil || e.problem != nil {
		return true
	}
	isSchemaOfSubject := key.Subject != "" && !key.ListsVersions
	return isSchemaOfSubject && time.Since(e.readAt) >= refreshAfter
}

// isRequired reports whether the key is that of a subject which the settings name. Check reads
// those.
func (r *Registry) isRequired(key Key) bool {
	return key == r.keyOf(key.Subject) && slices.Contains(r.required, key.Subject)
}

// Callers of the following methods must hold mu.

func (r *Registry) hasSchema() bool {
	for _, e := range r.entries {
		if e.schema != nil {
			return true
		}
	}
	return false
}

// forgetFailures removes the failed entries that no event has needed for unusedFor. It keeps those
// that once had a schema: if such a subject is now hidden from the login, its next event must wait
// without using an attempt.
func (r *Registry) forgetFailures(unusedFor time.Duration) {
	maps.DeleteFunc(r.entries, func(key Key, e *entry) bool {
		return e.isUnusedFailure(unusedFor) && !e.wasFound && !r.isRequired(key)
	})
}

func (e *entry) isUnusedFailure(unusedFor time.Duration) bool {
	return e.schema == nil && time.Since(e.refusedAt) >= unusedFor
}

func (r *Registry) problemOfFleet() *problem.Problem {
	if r.outage != nil {
		return r.outage
	}
	for _, subject := range r.required {
		if e := r.entries[r.keyOf(subject)]; e != nil && e.problem != nil {
			return e.problem
		}
	}
	return nil
}

func (r *Registry) reportHealth() {
	if p := cmp.Or(r.problemOfFleet(), r.missingPin()); p != nil {
		r.report(p)
		return
	}
	for _, e := range r.entries {
		if e.problem != nil && time.Since(e.refusedAt) < r.config.MaxBackoff+retryMargin {
			r.report(subjectUnavailable(e.problem))
			return
		}
	}
	r.report(nil)
}

// reportWaitingEvents reports that events wait for a schema, unless the whole fleet has a problem
// or a pin is missing. Unlike reportHealth it does not scan all entries, because each refused batch
// calls it.
func (r *Registry) reportWaitingEvents(cause *problem.Problem) {
	if p := cmp.Or(r.problemOfFleet(), r.missingPin()); p != nil {
		r.report(p)
	} else {
		r.report(subjectUnavailable(cause))
	}
}

func subjectUnavailable(cause *problem.Problem) *problem.Problem {
	return problem.WithCode(problem.SubjectUnavailable, fmt.Errorf("some events wait: %w", cause.Err))
}

func (r *Registry) report(p *problem.Problem) {
	last := r.reported
	isSame := p == last
	if !isSame && p != nil && last != nil {
		isSame = p.Same(*last)
	}
	if !isSame || !r.isReported {
		r.reported, r.isReported = p, true
		r.config.Changed(p)
	}
}
