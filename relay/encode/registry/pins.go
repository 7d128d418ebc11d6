package registry

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// Binary Avro does not say which version wrote it, and a consumer with the wrong one can read one
// field as another. So a subject with several versions needs a pin. Its schema is still cached, and
// is no failure: relays must start, and send the payloads that the application has framed.

// hasOtherVersions reports whether a subject has more versions than its newest. The number does not
// tell, because the earlier ones may have been deleted.
func (r *Registry) hasOtherVersions(ctx context.Context, key Key, newest int) (bool, error) {
	versions, err := r.client.SubjectVersions(ctx, key.Subject)
	if err == nil {
		return slices.ContainsFunc(versions, func(version int) bool { return version != newest }), nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// An error would leave the cached version in use, although the registry has shown another.
	if e := r.entries[key]; e != nil && e.schema != nil && e.schema.version != newest {
		return true, nil
	}
	return false, err
}

// WaitForPin reports that an event waits because its subject's schema has NeedsPin, and returns the
// reason for its last error.
func (r *Registry) WaitForPin(subject string) (reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, isKnown := r.unpinned[subject]
	r.unpinned[subject] = time.Now()
	if !isKnown {
		if r.config.WaitsForPin != nil {
			r.config.WaitsForPin(subject, pinAdvice(subject))
		}
		r.reportHealth()
	}
	return pinProblem(subject).Err.Error()
}

// missingPin returns the problem of the first subject whose events wait for a pin, or nil. Taking
// the first by name keeps the report steady. The caller must hold mu.
func (r *Registry) missingPin() *problem.Problem {
	first := ""
	for subject := range r.unpinned {
		e := r.entries[Key{Subject: subject}]
		stillNeedsPin := e != nil && e.schema != nil && e.schema.NeedsPin
		if stillNeedsPin && (first == "" || subject < first) {
			first = subject
		}
	}
	if first == "" {
		return nil
	}
	return pinProblem(first)
}

func pinProblem(subject string) *problem.Problem {
	err := fmt.Errorf("subject %q has several versions, and binary Avro does not say which one wrote it: %s", subject, pinAdvice(subject))
	return problem.WithCode(problem.SubjectUnavailable, err, problem.UnpinnedDetails(subject)...)
}

func pinAdvice(subject string) string { return problem.PinAdvice("schemaRegistry.versions", subject) }
